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
	// usePatience bounds how long a deletion waits to know who uses a topic.
	usePatience = 2 * time.Second
	// lately is how old the newest record of a topic may be that somebody still writes to.
	lately = time.Minute
	// askedGroups is how many groups are asked what they read.
	askedGroups = 50
)

// returning says of topics why they will be back soon after they are deleted: a client asks for a
// topic by its name, and a broker with auto.create.topics.enable makes it anew. Nothing: they will not,
// or nobody says. It is asked before they are gone.
func (s *session) returning(ctx context.Context, names []string) map[string]string {
	if !terminal(s.cmd.ErrOrStderr()) {
		return nil // nobody reads it
	}
	ctx, cancel := context.WithTimeout(ctx, usePatience)
	defer cancel()
	if !s.createsTopics(ctx) {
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
		if age := time.Since(time.UnixMilli(o.Timestamp)); o.Offset >= 0 && age < lately && why[o.Topic] == "" {
			why[o.Topic] = fmt.Sprintf("last record written %v ago", max(age, 0).Round(time.Second))
		}
	}
	for topic, group := range s.readers(ctx) { // any order: each has its own line
		if slices.Contains(names, topic) {
			why[topic] = strings.TrimPrefix(why[topic]+", group "+group+" consumes the topic", ", ")
		}
	}
	return why
}

// createsTopics reports whether brokers make topics that clients ask for.
func (s *session) createsTopics(ctx context.Context) bool {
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

// readers is a group of those that read a topic now, by the topic.
func (s *session) readers(ctx context.Context) map[string]string {
	listed, _ := s.admin().Groups(ctx)
	var ids []string
	for _, g := range listed {
		if g.State != "Empty" && g.State != "Dead" && len(ids) < askedGroups {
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
