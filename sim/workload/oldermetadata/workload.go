// Package oldermetadata starts the stopped cluster once more, after an operator has restored an earlier copy of one
// node's metadata. The partitions keep their present logs. The cluster may not notice the restore, and must still keep
// all records and store new ones. Start reading at restart.
package oldermetadata

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/core/base/prng"
	"odradek/core/contract"
	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/stream"
	"odradek/disk/segment"
	"odradek/disk/vfs"
	"odradek/disk/vfs/memory"
	"odradek/sim/clock"
	"odradek/sim/cluster"
	"odradek/sim/inject"
	"odradek/sim/mark"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
	"odradek/sim/workload"
)

// restartTimeout limits the virtual time from the restart until every partition has stored a new record.
const restartTimeout = 60 * clock.Second

type run struct {
	workload.Defaults
	w   *workload.Driver
	rng prng.Source

	node   *cluster.Node // the node whose metadata is restored, or nil if the run has no restore
	copyAt clock.Time
	older  *metadataCopy // nil until the copy is taken
	final  *image.Image  // the metadata when the cluster began to stop
}

// metadataCopy is a disk snapshot of the metadata of a running node.
type metadataCopy struct {
	log          memory.Backup
	history      []byte // the contents of evidence.HistoryFile
	incarnations int    // how many processes the node had started
}

// New returns the workload.
func New(w *workload.Driver) workload.Workload { return &run{w: w} }

// Start takes the copy from a hook instead of an event, so that the run is the same as one without this workload.
func (r *run) Start() {
	w := r.w
	if !w.Opt.EndsWithOlderMetadata() {
		return
	}
	r.rng = scenario.Source(w.Opt.Seed, scenario.ForOlderMetadata+1)
	r.node = scenario.Pick(&r.rng, scenario.Pick(&r.rng, w.Voters(), w.Nodes)...)
	r.copyAt = scenario.Pick(&r.rng, 0, clock.Time(r.rng.N(uint64(w.Opt.Safety))))
	others := w.OnStep
	w.OnStep = func(n *cluster.Node, fx *contract.Effects) {
		if others != nil {
			others(n, fx)
		}
		if r.older == nil && n == r.node && w.Now >= r.copyAt {
			r.takeCopy()
		}
	}
}

// takeCopy copies the node's metadata, if that has the clients' first topic.
func (r *run) takeCopy() {
	n := r.node
	if n.P.View.Image == nil || n.HasCorruptMetadata {
		return
	}
	if _, exists := n.P.View.Image.Topic(r.w.Opt.Topics[0].Name); !exists || !hasDurableMetadata(n) {
		return
	}
	history, _ := n.Disk.DurableData(n.Disk.Root(0) + evidence.HistoryFile)
	r.older = &metadataCopy{n.Disk.Snapshot(n.Disk.Root(0) + contract.SnapshotFolder), slices.Clone(history),
		len(n.Incarnations)}
}

// hasDurableMetadata reports whether a disk snapshot would contain a metadata batch or snapshot. A node publishes
// fetched metadata before it is durable. Restoring an empty copy would lose the metadata instead of making it older.
func hasDurableMetadata(n *cluster.Node) bool {
	dir := n.Disk.Root(0) + contract.SnapshotFolder
	names, _ := n.Disk.DurableNames(dir)
	isSnapshot := func(name string) bool { return strings.HasSuffix(name, ".checkpoint") }
	return slices.ContainsFunc(names, isSnapshot) || len(n.BatchesOf(oracle.LogFiles(dir, names))) > 0
}

func (r *run) Enter(p cluster.Phase) {
	switch {
	case r.older == nil || r.w.Failure != nil:
	case p == cluster.PhaseQuiet:
		r.final = r.w.NewestImage()
	case p == cluster.PhaseDone && r.final != nil && r.isSafe():
		r.restart()
	}
}

func (r *run) isOnlyVoter() bool { return slices.Equal(r.w.Voters(), []*cluster.Node{r.node}) }

// isSafe reports whether the manual guarantees that the restore loses no record. That needs intact logs. One of several
// voters must also be a minority, and the others must have all of its metadata.
func (r *run) isSafe() bool {
	w := r.w
	if w.Opt.Nodes[r.node.ID].Voter && !r.isOnlyVoter() {
		isBehind := func(v *cluster.Node) bool { return w.Quorum.EndOf(v.Self()) < w.Quorum.EndOf(r.node.Self()) }
		if len(w.Voters()) < 3 || slices.ContainsFunc(w.Voters(), isBehind) {
			return false
		}
	}
	corruptions := w.Counts[scenario.BitRot] + w.Counts[scenario.MisdirectedWrite] + w.Counts[scenario.SegmentLost] +
		w.Counts[scenario.StorageFault]
	return corruptions == 0 || !w.Alone() && !slices.ContainsFunc(w.Nodes, (*cluster.Node).HasHarm)
}

// restart runs a second cluster on copies of the disks, until its operator has finished.
func (r *run) restart() {
	c := &restarted{Driver: r.w.NewSecondCluster("older", r.w.Opt.Copy(2), r.w.Now), source: r, image: image.Empty(),
		assigned: map[replicaID]bool{}, withHistory: r.rng.IntN(2) == 0}
	defer c.Close()
	c.Cluster, c.Membership, c.OnStep = r.w.Cluster, c, c.observe
	c.Refusal = &cluster.FinalDamage{Spoiled: []string{contract.SnapshotFolder}, Wiped: make([]bool, r.w.Opt.Dirs)}
	for _, n := range c.Nodes {
		if err := c.installDisk(n); err != nil {
			panic("invariant: cannot copy a disk: " + err.Error())
		}
		c.StartNode(n)
	}
	r.w.Reach(mark.OlderMetadata)
	c.LaunchScript(&r.rng, "older-operator", c.operate)
	for c.step = "the start"; c.step != "" && c.Failure == nil; {
		e, ok := c.Heap.Pop()
		if !ok || e.At > r.w.Now+restartTimeout {
			c.Fail(cluster.Liveness, "drain", fmt.Sprintf("after %s, the operator still waits for %s", restartTimeout,
				c.step))
			break
		}
		c.Now, c.Events = e.At, c.Events+1
		c.Dispatch(&e)
	}
	if f := c.Failure; f != nil {
		r.w.Fail(f.Outcome, f.Oracle, "after a restore of the metadata of "+r.node.Name+": "+f.Found)
	}
}

// installDisk gives a node its present disk. If the only voter is restored, the other nodes discard their metadata, as
// the manual requires.
func (c *restarted) installDisk(n *cluster.Node) error {
	original := c.source.w.Nodes[n.ID]
	if err := n.Disk.Restore("", original.Disk.Snapshot("")); err != nil {
		return err
	}
	n.Disk.Rotten, n.Disk.DamagedEnds, n.Settings = original.Disk.Rotten, original.Disk.DamagedEnds, original.Settings
	n.LostLogEnd = original.LostLogEnd
	switch {
	case original == c.source.node:
		return c.restoreMetadata(n)
	case c.source.isOnlyVoter():
		return inject.DiscardMetadata(n)
	}
	return nil
}

// restoreMetadata replaces the metadata log, and removes the files that describe its present end. A separate
// metadata.log.dir would have its own copies of those files, and of the history.
func (c *restarted) restoreMetadata(n *cluster.Node) error {
	root, older, fs := n.Disk.Root(0), c.source.older, n.Disk.Mount()
	err := n.Disk.Restore(root+contract.SnapshotFolder, older.log)
	stale := []string{contract.CleanMark, contract.RecoveryPointCheckpoint, contract.HighWatermarkCheckpoint}
	for _, name := range stale {
		if removal := fs.Remove(root + name); !errors.Is(removal, vfs.ErrNotExist) {
			err = errors.Join(err, removal)
		}
	}
	if c.withHistory {
		history := contract.Store{Slot: contract.Slot{Name: evidence.HistoryFile}, Bytes: older.history}
		err = errors.Join(err, segment.OpenDir(n.MountMetadataDir(), contract.MetadataDir).WriteSlot(history))
	}
	return errors.Join(err, fs.SyncAll())
}

// Identity implements cluster.Membership for a static quorum.
func (*restarted) Identity(_ *cluster.Node, voters []string) []contract.KeyValue {
	return []contract.KeyValue{{Key: "controller.quorum.voters", Value: strings.Join(voters, ",")}}
}

// Start implements cluster.Membership.
func (c *restarted) Start(n *cluster.Node) contract.QuorumStart {
	return contract.QuorumStart{AcceptsLoss: c.acceptsLoss && n.ID == c.source.node.ID, PausesDeletions: c.discards(n)}
}

// Swaps implements cluster.Membership.
func (*restarted) Swaps(*cluster.Node) bool { return false }

func (c *restarted) discards(n *cluster.Node) bool {
	return c.source.isOnlyVoter() && n.ID != c.source.node.ID
}

// replicaID identifies the replica of a partition on one node.
type replicaID struct {
	node      int32
	partition stream.ID
}
