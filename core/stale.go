package core

import (
	"fmt"
	"slices"

	"odradek/core/cluster/metadata"
	"odradek/core/contract"
	"odradek/core/controller"
	"odradek/core/env"
	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// This file connects the components that detect restored or wiped disks. See decision 36.

// historyStage is this process's progress in updating the histories of the log directories.
type historyStage uint8

const (
	historyStarted historyStage = iota
	historyRegistered
	historyVerified
)

// noteElections passes a committed batch to the components that detect stale replicas.
func (c *Core) noteElections(old *image.Image, t *metadata.TailBatch) {
	if !c.Config.Broker {
		return
	}
	var changes []*image.PartitionChangeRecord
	for i := range t.Records {
		change, ok := t.Records[i].Record.(*image.PartitionChangeRecord)
		if !ok {
			continue
		}
		changes = append(changes, change)
		topic, ok := c.Committed.TopicByID(change.TopicID)
		if !ok || !slices.Contains(topic.Partitions[change.PartitionID].Replicas, c.Self) {
			continue
		}
		if change.Isr != nil {
			// So that earlier ISR members are not used for verification after a crash.
			c.historyDue = c.Committed.Offset() + 1
		}
		if change.RecoveryState == 1 {
			c.follower.UncleanElection(stream.ID{Topic: topic.ID, Partition: change.PartitionID},
				topic.Partitions[change.PartitionID].LeaderEpoch)
		}
	}
	if !c.assignment.RecoveryApplied {
		c.notePredecessor(old)
	}
	if c.Stage <= env.StageRegistering && c.logdir.AnyUnverified() {
		c.assignment.MetadataReplayed(old, t.Back, changes)
	}
}

// notePredecessor checks the broker registration that this process replaces. If an operator has removed that
// registration, the controller cannot detect a restore, so the replicas must be compared with their peers even after a
// clean shutdown.
func (c *Core) notePredecessor(old *image.Image) {
	was, known := old.Broker(c.Self)
	is, registered := c.Committed.Broker(c.Self)
	switch {
	case known && was.Incarnation != c.Incarnation:
		// Like Kafka, a release without histories leaves the roles in place without updating them.
		c.logdir.SetRanKafka(evidence.Level(was.Features) == 0)
	case !known && registered && is.Incarnation == c.Incarnation:
		c.logdir.MarkAllUnverified()
	}
}

// reviewEvidence updates the directory histories, and the replica reports that are sent to the controller.
func (c *Core) reviewEvidence() {
	if c.Stop != env.Serving || c.Stage <= env.StageRegistering || len(c.replica.LocalChanges) > 0 {
		return
	}
	defer c.logdir.StoreRoles() // last, because any other write of a history includes the roles
	changed := c.assignment.ReportsOutdated() && !c.lifecycle.HasManyReports() && c.updateReports()
	if changed && c.Stage > env.StageRegistered {
		c.lifecycle.Communicate()
	}
	if c.history != historyStarted && c.historyDue > 0 && c.historyDue <= c.durablyCommitted() &&
		c.logdir.AdvanceHistories(c.durablyCommitted()) {
		c.historyDue = 0
	}
	if c.history != historyStarted && c.Config.Controller {
		c.logdir.RecordMetadataEnd(c.durablyCommitted())
	}
	if c.history == historyVerified {
		return
	}
	stage := historyVerified
	if c.Config.Broker && !c.assignment.AllVerified() {
		stage = historyRegistered
	}
	if c.Config.Broker && !c.assignment.RecoveryApplied || stage == c.history ||
		!c.Config.Broker && !c.isRegisteredController() {
		return
	}
	c.history = stage
	verified := stage == historyVerified && c.Config.Broker // a controller-only node has not verified its replicas
	c.logdir.UpdateHistories(c.durablyCommitted(), verified)
}

// updateReports sets the replica reports for the next heartbeats. It returns true if they have changed.
func (c *Core) updateReports() bool {
	c.lifecycle.SetRoleSummaries(c.assignment.RoleSummaries())
	return c.lifecycle.SetReports(c.assignment.Reports())
}

// durablyCommitted returns the offset below which the metadata log is committed and on this node's disk.
func (c *Core) durablyCommitted() record.Offset {
	return min(c.Committed.Offset()+1, c.metadata.Quorum.Ends.Durable)
}

// isRegisteredController reports whether this incarnation is registered as a controller in the committed metadata.
func (c *Core) isRegisteredController() bool {
	r := c.Committed.Controller(c.Self)
	return r != nil && r.IncarnationID == c.Incarnation
}

// noteStale logs the stale replicas that the controller has found while handling a request.
func (c *Core) noteStale(found *controller.StaleReplicas) {
	if found.Count == 0 {
		return
	}
	remedy := "no action is needed: the broker copies the partitions from their leaders"
	if found.Offline > 0 {
		remedy = "restart the broker with its newest log directories; if they are lost, start all other brokers and " +
			"run: " + evidence.ElectCommand
	}
	c.Note(contract.NoteStaleReplicas, env.Number("broker", found.Broker), env.Number("partitions", found.Count),
		env.Number("offline", found.Offline), env.Text("example", fmt.Sprintf("%s-%d", found.Topic, found.Partition)),
		env.Text("description", "the broker's log directories were restored or wiped, so these replicas cannot lead; "+
			"partitions without another complete replica stay offline"), env.Text("remedy", remedy))
}
