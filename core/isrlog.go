package core

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

type isrChange struct {
	kind   contract.NoteKind
	broker record.NodeID
	reason string
}

// noteISRs logs the committed ISR changes of a topic, with one event for each broker and reason. A leader logs the
// changes that it has proposed, and the active controller those that it has decided itself.
func (c *Core) noteISRs(before, after *image.Topic) {
	var changes []isrChange
	partitions := map[isrChange][]string{}
	for i, was := range before.Partitions {
		is := after.Partitions[i]
		if was == is || !c.Active && was.Leader != c.Self {
			continue
		}
		for _, id := range was.Replicas {
			change := c.explainISR(stream.ID{Topic: after.ID, Partition: int32(i)}, was, is, id)
			if change.reason == "" {
				continue
			}
			if partitions[change] == nil {
				changes = append(changes, change)
			}
			partitions[change] = append(partitions[change], strconv.Itoa(i))
		}
	}
	for _, change := range changes {
		c.Note(change.kind, env.Text("topic", after.Name),
			env.Text("partitions", strings.Join(partitions[change], ",")), env.Number("broker", change.broker),
			env.Text("reason", change.reason))
	}
}

// explainISR returns no reason if the broker's membership is unchanged, or if another node logs the change.
func (c *Core) explainISR(log stream.ID, was, is *image.Partition, id record.NodeID) isrChange {
	member := slices.Contains(is.Isr, id)
	switch rep := c.replica.Replicas[log]; {
	case member == slices.Contains(was.Isr, id):
	case member && was.Leader == c.Self:
		return isrChange{contract.NoteISRExpanded, id, "the replica has caught up"}
	case member:
	case rep != nil && rep.ProposesWithout(id):
		return isrChange{contract.NoteISRShrunk, id,
			fmt.Sprintf("the replica has lagged for over %d ms (replica.lag.time.max.ms)", c.Config.Replication.LagMs)}
	case c.Active:
		return isrChange{contract.NoteISRShrunk, id, c.reasonForRemoval(is, id)}
	}
	return isrChange{}
}

// reasonForRemoval reads the working image, because a broker's record follows the changes of its partitions.
func (c *Core) reasonForRemoval(p *image.Partition, id record.NodeID) string {
	switch b, ok := c.metadata.Working().Broker(id); {
	case !slices.Contains(p.Replicas, id):
		return "the partition was reassigned"
	case ok && b.InControlledShutdown:
		return "the broker is shutting down"
	case !ok || b.Fenced:
		return "the broker is fenced"
	case !image.DirOnline(p.DirectoryOf(id), b.LogDirs):
		return "the replica or its log directory is offline"
	case c.ctl.sessions.FullDirs().Contains(id, p.DirectoryOf(id)):
		return "the log directory is full"
	case c.ctl.sessions.Verdict().Demoted.Covers(id, p.DirectoryOf(id)):
		return "the broker is demoted"
	}
	return ""
}
