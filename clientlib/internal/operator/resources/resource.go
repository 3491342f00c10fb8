// Package resources applies the Kubernetes operator's OdradekTopic and OdradekUser resources to a cluster. It converts
// each to the documents of odradek apply, and plans it separately, so that one mistake blocks no other resource.
package resources

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/internal/apply"
	"odradek/clientlib/internal/apply/manifest"
	"odradek/clientlib/internal/apply/plan"
)

// ConfirmAnnotation allows the destructive changes of a resource, once.
const ConfirmAnnotation = "odradek/confirm"

// The reasons of the condition Ready. Only Applied makes it true.
const (
	Applied           = "Applied"
	Invalid           = "InvalidSpec"
	Conflict          = "Conflict"
	NeedsConfirmation = "NeedsConfirmation"
	Failed            = "Failed"
)

// Resource is an OdradekTopic or an OdradekUser.
type Resource struct {
	Name         string
	Created      time.Time
	Generation   int64
	Spec         map[string]any
	Confirmation string // the value of ConfirmAnnotation
	Memory       Memory // a pass updates it

	// The result of a pass. Reason stays empty if the cluster cannot be read.
	Reason, Message string
	Changes         []string // the changes that the pass has made

	desired plan.State
}

// Memory is the part of a resource's status that later passes read.
type Memory struct {
	Confirmed     string `json:"confirmed,omitempty"`     // the last confirmation that has been used
	SecretVersion string `json:"secretVersion,omitempty"` // identifies the Secret whose password has been set
	Subject       string `json:"subject,omitempty"`       // the topic ID or user name to which a confirmation applies
	User          string `json:"user,omitempty"`          // the user that the resource has last taken over
}

// Kubernetes is what a pass needs from the API server.
type Kubernetes interface {
	// Unchanged fails unless the API server still has the resource as the pass has read it.
	Unchanged(ctx context.Context, r *Resource) error
	// SecretVersion identifies the content of a Secret, from a cache. It returns "" for a missing Secret.
	SecretVersion(ctx context.Context, name string) (string, error)
	// Password returns the key password of a Secret. The version is "" for a missing Secret.
	Password(ctx context.Context, secret string) (password, version string, err error)
	CreateSecret(ctx context.Context, name, password string) (version string, err error)
	// Manage stores that a user must be revoked when its resource is deleted.
	Manage(ctx context.Context, user string) error
}

// Applier applies resources to one cluster.
type Applier struct {
	Client     *clientlib.Client
	Kubernetes Kubernetes
	Reserved   []string // the users that no resource may manage
}

func (a *Applier) cluster() *apply.Cluster {
	return &apply.Cluster{Client: a.Client, Timeout: 10 * time.Second, Warn: func(string) {}}
}

// Target returns the name of the topic or the user.
func (r *Resource) Target() string { return cmp.Or(r.text("name"), r.Name) }

func (r *Resource) text(field string) string {
	text, _ := r.Spec[field].(string) // the definition of the resource enforces the type
	return text
}

// fail records the first reason why a resource is not ready.
func (r *Resource) fail(reason, format string, args ...any) {
	if r.Reason == "" {
		r.Reason, r.Message = reason, fmt.Sprintf(format, args...)
	}
}

// succeed marks a resource as applied, unless it has failed. That also uses up a confirmation that was not needed.
func (r *Resource) succeed() {
	if r.Reason != "" {
		return
	}
	if r.Reason = Applied; r.confirmed() {
		r.Memory.Confirmed = r.Confirmation
	}
}

// token returns the confirmation that counts now: the generation, and then GENERATION.1, GENERATION.2 and so on. A used
// one never counts again, so a topic that someone has recreated, or whose retention someone has raised, is safe.
func (r *Resource) token() string {
	generation := strconv.FormatInt(r.Generation, 10)
	used, count, _ := strings.Cut(r.Memory.Confirmed, ".")
	if used != generation {
		return generation
	}
	n, _ := strconv.Atoi(count) // 0 after the first confirmation
	return fmt.Sprintf("%s.%d", generation, n+1)
}

func (r *Resource) confirmed() bool { return r.Confirmation == r.token() }

// bind records the topic or user that a pass has found. It uses up a confirmation that was written for something else:
// for an earlier topic with the same name, or for an earlier resource, whose generations have started again at 1.
func (r *Resource) bind(subject string) {
	text, _, _ := strings.Cut(r.Confirmation, ".")
	generation, _ := strconv.ParseInt(text, 10, 64) // any other text never counts
	if generation > r.Generation || r.confirmed() && subject != r.Memory.Subject {
		r.Memory.Confirmed = r.Confirmation
	}
	r.Memory.Subject = subject
}

// allow reports whether a destructive step may be taken. If not, it records why.
func (a *Applier) allow(ctx context.Context, r *Resource, what string) bool {
	if !r.confirmed() {
		r.fail(NeedsConfirmation, "%s; to confirm, set the annotation %s=%s", what, ConfirmAnnotation, r.token())
		return false
	}
	if err := a.Kubernetes.Unchanged(ctx, r); err != nil {
		r.fail(Failed, "%v", err)
		return false
	}
	return true
}

// permits reports whether a plan is harmless or confirmed. One confirmation covers the given risks too, so its request
// lists them all.
func (a *Applier) permits(ctx context.Context, r *Resource, changes []plan.Change, risks ...string) bool {
	for _, c := range changes {
		if c.Action == plan.Delete {
			risks = append(risks, "this deletes "+c.ID.String())
		}
		for _, loss := range c.Losses {
			risks = append(risks, "spec.config: "+loss.String())
		}
	}
	if len(risks) > maxRisks {
		risks = append(risks[:maxRisks], fmt.Sprintf("and %d more", len(risks)-maxRisks))
	}
	return len(risks) == 0 || a.allow(ctx, r, shorten(strings.Join(risks, "; ")))
}

// The limits of a request for confirmation. The annotation at its end must fit into a condition.
const (
	maxRisks     = 10
	maxRiskBytes = 900
)

func shorten(risks string) string {
	if len(risks) > maxRiskBytes {
		return strings.ToValidUTF8(risks[:maxRiskBytes], "") + "... and more"
	}
	return risks
}

func describe(c plan.Change) string {
	return strings.TrimSuffix(fmt.Sprintf("%s %s: %s", c.Action, c.ID, c.Details()), ": ")
}

// owners parses the resources, and returns the valid ones. Of several with one target, the oldest counts, even if it is
// invalid.
func owners(list []*Resource, parse func(*Resource) error) (valid []*Resource) {
	list = slices.SortedFunc(slices.Values(list), func(a, b *Resource) int {
		return cmp.Or(a.Created.Compare(b.Created), cmp.Compare(a.Name, b.Name))
	})
	first := map[string]string{}
	for _, r := range list {
		if other, taken := first[r.Target()]; taken {
			r.fail(Conflict, "spec.name: the older resource %s already manages %q; delete one of the two", other,
				r.Target())
			continue
		}
		first[r.Target()] = r.Name
		if err := parse(r); err != nil {
			r.fail(Invalid, "%v", err)
		} else {
			valid = append(valid, r)
		}
	}
	return valid
}

func (r *Resource) checkFields(known ...string) error {
	for _, field := range slices.Sorted(maps.Keys(r.Spec)) {
		if !slices.Contains(known, field) {
			return fmt.Errorf("spec: unknown field %.100q; expected one of %s", field, strings.Join(known, ", "))
		}
	}
	return nil
}

var position = regexp.MustCompile(`(?m)^resource:\d+: `)

// parse reads a document of odradek apply that has one field of the spec. Its errors start with that field.
func (r *Resource) parse(field string, document map[string]any) (plan.State, error) {
	if value, set := r.Spec[field]; set {
		document[field] = value
	}
	text, err := json.Marshal(document)
	if err != nil {
		return plan.State{}, err
	}
	m, err := manifest.Parse("resource", string(text))
	if err != nil {
		return plan.State{}, errors.New(position.ReplaceAllLiteralString(err.Error(), "spec."+field+": "))
	}
	return m.State, nil
}
