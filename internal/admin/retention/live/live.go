// Package live reads from a cluster the configs that package retention needs to classify a change.
package live

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"odradek/clientlib"
	"odradek/core/config"
	"odradek/internal/admin/retention"
)

// TopicLosses returns, by topic, the reasons why edits of topic overrides can delete records. It sends no request if
// no edit matters.
func TopicLosses(ctx context.Context, client *clientlib.Client, edits map[string][]retention.Edit) (
	map[string][]retention.Loss, error) {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(edits)), func(name string) bool {
		return !retention.Matters(config.FromTopic, edits[name])
	})
	configs, _, err := describeTopics(ctx, client, names)
	if err != nil {
		return nil, err
	}
	// If a topic overrides the retention, only the broker's own config shows the log.retention.hours that would apply
	// after a reset. Reading it requires a permission on the cluster. Without that permission, assume the worst case.
	brokers := sync.OnceValues(func() (map[int32]retention.Config, error) { return describeBrokers(ctx, client) })
	losses := map[string][]retention.Loss{}
	for _, name := range names {
		before := configs[name] // nil if the broker has not described the topic: all values are unknown
		losses[name] = retention.Losses(before, before.Apply(config.FromTopic, edits[name]))
		if !slices.ContainsFunc(losses[name], func(l retention.Loss) bool { return l.Unknown }) {
			continue
		}
		if defaults, err := brokers(); err == nil && len(defaults) > 0 {
			losses[name] = lossesOnBrokers(defaults, before, config.FromTopic, edits[name])
		}
	}
	return losses, ctx.Err()
}

// describeBrokers returns the defaults of the brokers with the given IDs, or of all brokers that are online.
func describeBrokers(ctx context.Context, client *clientlib.Client, ids ...int32) (map[int32]retention.Config, error) {
	if len(ids) == 0 {
		cluster, err := client.Admin().Cluster(ctx)
		if err != nil {
			return nil, err
		}
		for _, b := range cluster.Brokers {
			ids = append(ids, b.ID)
		}
	}
	defaults := map[int32]retention.Config{}
	for _, id := range ids {
		var err error
		if defaults[id], err = describeBroker(ctx, client, id); err != nil {
			return nil, err
		}
	}
	return defaults, nil
}

// lossesOnBrokers combines a topic's overrides with the defaults of each broker, because any can become its leader.
func lossesOnBrokers(brokers map[int32]retention.Config, topic retention.Config, source config.Source,
	edits []retention.Edit) (losses []retention.Loss) {
	overrides := slices.DeleteFunc(slices.Clone(topic), func(s retention.Setting) bool {
		return s.Source != config.FromTopic
	})
	for _, id := range slices.Sorted(maps.Keys(brokers)) {
		before := slices.Concat(overrides, brokers[id])
		for _, l := range retention.Losses(before, before.Apply(source, edits)) {
			if !slices.Contains(losses, l) {
				losses = append(losses, l)
			}
		}
	}
	return losses
}

// affectsRetention reports whether the config changes can affect which records the brokers delete.
func affectsRetention(of clientlib.Resource, changes []clientlib.ConfigChange) bool {
	return !of.Group && !of.Loggers && !of.ClientMetrics && retention.Matters(sourceOf(of), editsOf(changes))
}

func sourceOf(r clientlib.Resource) config.Source {
	switch {
	case !r.Broker:
		return config.FromTopic
	case r.Name == "":
		return config.FromBrokerDefault
	}
	return config.FromBroker
}

func editsOf(changes []clientlib.ConfigChange) (edits []retention.Edit) {
	for _, c := range changes {
		edits = append(edits, retention.Edit{Name: c.Name, Op: retention.Op(c.Op), Value: c.Value})
	}
	return edits
}

// Warnings returns one sentence for each way in which changes of a topic or of broker defaults can delete records.
// It returns an error only if the broker rejects the changes. If it cannot read the configs, that is a warning.
func Warnings(ctx context.Context, client *clientlib.Client, of clientlib.Resource,
	changes []clientlib.ConfigChange) (warnings []string, err error) {
	if !affectsRetention(of, changes) {
		return nil, nil
	}
	if err := client.Admin().AlterConfigs(ctx, of, true, changes...); err != nil {
		return nil, err
	}
	if of.Broker {
		warnings, err = defaultWarnings(ctx, client, of, editsOf(changes))
	} else {
		var losses map[string][]retention.Loss
		losses, err = TopicLosses(ctx, client, map[string][]retention.Edit{of.Name: editsOf(changes)})
		for _, l := range losses[of.Name] {
			warnings = append(warnings, "topic "+of.Name+": "+l.String())
		}
	}
	if err != nil {
		return []string{"cannot check whether the change deletes records: " + err.Error()}, nil
	}
	return warnings, nil
}

// defaultWarnings names the topics that inherit a changed broker default and can lose records.
func defaultWarnings(ctx context.Context, client *clientlib.Client, of clientlib.Resource, edits []retention.Edit) (
	warnings []string, err error) {
	var ids []int32
	if id, err := strconv.ParseInt(of.Name, 10, 32); err == nil {
		ids = []int32{int32(id)}
	}
	brokers, err := describeBrokers(ctx, client, ids...)
	if err != nil {
		return nil, err
	}
	configs, complete, err := describeAllTopics(ctx, client)
	if err != nil {
		return nil, err
	}
	affected := map[string][]string{} // topics by loss
	for _, name := range slices.Sorted(maps.Keys(configs)) {
		for _, l := range lossesOnBrokers(brokers, configs[name], sourceOf(of), edits) {
			affected[l.String()] = append(affected[l.String()], name)
		}
	}
	for _, loss := range slices.Sorted(maps.Keys(affected)) {
		warnings = append(warnings, topicList(affected[loss])+": "+loss)
	}
	if complete {
		return warnings, nil
	}
	bothPolicies := retention.Config{{Name: "cleanup.policy", Value: "compact,delete", Source: config.FromTopic}}
	for _, hidden := range []retention.Config{nil, bothPolicies} {
		for _, l := range lossesOnBrokers(brokers, hidden, sourceOf(of), edits) {
			if affected[l.String()] == nil {
				affected[l.String()] = []string{}
				warnings = append(warnings, "any topics that ACLs hide from you: "+l.String())
			}
		}
	}
	return warnings, nil
}

// describeAllTopics returns the configs of all topics. It also reports whether the result is known to be complete,
// which it is not if ACLs may hide topics.
func describeAllTopics(ctx context.Context, client *clientlib.Client) (map[string]retention.Config, bool, error) {
	restricted, err := client.Admin().Restricted(ctx)
	if err != nil {
		return nil, false, err
	}
	topics, err := client.Admin().Topics(ctx)
	if err != nil {
		return nil, false, err
	}
	var names []string
	for _, t := range topics {
		names = append(names, t.Name)
	}
	configs, denied, err := describeTopics(ctx, client, names)
	return configs, !restricted && len(denied) == 0, err
}

func topicList(names []string) string {
	const shown = 5
	switch {
	case len(names) == 1:
		return "topic " + names[0]
	case len(names) > shown:
		return fmt.Sprintf("topics %s and %d more", strings.Join(names[:shown], ", "), len(names)-shown)
	}
	return "topics " + strings.Join(names, ", ")
}
