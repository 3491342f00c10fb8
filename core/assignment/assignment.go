// Package assignment holds how partitions become what the committed image says of them.
package assignment

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/follower"
	"odradek/core/image"
	"odradek/core/leader"
	"odradek/core/logdir"
	"odradek/core/partition"
	"odradek/core/record"
	"odradek/core/remote"
	"odradek/core/replica"
	"odradek/core/stream"
)

// Assigner makes, assigns and removes the replicas of this node.
type Assigner struct {
	*env.Env
	logdir   *logdir.Dirs
	replica  *replica.Logs
	leader   *leader.Leader
	follower *follower.Follower
	remote   *remote.Host

	placed  map[stream.ID]stream.DirID // partitions that have a directory and are not made yet
	removed map[record.UUID]bool       // topics that a committed record deletes, until their partitions are gone
	left    map[stream.ID]bool         // replicas that a committed record has moved away, until they are dropped
	dropped stream.Generation          // the highest of all replicas that were dropped and may come again

	withheld     map[stream.ID]*contract.Opened // recovered copies that may be outdated
	verification verification

	// RecoveryApplied says that what recovery found is assigned: checkpoint files are written anew.
	RecoveryApplied bool
}

// New returns an Assigner on the parts below it.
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
	configured := ok &&
		!slices.Equal(old.Config(image.ResourceTopic, t.Name), a.Committed.Config(image.ResourceTopic, t.Name))
	a.queueTopic(old, id, configured)
}

// ReviewTopic queues all of this node's replicas of a topic, whether or not their partitions changed.
func (a *Assigner) ReviewTopic(old *image.Image, id record.UUID) { a.queueTopic(old, id, true) }

// queueTopic queues the partitions that old or the committed image assigns to this node. The node has
// no state for any other partition, so its work does not grow with the size of the cluster.
func (a *Assigner) queueTopic(old *image.Image, id record.UUID, evenUnchanged bool) {
	if a.Stop != env.Serving {
		return // the next incarnation looks at them
	}
	before, after := partitionsOf(old, id), partitionsOf(a.Committed, id)
	for i := range max(len(before), len(after)) {
		if !evenUnchanged && i < len(before) && i < len(after) && before[i].Equal(after[i]) ||
			!a.hosts(before, i) && !a.hosts(after, i) {
			continue
		}
		p := stream.ID{Topic: id, Partition: int32(i)}
		a.replica.MarkSessions(p)
		a.replica.QueueChanges(p)
		a.noteLeft(old, p)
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

// noteLeft remembers a replica that was moved away: it may be back before it is looked at. Of a
// snapshot only the directory tells, which is not assigned any more.
func (a *Assigner) noteLeft(old *image.Image, id stream.ID) {
	was, is := partitionOf(old, id), partitionOf(a.Committed, id)
	if _, here := a.replica.Replicas[id]; !here || was == nil || is == nil {
		return
	}
	if !slices.Contains(is.Replicas, a.Self) ||
		is.DirectoryOf(a.Self) == image.DirUnassigned && was.DirectoryOf(a.Self) != image.DirUnassigned {
		if a.left == nil {
			a.left = map[stream.ID]bool{}
		}
		a.left[id] = true
	}
}

// partitionOf is what an image says of a partition; nil: nothing.
func partitionOf(img *image.Image, id stream.ID) *image.Partition {
	if t, ok := img.TopicByID(id.Topic); ok && int(id.Partition) < len(t.Partitions) {
		return t.Partitions[id.Partition]
	}
	return nil
}

// HasWork reports whether there are local changes that can be applied: this broker is registered,
// and all logs are known.
func (a *Assigner) HasWork() bool {
	return len(a.replica.LocalChanges) > 0 && a.Stage >= env.StageRegistered && a.replica.Unopened == 0
}

// ApplyLocalChanges brings up to n partitions in line with the committed image, and reports whether
// those were the last ones.
func (a *Assigner) ApplyLocalChanges(n int) bool {
	if !a.HasWork() {
		return false
	}
	n = min(n, len(a.replica.LocalChanges))
	for _, id := range a.replica.LocalChanges[:n] {
		a.applyChange(id)
		a.review(id)
	}
	return a.replica.ChangesApplied(n)
}

// applyChange makes one partition what the committed image says it is: here or not, led or not.
func (a *Assigner) applyChange(id stream.ID) {
	left := a.left[id]
	delete(a.left, id)
	t, ok := a.Committed.TopicByID(id.Topic)
	if !ok || int(id.Partition) >= len(t.Partitions) {
		a.dropReplica(id, errcode.UnknownTopicOrPartition)
		return
	}
	p := t.Partitions[id.Partition]
	if !slices.Contains(p.Replicas, a.Self) { // it has moved: whoever writes here would write for nobody
		a.dropReplica(id, errcode.NotLeaderOrFollower)
		return
	}
	if left && a.replica.Replaceable(p) { // away and back: it begins anew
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
	// Its folder was lost: it is made anew, and copied.
	if rep.Failed() != errcode.None && !a.logdir.Dirs[rep.Dir].Failed && a.replica.Replaceable(p) {
		a.dropReplica(id, errcode.NotLeaderOrFollower)
		a.replica.QueueChanges(id)
		return
	}
	a.assign(rep, p)
}

// assign gives a replica its role. One that must first restart from the object store neither leads nor fetches.
// The same applies to one that must first carry out the truncation of a rejoin.
func (a *Assigner) assign(rep *replica.Replica, p *image.Partition) {
	id, leader := rep.ID, p.Leader
	_, cuts := a.replica.MissedCut(rep)
	if cuts && (leader == a.Self || follower.CanCut(rep)) {
		leader = record.NoNode
	}
	restarts := a.remote.MustRestart(rep, leader)
	if restarts && leader == a.Self {
		leader = record.NoNode
	}
	a.replica.RecordRole(rep, leader, p.LeaderEpoch, len(p.Replicas))
	var facts partition.Facts
	role := rep.Assign(partition.Assignment{Leader: leader, LeaderEpoch: p.LeaderEpoch,
		PartitionEpoch: p.PartitionEpoch, Replicas: p.Replicas, ISR: p.Isr, Adding: p.Adding,
		Leaves: slices.Contains(p.Removing, a.Self), Eligible: len(p.Elr) > 0, Unflushed: unflushedInISR(p),
		Removes: p.AwaitsRemoval()}, a.NowMs(), &facts)
	a.remote.Assigned(rep)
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
	a.replica.RoleChanged(rep)
	switch {
	case !rep.Following() || restarts:
		a.replica.Fetchers.Remove(id)
		a.leader.MaybeAlterISR(rep)
	case role != partition.Unchanged || !a.replica.Fetchers.Copies(id):
		a.follower.CopyFromLeader(rep)
	default:
		a.replica.Fetchers.Count(rep.Position()) // when its move ends, what is written may count
	}
	if a.follower.Repair(rep, p); cuts && leader == record.NoNode {
		a.follower.CutDiverged(rep)
	}
}

// unflushedInISR reports whether the leader has anything to confirm. A replica in the ELR stays marked until it rejoins
// the ISR, so confirming for it would only repeat the same proposal.
func unflushedInISR(p *image.Partition) bool {
	return slices.ContainsFunc(p.Unflushed, func(id record.NodeID) bool { return slices.Contains(p.Isr, id) })
}

// beginRole syncs what a replica had before its present role: what recovery kept may lie in the
// page cache only, and completions of appends in flight count no more. A relaxed partition syncs
// what is written when it would sync what was just appended.
func (a *Assigner) beginRole(rep *replica.Replica) {
	if rep.Syncs() && rep.Ends.Durable < rep.Ends.Log || rep.Written < rep.Ends.Log {
		a.replica.Sync(rep)
	}
	if !rep.Durable() {
		a.replica.FlushLater(rep)
	}
}

// dropReplica removes a partition that is no longer this node's, and tells who waits for it why.
func (a *Assigner) dropReplica(id stream.ID, why errcode.Code) {
	a.unplace(id)
	a.replica.SetOffline(id, false)
	a.dropWithheld(id)
	rep, ok := a.replica.Replicas[id]
	if !ok {
		return
	}
	a.replica.Fetchers.Remove(id)
	a.replica.VoidCleaning(id)
	var facts partition.Facts
	rep.Fail(why, &facts)
	a.leader.CompleteDelayed(rep, &facts)
	a.replica.RoleChanged(rep)
	a.replica.Remove(rep)
	a.follower.Forget(id)
	a.remote.Forget(id)
	if _, known := a.Committed.TopicByID(id.Topic); known { // it is made anew, or elsewhere
		a.dropped = max(a.dropped, rep.Generation)
		a.Disk(contract.DiskOp{Kind: contract.DiskDelete, Stream: id, Dir: rep.Dir, All: true, Returns: true})
	} else {
		a.dropFolder(id, rep.Topic, rep.Dir)
	}
}

// FinishRecovery goes on when all that recovery found is assigned. What the checkpoint files held
// counted for the logs that were found with their topic; entries of others must be gone before a
// partition is made.
func (a *Assigner) FinishRecovery() {
	a.RecoveryApplied = true
	a.dropStrays()
	a.replica.AdoptRoles(func(id stream.ID) bool {
		return a.hosts(partitionsOf(a.Committed, id.Topic), int(id.Partition))
	})
	a.logdir.Files.WantFirst()
	a.follower.BeginReports()
}

// TopicRemoved remembers a topic that a committed record deletes, until its partitions are gone:
// what else the image does not know is kept.
func (a *Assigner) TopicRemoved(id record.UUID) {
	if a.removed == nil {
		a.removed = map[record.UUID]bool{}
	}
	a.removed[id] = true
}

// ForgetRemoved is called when the partitions of all removed topics are gone.
func (a *Assigner) ForgetRemoved() {
	if a.RecoveryApplied {
		clear(a.removed)
	}
}

// dropStrays takes streams out that recovery found but the committed image does not give to this
// node.
func (a *Assigner) dropStrays() {
	for _, id := range replica.SortedIDs(a.replica.Opened) {
		o, _ := a.replica.TakeOpened(id)
		if a.movedAway(id, o) {
			a.Note(contract.NoteStrayDeleted, env.Text("topic", o.Topic), env.Text("id", id.String()),
				env.Text("meaning", "the partition was reassigned to other brokers while this broker was down"))
			a.Disk(contract.DiskOp{Kind: contract.DiskDelete, Stream: id, Dir: o.Dir, All: true, Returns: true})
			continue
		}
		if a.removed[id.Topic] {
			a.Note(contract.NoteStrayDeleted, env.Text("topic", o.Topic), env.Text("id", id.String()))
		}
		a.dropFolder(id, o.Topic, o.Dir)
	}
}

// movedAway reports whether a log that recovery found is of a partition that others have now. A
// replica leaves in a new leader epoch: a log that has this one already is newer than the metadata,
// which may have been restored from an older copy.
func (a *Assigner) movedAway(id stream.ID, o *contract.Opened) bool {
	p := partitionOf(a.Committed, id)
	epochs := stream.NewEpochs(o.Epochs)
	return p != nil && !slices.Contains(p.Replicas, a.Self) && epochs.Latest() < p.LeaderEpoch
}

// dropFolder deletes a partition that the metadata does not know, if a record says that its topic
// was deleted. Where none does, the metadata may be those that are wrong: restored from an older
// copy, or begun anew. Then the folder stays, under a name that nobody opens.
func (a *Assigner) dropFolder(id stream.ID, topic string, dir stream.DirID) {
	stray := !a.removed[id.Topic]
	if stray {
		a.Note(contract.NoteStrayKept, env.Text("topic", topic), env.Number("partition", id.Partition),
			env.Text("id", id.Topic.String()), env.Text("directory", a.logdir.Dirs[dir].Path),
			env.Text("meaning", "the cluster metadata neither lists this partition nor records its deletion, so the "+
				"broker renamed its directory to *-stray; delete the directory if you do not need its records"))
	}
	a.Disk(contract.DiskOp{Kind: contract.DiskDelete, Stream: id, Dir: dir, All: true, Stray: stray})
}
