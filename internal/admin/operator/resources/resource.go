// Package resources applies the Kubernetes operator's OdradekTopic and OdradekUser resources to a cluster. It converts
// each resource to the documents of odradek apply and plans it separately, so that one invalid resource does not block
// the others. A pass is one reconciliation of all resources of a kind.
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
	"odradek/internal/admin/apply"
	"odradek/internal/admin/apply/manifest"
	"odradek/internal/admin/apply/plan"
)

// ConfirmAnnotation is the annotation with which a user confirms the destructive changes of a resource. Each value is
// valid for one use.
const ConfirmAnnotation = "odradek/confirm"

// The reasons of the Ready condition. The condition is true only with the reason Applied.
const (
	Applied           = "Applied"
	Invalid           = "InvalidSpec"
	Conflict          = "Conflict"
	NeedsConfirmation = "NeedsConfirmation"
	Mirrored          = "Mirrored"
	SecretMissing     = "SecretMissing"
	Failed            = "Failed"
)

// Resource is an OdradekTopic or an OdradekUser.
type Resource struct {
	Name         string
	Created      time.Time
	Generation   int64
	Spec         map[string]any
	Confirmation string // the value of ConfirmAnnotation
	Memory       Memory // updated by each pass

	// The result of a pass. Reason stays empty if the cluster cannot be read.
	Reason, Message string
	Changes         []string // the changes that the pass has made

	desired plan.State
}

// Memory is the state that the operator stores in a resource's status, so that later passes can read it.
type Memory struct {
	Confirmed     string `json:"confirmed,omitempty"`     // the last confirmation that has been used
	SecretVersion string `json:"secretVersion,omitempty"` // identifies the Secret whose password has been set
	Secret        string `json:"secret,omitempty"`        // the name of the Secret that the resource uses
	Subject       string `json:"subject,omitempty"`       // the topic ID or user name to which a confirmation applies
	User          string `json:"user,omitempty"`          // the Kafka user that the resource most recently managed
}

// Kubernetes is what a pass needs from the API server.
type Kubernetes interface {
	// Unchanged returns an error if the resource has changed on the API server since the pass read it.
	Unchanged(ctx context.Context, r *Resource) error
	// SecretVersion returns the version of a Secret from a cache. It returns "" if the Secret does not exist.
	SecretVersion(ctx context.Context, name string) (string, error)
	// Password returns the value of the key "password" in a Secret. The version is "" if the Secret does not exist.
	Password(ctx context.Context, secret string) (password, version string, err error)
	// Generated reports whether CreateSecret has created a Secret.
	Generated(ctx context.Context, secret string) (bool, error)
	CreateSecret(ctx context.Context, name, password string) (version string, err error)
	// Manage records that the operator manages a user, so that it revokes the user when its resource is deleted.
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
	text, _ := r.Spec[field].(string) // the CRD schema enforces the type
	return text
}

// fail records the first reason why a resource is not ready.
func (r *Resource) fail(reason, format string, args ...any) {
	if r.Reason == "" {
		r.Reason, r.Message = reason, fmt.Sprintf(format, args...)
	}
}

// succeed marks a resource as applied, unless it has failed. It also marks a valid confirmation as used, even if no
// change required it.
func (r *Resource) succeed() {
	if r.Reason != "" {
		return
	}
	if r.Reason = Applied; r.confirmed() {
		r.Memory.Confirmed = r.Confirmation
	}
}

// expectedConfirmation returns the value of ConfirmAnnotation that is currently valid: first the resource's generation,
// then GENERATION.1, GENERATION.2 and so on. A used value never becomes valid again. An old annotation therefore cannot
// delete a topic that was recreated, or lower a retention that was raised in the meantime.
func (r *Resource) expectedConfirmation() string {
	generation := strconv.FormatInt(r.Generation, 10)
	used, count, _ := strings.Cut(r.Memory.Confirmed, ".")
	if used != generation {
		return generation
	}
	n, _ := strconv.Atoi(count) // 0 after the first confirmation
	return fmt.Sprintf("%s.%d", generation, n+1)
}

func (r *Resource) confirmed() bool { return r.Confirmation == r.expectedConfirmation() }

// setSubject records the topic ID or the user name that the resource currently refers to. It invalidates a confirmation
// that was meant for an earlier topic with the same name, or for an earlier resource with the same name. A recreated
// resource starts again at generation 1.
func (r *Resource) setSubject(subject string) {
	text, _, _ := strings.Cut(r.Confirmation, ".")
	generation, _ := strconv.ParseInt(text, 10, 64) // a value that is not a number is never valid
	if generation > r.Generation || r.confirmed() && subject != r.Memory.Subject {
		r.Memory.Confirmed = r.Confirmation
	}
	r.Memory.Subject = subject
}

// checkConfirmed reports whether the user has confirmed a destructive change. If not, it records the reason on the
// resource.
func (a *Applier) checkConfirmed(ctx context.Context, r *Resource, what string) bool {
	if !r.confirmed() {
		r.fail(NeedsConfirmation, "%s; to confirm, set the annotation %s=%s", what, ConfirmAnnotation,
			r.expectedConfirmation())
		return false
	}
	if err := a.Kubernetes.Unchanged(ctx, r); err != nil {
		r.fail(Failed, "%v", err)
		return false
	}
	return true
}

// mayApply reports whether the changes are harmless or confirmed. One confirmation covers both the changes and the
// additional risks, so the message that asks for it lists all of them.
func (a *Applier) mayApply(ctx context.Context, r *Resource, changes []plan.Change, risks ...string) bool {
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
	return len(risks) == 0 || a.checkConfirmed(ctx, r, shorten(strings.Join(risks, "; ")))
}

// Size limits for the message that asks for confirmation. The message ends with the annotation to set, which must not
// be cut off in the Ready condition.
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

// parseResources parses the resources and returns the valid ones. If several resources name the same topic or user,
// only the oldest one manages it, even if that resource is invalid.
func parseResources(list []*Resource, parse func(*Resource) error) (valid []*Resource) {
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

// parse copies one field of the spec into a document of odradek apply and parses the document. Each error message
// starts with the name of that field.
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
