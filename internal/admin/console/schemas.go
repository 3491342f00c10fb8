package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"odradek/clientlib/schema"
	"odradek/internal/admin/schemas"
)

type subjectsPage struct {
	Search     string
	NoRegistry bool
	Rows       []schema.Schema
	paging
}

func (p *subjectsPage) command() command { return odradek("schema list") }

func (c *Console) subjects(w http.ResponseWriter, r *http.Request, s *session) error {
	page := &subjectsPage{Search: strings.TrimSpace(r.URL.Query().Get("q"))}
	client, _, err := s.registry(r.Context())
	if err == nil {
		err = page.load(r, client)
	}
	if page.NoRegistry = errors.Is(err, schemas.ErrNoRegistry); err != nil && !page.NoRegistry {
		return err
	}
	return c.show(w, r, s, "subjects", "Schemas", page)
}

func (p *subjectsPage) load(r *http.Request, client *schema.Client) error {
	names, err := client.Subjects(r.Context(), false)
	if err != nil {
		return err
	}
	names, p.paging = paginate(r, slices.DeleteFunc(names, func(name string) bool {
		return !strings.Contains(strings.ToLower(name), strings.ToLower(p.Search))
	}))
	p.Rows = make([]schema.Schema, len(names))
	err = schemas.ForEach(r.Context(), len(names), func(ctx context.Context, i int) error {
		latest, err := client.Version(ctx, names[i], schema.Latest)
		if schemas.Status(err) == http.StatusNotFound { // deleted in the meantime
			return nil
		}
		p.Rows[i] = schema.Schema{Subject: names[i], Version: latest.Version, ID: latest.ID, Type: latest.Type}
		return err
	})
	p.Rows = slices.DeleteFunc(p.Rows, func(row schema.Schema) bool { return row.Subject == "" })
	return err
}

// schemaPage shows a version of a subject, or the schema that a record names by its ID or GUID.
type schemaPage struct {
	schema.Schema
	Title    string
	Versions []int
	Level    string
	Compared int // the version that Diff starts from, or 0
	Diff     []diffLine
	Uses     []schema.Reference
}

func (p *schemaPage) command() command {
	switch {
	case p.Versions != nil:
		return odradek("schema get", p.Subject+"@"+strconv.Itoa(p.Version))
	case p.ID > 0:
		return odradek("schema get").with("--id", strconv.Itoa(p.ID))
	}
	return command{}
}

// Indented returns the schema's text for reading.
func (p *schemaPage) Indented() string { return schemas.Indent(p.Text) }

// Levels returns the compatibility levels that a subject can have.
func (p *schemaPage) Levels() []string { return compatibilityLevels }

// SubjectOf returns the subject of a reference, with its context.
func (p *schemaPage) SubjectOf(ref schema.Reference) string {
	return schemas.Qualify(ref.Subject, p.Subject)
}

func (c *Console) schema(w http.ResponseWriter, r *http.Request, s *session) error {
	client, _, err := s.registry(r.Context())
	if err != nil {
		return err
	}
	page := &schemaPage{}
	switch q := r.URL.Query(); {
	case q.Get("subject") != "":
		err = page.loadVersion(r.Context(), client, q.Get("subject"), q.Get("version"), q.Get("compare"))
	case q.Get("id") != "":
		err = page.loadID(r.Context(), client, q.Get("id"))
	default:
		err = badRequest("no schema specified: the URL needs a subject or an id")
	}
	if err != nil {
		return err
	}
	return c.show(w, r, s, "schema", page.Title, page)
}

func (p *schemaPage) loadID(ctx context.Context, client *schema.Client, id string) error {
	path := schemas.Path("/schemas/guids", id)
	if number, err := strconv.Atoi(id); err == nil {
		path, p.ID = schemas.Path("/schemas/ids", id), number
		_ = client.Do(ctx, http.MethodGet, path+"/versions", nil, &p.Uses) // the page is useful without them
	}
	p.Title, p.Type = "Schema "+id, schema.Avro
	return client.Do(ctx, http.MethodGet, path, nil, &p.Schema)
}

func (p *schemaPage) loadVersion(
	ctx context.Context, client *schema.Client, subject, version, compare string,
) (err error) {
	number, versionErr := strconv.Atoi(cmp.Or(version, strconv.Itoa(schema.Latest)))
	if p.Compared, err = strconv.Atoi(cmp.Or(compare, "0")); err != nil || versionErr != nil {
		return badRequest("invalid URL parameter: version and compare must be version numbers")
	}
	if p.Schema, err = client.Version(ctx, subject, number); err != nil {
		return err
	}
	// A user may be allowed to read a referenced version, but neither its subject nor the configuration.
	p.Versions, err = client.Versions(ctx, subject, false)
	if err != nil && schemas.Status(err) != http.StatusForbidden {
		return err
	}
	p.Title, p.Level = subject, levelOf(ctx, client, subject)
	if i := slices.Index(p.Versions, p.Version); p.Compared == 0 && i > 0 {
		p.Compared = p.Versions[i-1]
	}
	if p.Compared == 0 {
		return nil
	}
	older, err := client.Version(ctx, subject, p.Compared)
	p.Diff = diffLines(comparedLines(older), comparedLines(p.Schema))
	return err
}

// Previous reports whether the page compares with the previous version, which is the default.
func (p *schemaPage) Previous() bool {
	return p.Compared == 0 || slices.Index(p.Versions, p.Compared)+1 == slices.Index(p.Versions, p.Version)
}

// comparedLines returns the lines to compare between two versions: the schema text, references, metadata and rule set.
func comparedLines(s schema.Schema) []string {
	lines := strings.Split(schemas.Indent(s.Text), "\n")
	for _, ref := range s.References {
		lines = append(lines, fmt.Sprintf("reference %s=%s@%d", ref.Name, ref.Subject, ref.Version))
	}
	if len(s.Metadata) > 0 {
		lines = append(lines, "metadata "+string(s.Metadata))
	}
	if len(s.RuleSet) > 0 {
		lines = append(lines, "ruleSet "+string(s.RuleSet))
	}
	return lines
}
