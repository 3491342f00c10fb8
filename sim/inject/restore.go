package inject

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/core/evidence"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/vfs/memory"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
)

// This file simulates an operator who copies a node's disk or one of its log directories, and later restores that copy.
// A wipe is simulated as the restore of an empty copy. One fault decision covers both steps, so that shrinking keeps or
// drops them together. The restore happens only in a state for which the manual guarantees that no acknowledged record
// is lost.

// maxRestoreWait is how long a restore waits for the cluster to reach a state in which the restore is safe.
const maxRestoreWait = 2 * Second

// startOrder selects what happens to the other nodes around a restore.
type startOrder int

const (
	othersKeepRunning startOrder = iota
	startsFirst                  // all nodes lose power, and the restored node starts first
	startsLast                   // all nodes lose power, and the restored node starts last
	lastInISR                    // the other brokers fail earlier, and the restored node starts first
	startOrderCount              // the number of orders
)

// restore is one restore in progress.
type restore struct {
	kind      scenario.FaultKind
	node      *cluster.Node
	dir       int       // the log directory, or wholeDisk
	part      stream.ID // the restored partition, if kind is RestoredPartition
	folder    string    // the directory of that partition
	order     startOrder
	backupAge Time // age of the copy when it is restored
	headStart Time // how much earlier the first nodes start than the others

	copied       bool
	backup       memory.Backup
	corrupt      []string      // the files that are corrupt in the copy
	harmed       bool          // a replica of the node was damaged when the copy was taken
	incarnations int           // how many processes the node had started when it was copied
	registeredAt record.Offset // metadata offset by which a later controller process has registered, or 0
	due          Time
	stopping     bool // the node shuts down for the restore of a partition
	done         bool // the copy has been restored
	// The quorum leader crashes when the node has caught up beyond this offset; 0 disables that.
	failoverOffset record.Offset

	inSync      map[stream.ID][]record.NodeID // the ISRs before the other brokers failed
	lastBatches map[stream.ID]oracle.Batch    // the last batch of each replica when the copy was taken
}

const wholeDisk = -1

func (r *restore) path() string {
	if r.dir == wholeDisk || r.folder != "" {
		return r.folder
	}
	return strings.TrimSuffix(r.node.Disk.Root(r.dir), "/")
}

// beginRestore starts a restore by taking the copy. Only one node at a time is restored or catching up.
func (w *Injector) beginRestore(k scenario.FaultKind, b *cluster.Strike) {
	r := &restore{kind: k, node: b.N, dir: wholeDisk, order: startOrder(b.RNG.IntN(int(startOrderCount))),
		backupAge: Second/4 + 2*b.Size, headStart: Time(1+b.Small) * 50 * Millisecond}
	if dir := b.RNG.IntN(2); w.Opt.Dirs > 1 && b.Half && w.Opt.Nodes[r.node.ID].Broker {
		r.dir = dir
	}
	if k == scenario.WipedInService && w.Opt.FirstBoot == scenario.Standalone && b.Small%4 > 0 {
		r.node, r.order = w.Voters()[0], scenario.Pick(b.RNG, r.order, startsFirst)
	}
	if k == scenario.WipedInService && r.dir == 0 { // without its metadata directory, a node does not start
		r.dir = wholeDisk
	}
	if k == scenario.RestoredPartition && !w.choosePartition(r, b) {
		return
	}
	if w.restoring != nil || r.node.P == nil || !r.node.P.Booted || w.includesVoter(r) && len(w.Voters()) < 3 {
		return
	}
	w.restoring = r
	switch k {
	case scenario.RestoredBackup, scenario.RestoredPartition:
		r.node.Strike(scenario.CleanRestart) // BeforeRecovery takes the backup
	case scenario.RestoredSnapshot:
		w.takeSnapshot(r, b.Small%2 == 0)
	default:
		r.copied, r.due = true, w.Now+pollEvery
	}
	w.poll(func() bool { return w.advanceRestore(r) })
}

// takeSnapshot copies the disk of a running node. If isolated is set, the node is first partitioned from the others, so
// that the copy holds records that a later leader will make it truncate. The node is then restored soon after it has
// rejoined the ISR and has become its last member.
func (w *Injector) takeSnapshot(r *restore, isolated bool) {
	var delay Time
	if session := w.Opt.Session(); isolated && w.Isolate(r.node, session+Second/4) {
		delay, r.backupAge, r.order = session/2, session/2+Second/2+r.backupAge/4, lastInISR
	}
	w.later(delay, func() {
		if !r.copied { // a restart in the meantime may have taken the copy already
			w.recordCopy(r, r.node.Disk.Snapshot(r.path()), "a snapshot is taken")
		}
	})
}

// choosePartition selects a partition of a client's topic on the node, and reports whether there is one.
func (w *Injector) choosePartition(r *restore, b *cluster.Strike) bool {
	topic, partition := w.partitionDraw(b)
	if w.Newest == nil {
		return false
	}
	t, ok := w.Newest.Topic(w.Opt.Topics[topic].Name)
	if !ok {
		return false
	}
	r.dir, r.part = wholeDisk, stream.ID{Topic: t.ID, Partition: partition}
	r.folder = r.node.Disk.FolderOf(fmt.Sprintf("%s-%d", t.Name, partition))
	_, err := r.node.Disk.Peek(r.folder + "/partition.metadata")
	return err == nil
}

// includesMetadata reports whether the restore includes the metadata log.
func (r *restore) includesMetadata() bool { return r.dir < 1 && r.folder == "" }

func (w *Injector) includesVoter(r *restore) bool {
	return r.includesMetadata() && w.Opt.Nodes[r.node.ID].Voter
}

// whileStopped takes the steps of a restore that need a stopped node: it takes a backup, or replaces a
// partition directory after a graceful shutdown.
func (w *Injector) whileStopped(n *cluster.Node) {
	r := w.restoring
	if r == nil || r.node != n || w.Phase != cluster.PhaseSafety {
		return
	}
	if _, err := n.Disk.Peek(r.folder + "/partition.metadata"); !r.copied && r.folder != "" && err != nil {
		w.restoring = nil // a reassignment has removed the directory, so there is nothing to copy
		return
	}
	if !r.copied {
		backup, _ := n.Disk.Backup(r.path()) // a directory that does not exist yet is an empty one
		w.recordCopy(r, backup, "a backup is taken")
	}
	if r.stopping {
		_, unclean := n.Disk.Peek(path.Join(path.Dir(r.folder), contract.CleanMark))
		assigned := len(w.affectedPartitions(r)) > 0 // a reassignment may have removed the replica during the shutdown
		if _, gone := n.Disk.Peek(r.folder); unclean == nil && gone == nil && assigned && w.isSafeToRestore(r) {
			asAnotherProcess(n, n.Disk.Mount().SyncAll)
			w.replaceFiles(r)
		}
		r.stopping = false
	}
}

func (w *Injector) recordCopy(r *restore, backup memory.Backup, what string) {
	r.copied, r.backup, r.incarnations, r.due = true, backup, len(r.node.Incarnations), w.Now+r.backupAge
	for file := range r.node.Disk.Rotten { // any order: the list only fills a map
		if r.path() == "" || strings.HasPrefix(file, r.path()+"/") {
			r.corrupt = append(r.corrupt, file)
		}
	}
	r.lastBatches, r.harmed = w.Replicas.LastBatches(r.node.Self()), r.node.HasHarm()
	w.Note(r.node.Name, "operator: "+what+r.scope())
}

func (r *restore) scope() string {
	switch {
	case r.folder != "":
		return " (directory " + r.folder + ")"
	case r.dir == wholeDisk:
		return ""
	}
	return " (log directory " + cluster.DirPath(r.dir) + ")"
}

// startedAfterCopy reports whether a process of the node started after the copy was taken.
func (r *restore) startedAfterCopy(incarnation record.UUID) bool {
	return slices.Contains(r.node.Incarnations[r.incarnations:], incarnation)
}

// advanceRestore takes the next step of a restore. It returns true if there is none left.
func (w *Injector) advanceRestore(r *restore) bool {
	if !r.copied || w.Newest == nil {
		return w.restoring != r
	}
	if c := w.Newest.Controller(r.node.Self()); r.registeredAt == 0 && c != nil && r.startedAfterCopy(c.IncarnationID) {
		r.registeredAt = w.Newest.Offset()
	}
	switch {
	case r.done:
		return w.caughtUp(r)
	case w.Now < r.due || r.stopping:
	case r.order == lastInISR && r.inSync == nil:
		w.failOtherBrokers(r)
	case w.Now > r.due+maxRestoreWait:
		w.restoring = nil
		return true
	case !w.isSafeToRestore(r):
	case r.folder != "":
		r.stopping = r.node.Strike(scenario.CleanRestart)
	default:
		cutPower(r.node)
		w.replaceFiles(r)
		w.orderStarts(r)
	}
	return false
}

// failOtherBrokers stops the other brokers for longer than a session, so that the node to be
// restored is the last replica in each ISR.
func (w *Injector) failOtherBrokers(r *restore) {
	r.inSync, r.due = map[stream.ID][]record.NodeID{}, w.Now+w.Opt.Session()+Second/4
	for _, p := range w.affectedPartitions(r) {
		r.inSync[p.ID] = p.Isr
	}
	for _, n := range w.Nodes {
		if o := w.Opt.Nodes[n.ID]; n != r.node && o.Broker && !o.Voter {
			n.DownUntil = r.due + r.headStart
			n.Strike(scenario.ProcessCrash)
		}
	}
}

// affectedPartitions returns the partitions that a restore affects.
func (w *Injector) affectedPartitions(r *restore) (places []cluster.PartitionState) {
	for t := range w.Newest.Topics() {
		for i, p := range t.Partitions {
			at := cluster.PlaceOf(t, int32(i))
			if slices.Contains(p.Replicas, r.node.Self()) && (r.dir == wholeDisk || inDir(r.node, t, i, r.dir)) &&
				(r.folder == "" || at.ID == r.part) {
				places = append(places, at)
			}
		}
	}
	return places
}

// isSafeToRestore reports whether the manual guarantees that the restore loses nothing now.
func (w *Injector) isSafeToRestore(r *restore) bool {
	if r.harmed { // The ledger cannot follow damage that returns after its repair.
		return false
	}
	if w.includesVoter(r) && (!w.quorumSurvives(r) || w.firstBoot != nil && !w.firstBoot.allVotersCurrent()) {
		return false
	}
	b, registered := w.Newest.Broker(r.node.Self())
	for _, p := range w.affectedPartitions(r) {
		others := p.Replicas
		if !registered || !r.startedAfterCopy(b.Incarnation) || r.folder != "" {
			// The restore looks like a crash, so only replicas that were in sync are compared.
			others = slices.Concat(p.Isr, r.inSync[p.ID])
		}
		name := fmt.Sprintf("%s-%d", p.Topic, p.ID.Partition)
		isCorrupt := func(n *cluster.Node) bool { return n.HasHarm() && w.Ledger.In(name).HurtHere(n) }
		others = slices.DeleteFunc(slices.Clone(others), func(id record.NodeID) bool {
			return !slices.Contains(p.Replicas, id) || w.removalApproved(r.node, p, id) || isCorrupt(w.Nodes[id-1])
		})
		if !w.Replicas.Replaceable(r.node.Self(), p.ID, name, others) {
			return false
		}
	}
	return true
}

// removalApproved reports whether a leader has already sent its approval for the removal of a replica. Such a replica
// no longer counts as a copy of the data, because the controller cannot distinguish a restore just before its decision
// from one just after it.
func (w *Injector) removalApproved(leader *cluster.Node, p cluster.PartitionState, replica record.NodeID) bool {
	return slices.Contains(p.Removing, replica) && !slices.Contains(p.Removing, leader.Self()) &&
		w.Replicas.Proposed(leader.Self(), p.ID, p.PartitionEpoch)
}

func (w *Injector) otherVoters(n *cluster.Node) []*cluster.Node {
	return slices.DeleteFunc(w.Voters(), func(v *cluster.Node) bool { return v == n })
}

// isRestoreDetectable reports whether each other voter has stored a controller registration that the copy lacks, which
// proves that the node was restored.
func (w *Injector) isRestoreDetectable(r *restore) bool {
	return r.registeredAt > 0 && !slices.ContainsFunc(w.otherVoters(r.node), func(v *cluster.Node) bool {
		return !w.Quorum.Stores(v.Self(), r.registeredAt)
	})
}

// quorumSurvives reports whether the quorum keeps its committed metadata after the restore. That is the case if the
// restore is detectable. It is also the case if no election is in progress and each other voter has everything that
// this voter has confirmed.
func (w *Injector) quorumSurvives(r *restore) bool {
	return w.isRestoreDetectable(r) || !slices.ContainsFunc(w.otherVoters(r.node), func(v *cluster.Node) bool {
		if v.P == nil || !v.P.Booted || !w.Quorum.Replaces(v.Self(), r.node.Self()) {
			return true
		}
		q := v.Quorum()
		return !q.Led || q.Epoch != w.Quorum.Epoch() || q.Epoch < w.Quorum.StoredEpoch(r.node.Self())
	})
}

// recordRollback tells the oracles that a stopped node returns to an earlier state.
func (w *Injector) recordRollback(r *restore) {
	n := r.node
	var ids []stream.ID
	for _, p := range w.affectedPartitions(r) {
		ids = append(ids, p.ID)
		if slices.Contains(p.Isr, n.Self()) && len(p.Isr) == 1 || slices.Contains(p.Elr, n.Self()) {
			w.Reach(mark.LastReplicaRestored)
		}
		if p.Moving() {
			w.Reach(mark.RestoredWhileMoving)
		}
	}
	for _, id := range w.Replicas.On(n.Self()) {
		if last, ok := r.lastBatches[id]; ok && slices.Contains(ids, id) && !w.Replicas.Holds(n.Self(), id, last) {
			w.Reach(mark.TruncatedTailRestored)
		}
		t, ok := w.Newest.TopicByID(id.Topic)
		if !ok || !slices.Contains(t.Partitions[id.Partition].Replicas, n.Self()) {
			n.Logs.DirLost([]stream.ID{id}) // it was deleted or reassigned, and the node still has it
		}
	}
	w.RecordFault(r.kind, n.Name)
	r.done, n.StaleCopies = true, nil
	if r.folder != "" || r.kind == scenario.StorageFault {
		n.StaleCopies = ids
	}
	if w.includesVoter(r) && r.order == othersKeepRunning {
		r.failoverOffset = r.registeredAt
	}
	if r.folder == "" {
		n.RestoredAt, n.Back = w.Newest, nil // the copy may lack the directories that a fault has placed
	}
	n.Outdated = append(n.Outdated, w.movingInto(r)...)
	if w.Restored(n, ids); r.includesMetadata() {
		w.Quorum.Restored(n.Self(), w.isRestoreDetectable(r))
	}
}

// replaceFiles puts the copy in place. The node is down, and all its files are synced.
func (w *Injector) replaceFiles(r *restore) {
	n := r.node
	w.recordRollback(r)
	w.Note(n.Name, "operator: the files are replaced"+r.scope())
	if err := n.Disk.Restore(r.path(), r.backup); err != nil {
		w.Fail(cluster.Crash, "tidied", err.Error())
	}
	for _, file := range r.corrupt {
		n.Disk.Rotten[file] = true
	}
	if r.dir != wholeDisk {
		w.removeDuplicates(r)
	}
	noteSeparatedMarkers(n)
	if r.kind == scenario.WipedInService && w.firstBoot != nil {
		w.firstBoot.onDiskWiped(n)
	}
}

// movingInto returns the replicas that are being moved into the restored log directory. The metadata names the
// destination before the move ends, so the controller may treat them as restored, although they have lost nothing.
func (w *Injector) movingInto(r *restore) (ids []stream.ID) {
	if r.dir == wholeDisk || r.folder != "" {
		return nil
	}
	names, _ := r.node.Disk.Names(r.path())
	for t := range w.Newest.Topics() {
		for i := range t.Partitions {
			if slices.ContainsFunc(names, func(name string) bool {
				return strings.HasPrefix(name, fmt.Sprintf("%s-%d.", t.Name, i)) && strings.HasSuffix(name, "-future")
			}) {
				ids = append(ids, stream.ID{Topic: t.ID, Partition: int32(i)})
			}
		}
	}
	return ids
}

// removeDuplicates deletes the restored copy of each partition that has moved to the other log directory since the
// backup. A node that finds a partition in both directories instructs the operator to do that.
func (w *Injector) removeDuplicates(r *restore) {
	disk := r.node.Disk
	names, _ := disk.Names(r.path())
	for _, name := range names {
		if _, err := disk.Peek(disk.Root(1-r.dir) + name + "/partition.metadata"); err == nil {
			w.Note(r.node.Name, "operator: the outdated copy of "+name+" is removed")
			asAnotherProcess(r.node, func() error { // a power loss must not bring a part of it back
				return errors.Join(disk.Unlink(disk.Root(r.dir)+name), disk.Mount().SyncDir(r.path()))
			})
		}
	}
}

// orderStarts makes all nodes lose power if the restored node is to start first or last. The other
// controllers wait only for a restored controller.
func (w *Injector) orderStarts(r *restore) {
	if r.order != startsFirst && r.order != startsLast {
		return
	}
	for _, n := range w.Nodes {
		if n != r.node {
			cutPower(n)
		}
		waits := n != r.node && (w.Opt.Nodes[n.ID].Broker || w.includesVoter(r))
		if r.order == startsFirst && waits || r.order == startsLast && n == r.node {
			n.DownUntil = w.Now + r.headStart
		}
	}
	// The restored node is still reading its log during the election.
	if w.includesVoter(r) && r.order == startsLast && r.headStart < Second {
		r.node.DownUntil, r.node.SlowUntil, r.node.SlowBy = 0, w.Now+w.Opt.Downtime+pollEvery, 2000
	}
}

// interruptCatchUp crashes the quorum leader when a restored voter has copied only a part of the
// metadata, which includes its own last registration.
func (w *Injector) interruptCatchUp(n *cluster.Node) {
	r := w.restoring
	if r == nil || r.node != n || r.failoverOffset == 0 || w.Quorum.EndOf(n.Self()) <= r.failoverOffset {
		return
	}
	r.failoverOffset = 0
	w.later(0, func() {
		if leader := w.QuorumLeader(); leader != nil {
			leader.DownUntil = w.Now + Second + r.headStart
			leader.Strike(scenario.ProcessCrash)
		}
	})
}

// caughtUp reports whether the node has regained the data that it lost. If so, it ends the restore, so that the next
// one can begin.
func (w *Injector) caughtUp(r *restore) bool {
	n := r.node
	if _, abstains := n.Disk.DurableData(n.Disk.Root(0) + evidence.ConflictFile); abstains {
		return false
	}
	if n.P == nil || !n.P.Booted || n.Forked || w.Quorum.EndOf(n.Self()) <= w.Newest.Offset() || len(n.Outdated) > 0 ||
		!w.Quorum.Stores(n.Self(), w.Newest.Offset()) || !cluster.RegisteredSinceWipe(n) {
		return false
	}
	w.restoring, w.Quorum.Forked = nil, 0
	return true
}
