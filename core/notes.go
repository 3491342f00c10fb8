package core

import (
	"slices"
	"strconv"
	"strings"

	"odradek/core/cluster/metadata"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/image"
	"odradek/core/record"
)

// noteTopic tells what a committed batch changed of a topic: that it is made or gone, has more
// partitions, or partitions have another leader.
func (c *Core) noteTopic(old *image.Image, id record.UUID) {
	before, was := old.TopicByID(id)
	after, is := c.Committed.TopicByID(id)
	switch {
	case is && !was:
		c.Note(contract.NoteTopicCreated, env.Text("topic", after.Name), env.Text("id", id.String()),
			env.Number("partitions", len(after.Partitions)))
	case was && !is:
		c.shards.TopicDeleted(before.Name)
		c.Note(contract.NoteTopicDeleted, env.Text("topic", before.Name), env.Text("id", id.String()),
			env.Number("partitions", len(before.Partitions)))
	case was:
		c.isrChanges.count(before, after, c)
		if len(after.Partitions) > len(before.Partitions) {
			c.Note(contract.NotePartitionsCreated, env.Text("topic", after.Name),
				env.Number("partitions", len(after.Partitions)), env.Number("before", len(before.Partitions)))
		}
		if c.Stage == env.StageReady { // a start itself moves leaderships
			c.noteLeaders(before, after)
			c.noteISRs(before, after)
		}
	}
}

// noteLeaders tells of the partitions of a topic whose leader is another: one note for each pair of
// leaders.
func (c *Core) noteLeaders(before, after *image.Topic) {
	type move struct{ from, to record.NodeID }
	var moves []move
	partitions := map[move][]string{}
	for i := range before.Partitions {
		if before.Partitions[i] == after.Partitions[i] { // avoids two cache misses for each unchanged partition
			continue
		}
		m := move{before.Partitions[i].Leader, after.Partitions[i].Leader}
		if m.from == m.to {
			continue
		}
		if partitions[m] == nil {
			moves = append(moves, m)
		}
		partitions[m] = append(partitions[m], strconv.Itoa(i))
	}
	for _, m := range moves {
		c.Note(contract.NoteLeaderChanged, env.Text("topic", after.Name),
			env.Text("partitions", strings.Join(partitions[m], ",")), env.Number("from", m.from),
			env.Number("to", m.to))
	}
}

// resourceNames are those of kafka-configs --entity-type.
var resourceNames = map[image.ResourceType]string{image.ResourceTopic: "topic", image.ResourceBroker: "broker",
	image.ResourceClientMetrics: "client-metrics", image.ResourceGroup: "group"}

// noteConfigs tells what a committed batch changed of configs.
func (c *Core) noteConfigs(old *image.Image, changed []metadata.ConfigResource) {
	for _, r := range changed {
		before, after := old.Config(r.Kind, r.Name), c.Committed.Config(r.Kind, r.Name)
		var set, removed []string
		for _, e := range after {
			if !slices.Contains(before, e) {
				if r.Kind == image.ResourceBroker && config.Secret(e.Name) {
					e.Value = config.Hidden
				}
				set = append(set, e.Name+"="+e.Value)
			}
		}
		for _, e := range before {
			if !slices.ContainsFunc(after, func(other image.ConfigEntry) bool { return other.Name == e.Name }) {
				removed = append(removed, e.Name)
			}
		}
		if len(set)+len(removed) == 0 {
			continue
		}
		c.Note(contract.NoteConfigChanged, env.Text("resource", resourceNames[r.Kind]), env.Text("name", r.Name),
			env.Text("set", strings.Join(set, ",")),
			env.Text("removed", strings.Join(removed, ",")))
	}
}
