package follower

import (
	"fmt"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/stream"
)

// A leader that was elected cleanly has every committed record. If it asks a follower to truncate
// below its high watermark, then it runs on a restored disk that nothing has detected. The follower
// may have the only copy of these records, so it keeps them until the operator decides.

// committedTruncations tracks the truncation of committed records.
type committedTruncations struct {
	acceptsLoss     bool
	metadataSkipped bool                       // loading a snapshot may have skipped unclean elections
	uncleanEpochs   map[stream.ID]record.Epoch // the leader epoch after the latest unclean election
	rejectedEpochs  map[stream.ID]record.Epoch // the leader epoch in which a replica rejects truncation
	summary         evidence.Truncations
	lastTruncatedAt int64 // monotonic time of the latest truncation, in ms
}

// AcceptLoss lets followers truncate committed records.
func (f *Follower) AcceptLoss() { f.committed.acceptsLoss = true }

// MetadataSkipped is called when the leader's snapshot replaces metadata that this node never saw.
func (f *Follower) MetadataSkipped() { f.committed.metadataSkipped = true }

// UncleanElection records that a partition has a leader that may lack committed records.
func (f *Follower) UncleanElection(id stream.ID, epoch record.Epoch) {
	if f.committed.uncleanEpochs == nil {
		f.committed.uncleanEpochs = map[stream.ID]record.Epoch{}
	}
	f.committed.uncleanEpochs[id] = epoch
}

// lossExpected reports whether the settings or the operator allow a leader to lack committed records.
func (f *Follower) lossExpected(rep *replica.Replica) bool {
	c, p := &f.committed, f.replica.CommittedPartition(rep)
	if c.acceptsLoss || c.metadataSkipped || p == nil || !rep.Durable() || p.RecoveryState != 0 {
		return true
	}
	if f.Committed.Feature(image.EligibleLeaders) == 0 {
		return true // without ELR, the last ISR member is reelected even after data loss
	}
	if epoch, ok := c.uncleanEpochs[rep.ID]; ok && epoch > rep.Epochs.At(rep.HighWatermark()-1) {
		return true
	}
	cfg, _ := config.StoredTopic(f.NodeConfig(), config.Entries(f.Committed, image.ResourceTopic, rep.Topic))
	leader, ok := f.Committed.Broker(p.Leader)
	return cfg.UncleanElection || !ok || !leader.Ours()
}

// keepsCommitted checks a truncation to an offset. It returns true if the follower rejects it. Otherwise it logs and
// counts the committed records that the truncation removes.
func (f *Follower) keepsCommitted(rep *replica.Replica, to record.Offset) bool {
	committed := rep.HighWatermark()
	// A mirror rejoin removed these records during the replica's repair.
	if cut, missed := f.replica.MissedTruncation(rep); missed {
		committed = min(committed, cut)
	}
	c, lost := &f.committed, committed-max(to, rep.Start)
	if lost <= 0 {
		return false
	}
	fields := truncationFields(rep, to, lost)
	if f.lossExpected(rep) {
		delete(c.rejectedEpochs, rep.ID)
		c.summary.Done, c.summary.Offsets = c.summary.Done+1, c.summary.Offsets+int64(lost)
		c.summary.Latest, c.lastTruncatedAt = partitionName(rep), f.NowMs()
		f.Note(contract.NoteCommittedCut, append(fields, env.Text("description",
			"the leader lacks committed records, and this replica has truncated them: acknowledged data is lost"))...)
		return false
	}
	f.refuseTruncation(rep, fields)
	return true
}

func truncationFields(rep *replica.Replica, to, lost record.Offset) []contract.KeyValue {
	return []contract.KeyValue{env.Text("topic", rep.Topic), env.Number("partition", rep.ID.Partition),
		env.Number("from", to), env.Number("offsets", lost), env.Number("leader", rep.Assigned().Leader)}
}

// onEpochAhead handles a log with an epoch above the leader's, which remains if the cluster continues with older
// metadata. The leader cannot tell where such a log diverges. Its own epoch may also have been used before, so the
// replica keeps only earlier epochs, once the operator has accepted the loss.
func (f *Follower) onEpochAhead(rep *replica.Replica) {
	epoch, end := rep.EpochEnd(rep.Assigned().LeaderEpoch - 1)
	end = max(end, rep.Start)
	if f.committed.acceptsLoss {
		f.truncateToDivergence(rep, epoch, end, rep.Start)
		return
	}
	f.refuseTruncation(rep, truncationFields(rep, end, rep.Ends.Log-end))
}

// refuseTruncation keeps a replica's records, and reports that once in each leader epoch.
func (f *Follower) refuseTruncation(rep *replica.Replica, fields []contract.KeyValue) {
	c := &f.committed
	if epoch, again := c.rejectedEpochs[rep.ID]; !again || epoch != rep.Assigned().LeaderEpoch {
		if c.rejectedEpochs == nil {
			c.rejectedEpochs = map[stream.ID]record.Epoch{}
		}
		c.rejectedEpochs[rep.ID] = rep.Assigned().LeaderEpoch
		f.Note(contract.NoteTruncationRefused, append(fields, env.Text("description",
			"the leader lacks committed records, which indicates that its disk was restored; this replica keeps the "+
				"records and does not follow that leader"),
			env.Text("remedy", "see docs/operations/backup.md#resolve-diverged-replicas; to discard these records, "+
				"restart this broker once with --accept-data-loss"))...)
	}
	f.delayFetch(rep)
}

// copyDiverged logs a truncation, and returns how many bytes of the removed records the disk may keep. After a crash, a
// follower does not know which of its last records were committed.
func (f *Follower) copyDiverged(rep *replica.Replica, removed contract.OffsetRange) (limit int64) {
	if removed.From >= removed.To {
		return 0
	}
	limit = f.logdir.Dirs[rep.Dir].CopyLimit()
	f.Note(contract.NoteLogDiverged, env.Text("topic", rep.Topic), env.Number("partition", rep.ID.Partition),
		env.Number("from", removed.From), env.Number("offsets", removed.To-removed.From),
		env.Number("leader", rep.Assigned().Leader), env.Number("copyLimit", limit))
	return limit
}

func partitionName(rep *replica.Replica) string {
	return fmt.Sprintf("%s-%d", rep.Topic, rep.ID.Partition)
}

// rejectedTruncation reports whether a replica has rejected a truncation by its current leader.
func (f *Follower) rejectedTruncation(id stream.ID) bool {
	rep := f.replica.Replicas[id]
	return rep != nil && rep.Following() && rep.Assigned().LeaderEpoch == f.committed.rejectedEpochs[id]
}

// KeepsCommitted reports whether any replica has rejected a truncation of committed records.
func (f *Follower) KeepsCommitted() bool {
	for id := range f.committed.rejectedEpochs { // any order: one is enough
		if f.rejectedTruncation(id) {
			return true
		}
	}
	return false
}

// Truncations summarizes the committed records that this broker has truncated, or has kept by rejecting a truncation.
func (f *Follower) Truncations() evidence.Truncations {
	c := &f.committed
	t := c.summary
	t.AgoMs = f.NowMs() - c.lastTruncatedAt
	for _, id := range replica.SortedIDs(c.rejectedEpochs) {
		if f.rejectedTruncation(id) {
			t.Refused, t.Example = t.Refused+1, partitionName(f.replica.Replicas[id])
		}
	}
	return t
}
