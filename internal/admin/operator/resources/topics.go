package resources

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/core/config"
	"odradek/internal/admin/apply"
	"odradek/internal/admin/apply/plan"
	"odradek/internal/admin/retention"
	"odradek/internal/admin/retention/live"
)

func parseTopic(r *Resource) error {
	name := r.Target()
	if err := r.checkFields("cluster", "name", "partitions", "replicationFactor", "config", "absent"); err != nil {
		return err
	} else if config.InternalTopic(name) {
		return fmt.Errorf("spec.name: the brokers manage topic %s; delete this resource", name)
	}
	document := func() map[string]any { return map[string]any{"kind": "Topic", "name": name} }
	fields, all := []string{"name", "partitions", "replicationFactor", "config"}, document()
	for _, field := range fields[1:] {
		if value, set := r.Spec[field]; set {
			all[field] = value
		}
	}
	var err error
	if r.desired, err = r.parse("", all); err == nil {
		return nil
	}
	for _, field := range fields { // find the field to name in the error
		if _, err := r.parse(field, document()); err != nil {
			return err
		}
	}
	return err
}

// Topics applies OdradekTopic resources. It batches its requests instead of sending one for each topic.
func (a *Applier) Topics(ctx context.Context, list []*Resource) error {
	valid, named := parseResources(list, parseTopic), plan.NewState()
	for _, r := range valid {
		named.Topics[r.Target()] = plan.Topic{}
	}
	cluster := a.cluster()
	actual, err := cluster.Read(ctx, named, nil)
	if err == nil {
		err = a.recordTopicIDs(ctx, valid)
	}
	if err != nil {
		return err
	}
	var planned []plan.Change
	owner, edits := map[string]*Resource{}, map[string][]retention.Edit{}
	for _, r := range valid {
		for _, c := range planTopic(r, actual) {
			if owner[c.Name], planned = r, append(planned, c); c.Edits() != nil {
				edits[c.Name] = c.Edits()
			}
		}
	}
	losses, err := live.TopicLosses(ctx, a.Client, edits)
	if err != nil {
		return err
	}
	// Group the changes by action, because one request carries only consecutive changes with the same action.
	slices.SortStableFunc(planned, func(a, b plan.Change) int {
		return strings.Compare(string(a.Action), string(b.Action))
	})
	var changes []plan.Change
	for _, c := range withoutFailed(planned, cluster.Validate(ctx, planned), owner) {
		if c.Losses = losses[c.Name]; a.mayApply(ctx, owner[c.Name], []plan.Change{c}) {
			changes = append(changes, c)
		}
	}
	await(ctx, cluster, execute(ctx, cluster, changes, owner), owner)
	if len(changes) > 0 {
		_ = a.recordTopicIDs(ctx, valid) // records the IDs of new topics; the next pass retries
	}
	for _, r := range valid {
		r.succeed()
	}
	return nil
}

// recordTopicIDs records the ID of each resource's topic. If the topic does not exist, the resource keeps the ID that
// was recorded last.
func (a *Applier) recordTopicIDs(ctx context.Context, list []*Resource) error {
	if len(list) == 0 {
		return nil
	}
	topics, err := a.Client.Admin().Topics(ctx)
	if err != nil {
		return err
	}
	ids := map[string]string{}
	for _, t := range topics {
		ids[t.Name] = base64.RawURLEncoding.EncodeToString(t.ID[:])
	}
	for _, r := range list {
		r.setSubject(cmp.Or(ids[r.Target()], r.Memory.Subject))
	}
	return nil
}

// planTopic returns at most one change.
func planTopic(r *Resource, actual plan.State) []plan.Change {
	name, own, desired, options := r.Target(), plan.State{}, r.desired, plan.Options{}
	if mirror := actual.ReadOnly[name]; mirror != "" {
		r.fail(Mirrored, "the topic is a read-only copy in the mirror %s; the spec applies after its promotion", mirror)
		return nil
	}
	if topic, exists := actual.Topics[name]; exists {
		own.Topics = map[string]plan.Topic{name: topic}
	}
	if r.Spec["absent"] == true {
		desired, options.Prune = plan.State{}, plan.Scope{plan.KindTopic: {plan.Pattern(name)}}
	}
	p := plan.Compute(own, desired, options)
	if len(p.Problems) == 0 {
		return p.Changes
	}
	field := "partitions"
	if strings.Contains(p.Problems[0].Text, "replication factor") {
		field = "replicationFactor"
	}
	r.fail(Invalid, "spec.%s: %s", field, p.Problems[0].Text)
	return nil
}

// withoutFailed records each error on its resource, and returns the changes of the resources that have not failed. An
// error that is not specific to one change fails all resources.
func withoutFailed(changes []plan.Change, errs []error, owner map[string]*Resource) []plan.Change {
	for _, err := range errs {
		if one := (*apply.ChangeError)(nil); errors.As(err, &one) {
			owner[one.Name].fail(Failed, "the brokers reject the spec: %v", one.Err)
			continue
		}
		for _, c := range changes {
			owner[c.Name].fail(Failed, "%v", err)
		}
	}
	return slices.DeleteFunc(slices.Clone(changes), func(c plan.Change) bool { return owner[c.Name].Reason != "" })
}

// execute applies the changes, and continues after one fails. It returns the changes that succeeded.
func execute(ctx context.Context, cluster *apply.Cluster, changes []plan.Change, owner map[string]*Resource) (
	succeeded []plan.Change) {
	for len(changes) > 0 {
		done, errs := cluster.Execute(ctx, changes, nil)
		succeeded = append(succeeded, changes[:done]...)
		changes = withoutFailed(changes[done:], errs, owner)
	}
	return succeeded
}

// await waits until the brokers' metadata includes the changes, so that the next pass does not repeat them.
func await(ctx context.Context, cluster *apply.Cluster, changes []plan.Change, owner map[string]*Resource) {
	desired, deleted := plan.NewState(), plan.Scope{}
	for _, c := range changes {
		r := owner[c.Name]
		if r.Changes = []string{describe(c)}; c.Destructive() {
			r.Memory.Confirmed = r.Confirmation
		}
		if c.Action == plan.Delete {
			deleted[plan.KindTopic] = append(deleted[plan.KindTopic], plan.Pattern(c.Name))
		} else {
			desired.Topics[c.Name] = r.desired.Topics[c.Name]
		}
	}
	if err := cluster.Await(ctx, desired, plan.Options{Prune: deleted}); err != nil {
		withoutFailed(changes, []error{err}, owner)
	}
}
