package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/clientlib"
)

const (
	// usageCheckTimeout limits how long topic delete spends finding out whether a topic is in use.
	usageCheckTimeout = 2 * time.Second
	// recentWriteAge is the maximum age of the newest record for a topic to count as in use.
	recentWriteAge = time.Minute
	// maxGroupsChecked is the maximum number of groups whose assignments are checked.
	maxGroupsChecked = 50
)

// recreationReasons returns, by topic, the evidence that a client is using the topic and will recreate it through
// auto.create.topics.enable. A topic is missing if it is unused or the check failed. Call it before deleting the
// topics.
func (s *session) recreationReasons(ctx context.Context, names []string) map[string]string {
	if !terminal(s.cmd.ErrOrStderr()) {
		return nil // the warning is only for terminals
	}
	ctx, cancel := s.client.WithTimeout(ctx, usageCheckTimeout)
	defer cancel()
	if !s.autoCreatesTopics(ctx) {
		return nil
	}
	why := map[string]string{}
	topics, _ := s.admin().Topics(ctx, names...)
	var parts []clientlib.TopicPartition
	for i := range topics {
		for _, p := range topics[i].Partitions {
			parts = append(parts, clientlib.TopicPartition{Topic: topics[i].Name, Partition: p.Partition})
		}
	}
	newest, _ := s.admin().Impatient(lookPatience).Offsets(ctx, clientlib.OffsetMaxTime, false, parts...)
	for _, o := range newest {
		if age := time.Since(time.UnixMilli(o.Timestamp)); o.Offset >= 0 && age < recentWriteAge && why[o.Topic] == "" {
			why[o.Topic] = fmt.Sprintf("last record written %v ago", max(age, 0).Round(time.Second))
		}
	}
	for topic, group := range s.consumingGroups(ctx) { // any order: topics are independent
		if slices.Contains(names, topic) {
			why[topic] = strings.TrimPrefix(why[topic]+", group "+group+" consumes the topic", ", ")
		}
	}
	return why
}

// autoCreatesTopics reports whether auto.create.topics.enable is set.
func (s *session) autoCreatesTopics(ctx context.Context) bool {
	const key = "auto.create.topics.enable"
	cluster, err := s.admin().Cluster(ctx)
	if err != nil || len(cluster.Brokers) == 0 {
		return false
	}
	configs, _ := s.admin().Configs(ctx, clientlib.BrokerResource(cluster.Brokers[0].ID), key)
	return slices.ContainsFunc(configs, func(c clientlib.ConfigEntry) bool {
		return c.Name == key && c.Value != nil && *c.Value == "true"
	})
}

// consumingGroups returns, for each topic that is being consumed, one of the groups that consume it.
func (s *session) consumingGroups(ctx context.Context) map[string]string {
	listed, _ := s.admin().Groups(ctx)
	var ids []string
	for _, g := range listed {
		if g.State != "Empty" && g.State != "Dead" && len(ids) < maxGroupsChecked {
			ids = append(ids, g.ID)
		}
	}
	out := map[string]string{}
	if len(ids) == 0 {
		return out
	}
	groups, _ := s.admin().DescribeGroups(ctx, ids...)
	for i := range groups {
		for _, m := range groups[i].Members {
			for _, tp := range m.Assignment {
				out[tp.Topic] = groups[i].ID
			}
		}
	}
	return out
}
