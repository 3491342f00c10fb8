package console

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"odradek/clientlib/schema"
	"odradek/internal/admin/schemas"
)

// Limits of the schema editor.
const (
	schemaMax     = 1 << 20 // bytes
	referencesMax = 100
	reasonsMax    = 50 // the number of incompatibilities that a page lists
)

var (
	schemaTypes         = []schema.Type{schema.Avro, schema.Protobuf, schema.JSON}
	schemaFiles         = map[schema.Type]string{schema.Avro: "schema.avsc", schema.Protobuf: "schema.proto"}
	compatibilityLevels = []string{"BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE", "FULL",
		"FULL_TRANSITIVE", "NONE"}
)

// schemaForm is the editor for a new subject, or for the next version of a subject.
type schemaForm struct {
	Subject    string
	Type       schema.Type
	Text       string
	References string // NAME=SUBJECT@VERSION, one on each line

	Verdict *compatibility // nil before the check
	Wrong   string
	Unsure  bool // after the error in Wrong, the schema may or may not be registered
}

// compatibility is the result of the registry's compatibility check for a schema that is not registered yet.
type compatibility struct {
	Compatible bool     `json:"is_compatible"`
	Reasons    []string `json:"messages"`

	MoreReasons int        `json:"-"`
	Level       string     `json:"-"`
	Latest      int        `json:"-"` // the subject's latest version; 0 if it has none
	Existing    int        `json:"-"` // the version that already has this schema, or 0
	Diff        []diffLine `json:"-"` // the differences from the latest version

	// Basis is a hash of the registry state on which the result depends.
	Basis string `json:"-"`
}

var errStaleVerdict = &httpError{http.StatusConflict,
	"the subject or one of the references has changed since your check: review the new verdict"}

func schemaFormOf(form url.Values) *schemaForm {
	return &schemaForm{Subject: field(form, "subject"), Type: schema.Type(form.Get("type")),
		Text: strings.ReplaceAll(form.Get("schema"), "\r\n", "\n"), References: field(form, "references")}
}

// Types returns the choices of the form.
func (f *schemaForm) Types() []schema.Type { return schemaTypes }

// Digest returns a hash of the form's content. It ensures that the console registers only the schema whose
// compatibility result the user has seen.
func (f *schemaForm) Digest() string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q %q %q %q", f.Subject, f.Type, f.Text, f.references())))
}

func (f *schemaForm) references() (lines []string) {
	for line := range strings.Lines(f.References) {
		if line = strings.TrimSpace(line); line != "" {
			lines = append(lines, line)
		}
	}
	return lines
}

func (f *schemaForm) command() command {
	c := odradek("schema register", cmp.Or(f.Subject, "SUBJECT"), cmp.Or(schemaFiles[f.Type], "schema.json")).
		withValue("--type", strings.ToLower(string(f.Type)))
	for _, line := range f.references() {
		c.flags = append(c.flags, "--reference", line)
	}
	return c
}

func registerCommand(form url.Values) command { return schemaFormOf(form).command() }

// editSchema shows the editor. For a subject, it starts with the latest version.
func (c *Console) editSchema(w http.ResponseWriter, r *http.Request, s *session) error {
	if c.options.ReadOnly {
		return errReadOnly
	}
	client, _, err := s.registry(r.Context())
	if err != nil {
		return err
	}
	form := &schemaForm{Subject: r.URL.Query().Get("subject"), Type: schema.Avro}
	if form.Subject != "" {
		latest, err := client.Version(r.Context(), form.Subject, schema.Latest)
		if err != nil && schemas.Status(err) != http.StatusNotFound {
			return err
		}
		form.Type, form.Text = latest.Type, schemas.Indent(latest.Text)
		for _, ref := range latest.References {
			form.References += fmt.Sprintf("%s=%s@%d\n", ref.Name, ref.Subject, ref.Version)
		}
	}
	return c.show(w, r, s, "schemaedit", "Register a schema", form)
}

// registerSchema shows the result of the compatibility check. It registers the schema only if the user has already seen
// the result for exactly this content, and the version that it was compared with is still the latest.
func (c *Console) registerSchema(w http.ResponseWriter, r *http.Request, s *session) error {
	ctx, form := r.Context(), schemaFormOf(r.Form)
	saving := r.FormValue("checked") == form.Digest()
	attemptOf(r).awaitsConfirmation = !saving
	var proposed schema.Schema
	client, _, err := s.registry(ctx)
	if err == nil {
		proposed, err = form.parse(ctx, client)
	}
	if err == nil {
		form.Verdict, err = checkCompatibility(ctx, client, form.Subject, proposed)
	}
	if err == nil && saving && r.Form.Has("basis") && r.FormValue("basis") != form.Verdict.Basis {
		attemptOf(r).awaitsConfirmation, err = true, errStaleVerdict
	}
	if err == nil && saving {
		if proposed, err = client.Register(ctx, form.Subject, proposed, false); err == nil {
			s.schemas.invalidate()
			return redirectAfterChange(w, r, "/schema", "registered", "subject", form.Subject,
				"version", strconv.Itoa(cmp.Or(proposed.Version, schema.Latest)))
		}
		form.Verdict, form.Unsure = nil, outcomeUnknown(err)
	}
	status := http.StatusOK
	if err != nil { // an error page would lose the user's text
		status, form.Wrong = statusOf(err), err.Error()
	}
	c.render(w, r, s, status, "schemaedit", "Register a schema", form)
	return nil
}

// parse validates the form. It replaces "latest" in references with a number, which every registry accepts.
func (f *schemaForm) parse(ctx context.Context, client *schema.Client) (schema.Schema, error) {
	parsed, references := schema.Schema{Type: f.Type, Text: f.Text}, f.references()
	switch {
	case f.Subject == "":
		return parsed, badRequest("the subject is empty: serializers use TOPIC-value and TOPIC-key by default")
	case !slices.Contains(schemaTypes, f.Type):
		return parsed, badRequest("invalid schema type %q: expected AVRO, PROTOBUF or JSON", f.Type)
	case strings.TrimSpace(f.Text) == "":
		return parsed, badRequest("the schema is empty: paste its definition")
	case len(f.Text) > schemaMax || len(references) > referencesMax:
		return parsed, badRequest("the console accepts a schema of at most %s with %d references: use odradek schema "+
			"register", size(schemaMax), referencesMax)
	}
	for _, line := range references {
		equals := strings.LastIndexByte(line, '=') // use the last one, because a $ref value can contain a URL query
		subject, version, err := schemas.SplitVersion(line[equals+1:])
		if err != nil || equals < 1 || version == 0 {
			return parsed,
				badRequest("invalid reference %q: expected NAME=SUBJECT@VERSION, such as money.proto=money@1",
					line)
		}
		if version == schema.Latest {
			latest, err := client.Version(ctx, schemas.Qualify(subject, f.Subject), schema.Latest)
			if err != nil {
				return parsed, fmt.Errorf("cannot resolve the reference %q: %w", line, err)
			}
			version = latest.Version
		}
		parsed.References = append(parsed.References,
			schema.Reference{Name: line[:equals], Subject: subject, Version: version})
	}
	return parsed, nil
}

// checkCompatibility sends the same requests to the registry as odradek schema check. It changes nothing.
func checkCompatibility(
	ctx context.Context, client *schema.Client, subject string, proposed schema.Schema,
) (*compatibility, error) {
	missing := func(err error) bool { return schemas.Status(err) == http.StatusNotFound }
	latest, err := client.Version(ctx, subject, schema.Latest)
	if err != nil && !missing(err) {
		return nil, err
	}
	v := &compatibility{Latest: latest.Version, Level: levelOf(ctx, client, subject)}
	v.Basis = fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%d %d %s %v", latest.Version, latest.ID, v.Level,
		proposed.References)))
	path := schemas.Path("/compatibility/subjects", subject) + "/versions"
	if err = client.Do(ctx, http.MethodPost, path+"?verbose=true", proposed, v); missing(err) {
		// Some registries need a version.
		err = client.Do(ctx, http.MethodPost, path+"/latest?verbose=true", proposed, v)
	}
	switch {
	case missing(err) && v.Latest == 0:
		v.Compatible = true
	case err != nil:
		return nil, err
	// The registry reports an invalid schema as an incompatibility.
	case len(v.Reasons) == 1 && strings.HasPrefix(v.Reasons[0], "Invalid schema"):
		return nil, &httpError{http.StatusUnprocessableEntity, v.Reasons[0]}
	}
	v.Reasons, v.MoreReasons = v.Reasons[:min(len(v.Reasons), reasonsMax)], max(len(v.Reasons)-reasonsMax, 0)
	if v.Latest == 0 {
		return v, nil
	}
	var existing schema.Schema
	err = client.Do(ctx, http.MethodPost, schemas.Path("/subjects", subject), proposed, &existing)
	if _, rejected := errors.AsType[*schema.Error](err); err != nil && !rejected {
		return nil, err
	}
	proposed.Metadata, proposed.RuleSet = latest.Metadata, latest.RuleSet // the registry copies them to the new version
	v.Existing, v.Diff = existing.Version, diffLines(comparedLines(latest), comparedLines(proposed))
	return v, nil
}

// levelOf returns the compatibility level in effect, or "" if the user may not read it.
func levelOf(ctx context.Context, client *schema.Client, subject string) string {
	var config struct{ CompatibilityLevel string }
	_ = client.Do(ctx, http.MethodGet, schemas.Path("/config", subject)+"?defaultToGlobal=true", nil, &config)
	return config.CompatibilityLevel
}

func configureSubjectCommand(form url.Values) command {
	return odradek("schema config", form.Get("subject")).with("--compatibility", form.Get("level"))
}

// configureSubject sets the compatibility level of one subject.
func (c *Console) configureSubject(w http.ResponseWriter, r *http.Request, s *session) error {
	subject, level := r.FormValue("subject"), r.FormValue("level")
	if subject == "" {
		return badRequest("no subject specified: select one on the Schemas page")
	}
	if !slices.Contains(compatibilityLevels, level) {
		return badRequest("invalid compatibility level %q: expected one of %s", level,
			strings.Join(compatibilityLevels, ", "))
	}
	if level == "NONE" && !c.confirmed(w, r, s, &confirmPage{Title: "Turn off compatibility checks for " + subject,
		Effect: "The registry will accept any new version, even one that existing consumers cannot read.",
		Button: "Turn off checks", Cancel: "/schema?subject=" + url.QueryEscape(subject)}, "subject", "level") {
		return nil
	}
	client, _, err := s.registry(r.Context())
	if err == nil {
		err = client.Do(r.Context(), http.MethodPut, schemas.Path("/config", subject),
			map[string]string{"compatibility": level}, nil)
	}
	if err != nil {
		return err
	}
	return redirectAfterChange(w, r, "/schema", "configured", "subject", subject)
}
