// Package assignment reconciles the local replicas with the committed metadata: it creates and deletes them, and makes
// them leaders or followers. Start with Assigner.ApplyLocalChanges.
package assignment

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/logdir"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/replica/partition"
	"odradek/core/replica/remote"
	"odradek/core/roles/follower"
	"odradek/core/roles/leader"
	"odradek/core/stream"
)

// Assigner creates and removes the replicas of this node, and assigns their roles.
type Assigner struct {
	*env.Env
	logdir   *logdir.Dirs
	replica  *replica.Logs
	leader   *leader.Leader
	follower *follower.Follower
	remote   *remote.Host

	plannedDirs   map[stream.ID]stream.DirID // the log directories of partitions that are not created yet
	deletedTopics map[record.UUID]bool       // deleted topics whose partitions are not removed yet
	// Replicas that a reassignment removed from this node and that are not deleted yet.
	movedAwayReplicas map[stream.ID]bool
	// The highest generation among the deleted replicas that may be recreated here.
	maxDroppedGeneration stream.Generation

	withheld     map[stream.ID]*contract.Opened // recovered copies that may be outdated
	verification verification
	keepsStrays  bool

	// RecoveryApplied is set once all recovered logs are assigned. From then on, the checkpoint files are rewritten.
	RecoveryApplied bool
}

// New returns an Assigner that uses the given components.
func New(env *env.Env, logdir *logdir.Dirs, replica *replica.Logs, leader *leader.Leader,
	follower *follower.Follower) *Assigner {
	return &Assigner{Env: env, logdir: logdir, replica: replica, leader: leader, follower: follower}
}

// UseRemote gives the assigner access to the object store.
func (a *Assigner) UseRemote(host *remote.Host) { a.remote = host }

// TopicChanged queues this node's replicas of a topic that a committed batch has changed: all of
// them if the topic's configs differ from those in old, and else those whose partition differs.
func (a *Assigner) TopicChanged(old *image.Image, id record.UUID) {
	t, ok := a.Committed.TopicByID(id)
	configChanged := ok &&
		!slices.Equal(old.Config(image.ResourceTopic, t.Name), a.Committed.Config(image.ResourceTopic, t.Name))
	a.queueTopic(old, id, configChanged)
}

// ReviewTopic queues all of this node's replicas of a topic, whether or not their partitions changed.
func (a *Assigner) ReviewTopic(old *image.Image, id record.UUID) { a.queueTopic(old, id, true) }

// queueTopic queues the partitions that old or the committed metadata image assigns to this node. The node has
// no state for any other partition, so its work does not grow with the size of the cluster.
func (a *Assigner) queueTopic(old *image.Image, id record.UUID, evenUnchanged bool) {
	if a.Stop != env.Serving {
		return // the changes are applied after the restart
	}
	before, after := partitionsOf(old, id), partitionsOf(a.Committed, id)
	for i := range max(len(before), len(after)) {
		p := stream.ID{Topic: id, Partition: int32(i)}
		if !evenUnchanged && i < len(before) && i < len(after) && before[i].Equal(after[i]) ||
			!a.hosts(before, i) && !a.hosts(after, i) && !a.isRemoving(p) {
			continue
		}
		a.replica.MarkSessions(p)
		a.replica.QueueChanges(p)
		a.markMovedAway(old, p)
	}
}

func (a *Assigner) hosts(partitions []*image.Partition, i int) bool {
	return i < len(partitions) && slices.Contains(partitions[i].Replicas, a.Self)
}

func partitionsOf(img *image.Image, topic record.UUID) []*image.Partition {
	if t, ok := img.TopicByID(topic); ok {
		return t.Partitions
	}
	return nil
}

// markMovedAway records that a reassignment removed a replica from this node, because the replica may be assigned back
// before the change is applied. If the change arrived in a metadata snapshot, the only sign of it is that the replica's
// log directory is unassigned again.
func (a *Assigner) markMovedAway(old *image.Image, id stream.ID) {
	was, is := partitionOf(old, id), partitionOf(a.Committed, id)
	if _, hosted := a.replica.Replicas[id]; !hosted || was == nil || is == nil {
		return
	}
	if !slices.Contains(is.Replicas, a.Self) ||
		is.DirectoryOf(a.Self) == image.DirUnassigned && was.DirectoryOf(a.Self) != image.DirUnassigned {
		if a.movedAwayReplicas == nil {
			a.movedAwayReplicas = map[stream.ID]bool{}
		}
		a.movedAwayReplicas[id] = true
	}
}

// partitionOf returns the metadata of a partition, or nil if the metadata image does not contain it.
func partitionOf(img *image.Image, id stream.ID) *image.Partition {
	if t, ok := img.TopicByID(id.Topic); ok && int(id.Partition) < len(t.Partitions) {
		return t.Partitions[id.Partition]
	}
	return nil
}

// HasWork reports whether queued changes can be applied. That requires that the broker is registered and that all logs
// are recovered.
func (a *Assigner) HasWork() bool {
	return len(a.replica.LocalChanges) > 0 && a.Stage >= env.StageRegistered && a.replica.Unopened == 0
}

// ApplyLocalChanges reconciles up to n partitions with the committed metadata image. It reports whether this emptied
// the queue.
func (a *Assigner) ApplyLocalChanges(n int) bool {
	if !a.HasWork() {
		return false
	}
	n = min(n, len(a.replica.LocalChanges))
	for _, id := range a.replica.LocalChanges[:n] {
		a.applyChange(id)
		a.updateReporting(id)
	}
	return a.replica.ChangesApplied(n)
}

// applyChange reconciles one partition with the committed metadata image. It creates or drops the replica and sets its
// role.
func (a *Assigner) applyChange(id stream.ID) {
	a.finishRemoval(id)
	left := a.movedAwayReplicas[id]
	delete(a.movedAwayReplicas, id)
	t, ok := a.Committed.TopicByID(id.Topic)
	if !ok || int(id.Partition) >= len(t.Partitions) {
		a.dropReplica(id, errcode.UnknownTopicOrPartition)
		return
	}
	p := t.Partitions[id.Partition]
	if !slices.Contains(p.Replicas, a.Self) { // reassigned: a write to this replica would be lost
		a.dropReplica(id, errcode.NotLeaderOrFollower)
		return
	}
	if left && a.replica.Replaceable(p) { // the replica was removed and added again, so recreate it
		a.dropReplica(id, errcode.NotLeaderOrFollower)
	}
	rep := a.getOrCreate(id, t, p)
	if rep == nil {
		return
	}
	a.leader.Configure(rep)
	a.remote.Follow(rep)
	if rep.Cutting() {
		a.follower.ReapplyAfterTruncation(id)
		return
	}
	// The partition's directory was lost. Recreate the replica and copy it from the leader.
	if rep.Failed() != errcode.None && !a.logdir.Dirs[rep.Dir].Failed && a.replica.Replaceable(p) {
		a.dropReplica(id, errcode.NotLeaderOrFollower)
		a.replica.QueueChanges(id)
		return
	}
	a.assignRole(rep, p)
}

// assignRole makes a replica a leader or a follower. The replica neither leads nor fetches while it must first restart
// from the object store or at the log start, or while it must first apply a truncation that it missed.
func (a *Assigner) assignRole(rep *replica.Replica, p *image.Partition) {
	id, leader := rep.ID, p.Leader
	_, mustTruncate := a.replica.MissedTruncation(rep)
	if mustTruncate && (leader == a.Self || follower.CanTruncateDiverged(rep)) {
		leader = record.NoNode
	}
	mustRestart := a.remote.MustRestart(rep, leader)
	start, endsBelowStart := a.replica.EndsBelowStart(rep)
	mustSkip := endsBelowStart && leader == a.Self
	if mustSkip || mustRestart && leader == a.Self {
		leader = record.NoNode
	}
	a.replica.RecordRole(rep, leader, p.LeaderEpoch, len(p.Replicas))
	var facts partition.Facts
	role := rep.Assign(partition.Assignment{Leader: leader, LeaderEpoch: p.LeaderEpoch,
		PartitionEpoch: p.PartitionEpoch, Replicas: p.Replicas, ISR: p.Isr, Adding: p.Adding,
		Leaves: slices.Contains(p.Removing, a.Self), Eligible: len(p.Elr) > 0, Unflushed: unflushedInISR(p),
		Removes: p.AwaitsRemoval(), Survives: p.LeavesOnly(a.Self)}, a.NowMs(), &facts)
	a.replica.ReviewVerification(rep)
	a.remote.Assigned(rep)
	startMoved := a.replica.FollowBounds(rep)
	facts.Moved = facts.Moved || startMoved
	if role != partition.Unchanged {
		a.beginRole(rep)
		a.leader.TryCompleteDeletes()
	}
	if role == partition.Leads {
		a.leader.Seal(rep)
		a.leader.CompleteFollowerFetches(rep)
	}
	a.replica.MarkSessions(id)
	a.leader.CompleteDelayed(rep, &facts)
	if startMoved && rep.Leading() {
		a.leader.LogStartMoved(id)
	}
	a.replica.RoleChanged(rep)
	switch {
	case !rep.Following() || mustRestart:
		a.replica.Fetchers.Remove(id)
		a.leader.MaybeAlterISR(rep)
	case role != partition.Unchanged || !a.replica.Fetchers.Copies(id):
		a.follower.CopyFromLeader(rep)
	default:
		// When a reassignment ends, the next fetch may no longer wait for fsync.
		a.replica.Fetchers.Count(rep.Position())
	}
	if a.follower.Repair(rep, p); mustTruncate && leader == record.NoNode {
		a.follower.TruncateDiverged(rep)
	} else if mustSkip {
		a.follower.RestartAt(rep, start)
	}
}

// unflushedInISR reports whether a member of the ISR is marked as having unflushed records, which the leader must
// confirm as flushed. A replica in the ELR stays marked until it rejoins the ISR, so a confirmation for that replica
// would only repeat the same proposal.
func unflushedInISR(p *image.Partition) bool {
	return slices.ContainsFunc(p.Unflushed, func(id record.NodeID) bool { return slices.Contains(p.Isr, id) })
}

// beginRole syncs the records that a replica had before its current role. Recovered records may be only in the page
// cache, and the completions of in-flight appends are ignored from now on. A partition that acknowledges without fsync
// syncs these records on the same schedule as new ones.
func (a *Assigner) beginRole(rep *replica.Replica) {
	if rep.Syncs() && rep.Ends.Durable < rep.Ends.Log || rep.Written < rep.Ends.Log {
		a.replica.Sync(rep)
	}
	if !rep.Durable() {
		a.replica.FlushLater(rep)
	}
}

// dropReplica removes a partition that this node no longer hosts, and fails its pending requests with the given error.
func (a *Assigner) dropReplica(id stream.ID, why errcode.Code) {
	a.clearPlacement(id)
	a.replica.SetOffline(id, false)
	a.dropWithheld(id)
	rep, ok := a.replica.Replicas[id]
	if !ok {
		return
	}
	a.replica.Fetchers.Remove(id)
	a.replica.DiscardCleaning(id)
	intact := isIntact(rep)
	var facts partition.Facts
	rep.Fail(why, &facts)
	a.leader.CompleteDelayed(rep, &facts)
	a.replica.RoleChanged(rep)
	a.replica.Remove(rep)
	a.follower.Forget(id)
	a.remote.Forget(id)
	if _, known := a.Committed.TopicByID(id.Topic); known { // the partition is recreated here or elsewhere
		a.maxDroppedGeneration = max(a.maxDroppedGeneration, rep.Generation)
		a.discardReplica(rep, intact)
	} else {
		a.dropDirectory(id, rep.Topic, rep.Dir)
	}
}

// FinishRecovery is called when all recovered logs are assigned. The old checkpoint entries applied to those logs only.
// Entries of other partitions must be removed before any new partition is created.
func (a *Assigner) FinishRecovery() {
	a.RecoveryApplied = true
	a.dropStrays()
	a.replica.AdoptRoles(func(id stream.ID) bool {
		return a.hosts(partitionsOf(a.Committed, id.Topic), int(id.Partition))
	})
	a.logdir.Files.WantFirst()
	a.follower.BeginReports()
}

// KeepStrays is called before FinishRecovery if the metadata may be older than the logs. It then does not prove that a
// partition has moved away, so no recovered log is deleted for that reason.
func (a *Assigner) KeepStrays() { a.keepsStrays = true }

// TopicRemoved remembers a deleted topic until its partitions are removed. The logs of all other unknown topics are
// kept.
func (a *Assigner) TopicRemoved(id record.UUID) {
	if a.deletedTopics == nil {
		a.deletedTopics = map[record.UUID]bool{}
	}
	a.deletedTopics[id] = true
}

// ForgetRemoved is called when the partitions of all deleted topics have been removed.
func (a *Assigner) ForgetRemoved() {
	if a.RecoveryApplied {
		clear(a.deletedTopics)
	}
}

// dropStrays removes the recovered logs that the committed metadata image does not assign to this node.
func (a *Assigner) dropStrays() {
	for _, id := range replica.SortedIDs(a.replica.Opened) {
		o, _ := a.replica.TakeOpened(id)
		if a.movedAway(id, o) {
			a.Note(contract.NoteStrayDeleted, env.Text("topic", o.Topic), env.Text("id", id.String()),
				env.Text("meaning", "the partition was reassigned to other brokers while this broker was down"))
			a.discardRecovered(id, o)
			continue
		}
		if a.deletedTopics[id.Topic] {
			a.Note(contract.NoteStrayDeleted, env.Text("topic", o.Topic), env.Text("id", id.String()))
			a.remote.DeletedWhileDown(id.Topic)
		}
		a.dropDirectory(id, o.Topic, o.Dir)
	}
}

// movedAway reports whether a recovered log belongs to a partition that was reassigned to other brokers. Removing a
// replica starts a new leader epoch. A log that already has that epoch is therefore newer than the metadata, which may
// have been restored from an older backup. A log without records of its latest epochs does not show that.
func (a *Assigner) movedAway(id stream.ID, o *contract.Opened) bool {
	p := partitionOf(a.Committed, id)
	epochs := stream.NewEpochs(o.Epochs)
	return !a.keepsStrays && p != nil && !slices.Contains(p.Replicas, a.Self) && epochs.Latest() < p.LeaderEpoch
}

// dropDirectory deletes a partition that is not in the metadata, but only if a record deleted its topic. Otherwise the
// metadata may be wrong, for example because it was restored from an older backup or recreated. The directory is then
// renamed, so that recovery ignores it.
func (a *Assigner) dropDirectory(id stream.ID, topic string, dir stream.DirID) {
	stray := !a.deletedTopics[id.Topic]
	if stray {
		a.Note(contract.NoteStrayKept, env.Text("topic", topic), env.Number("partition", id.Partition),
			env.Text("id", id.Topic.String()), env.Text("directory", a.logdir.Dirs[dir].Path),
			env.Text("meaning", "the cluster metadata neither lists this partition nor records its deletion, so the "+
				"broker renamed its directory to *-stray; delete the directory if you do not need its records"))
	}
	a.Disk(contract.DiskOp{Kind: contract.DiskDelete, Stream: id, Dir: dir, All: true, Stray: stray})
}
