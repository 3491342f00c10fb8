// Package tiered simulates the clients and the operator of tiered storage, backup and restore. Package tiercheck has
// the oracles. Start reading at New.
package tiered

import (
	"fmt"

	"odradek/core/base/prng"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/object/memstore"
	"odradek/disk/vfs/memory"
	"odradek/sim/cluster"
	"odradek/sim/objectstore"
	"odradek/sim/oracle/tiercheck"
	"odradek/sim/scenario"
	"odradek/sim/workload"
)

// These are the workload's topics. Only runs with backup have the last two.
const (
	eventsTopic  = "events"  // tiered
	scratchTopic = "scratch" // tiered; the operator deletes it, or disables its tiering
	plainTopic   = "plain"
	tableTopic   = "table" // compacted
)

// New returns the workload.
func New(w *workload.Driver) workload.Workload { return &run{w: w, opt: &w.Opt.Tier} }

type run struct {
	workload.Defaults
	w   *workload.Driver
	opt *scenario.TierOptions
	rng prng.Source

	store   *objectstore.Store
	check   *tiercheck.Checker
	objects *tiercheck.Objects
	points  *tiercheck.Points
	copies  *tiercheck.LastCopyChecker

	deleted  map[stream.ID]record.Offset // for each partition, the highest offset that DeleteRecords has confirmed
	snapshot []memory.Backup             // a snapshot of each node's disk
	clonedAt cluster.Time
	busy     int    // number of running scripts that the final checks wait for
	step     string // the operator's current step, for the message if the run does not end
	finished bool

	needsAllNodes bool // the remaining steps wait for nodes with permanent faults
}

func (r *run) Prepare() {
	if !r.opt.Enabled {
		return
	}
	w := r.w
	r.deleted = map[stream.ID]record.Offset{}
	r.rng, r.store = scenario.Source(w.Opt.Seed, scenario.ForTier+2), objectstore.New(w.World, memstore.New())
	r.check = tiercheck.New(w.Findings(), w.Tracker, w.Codec,
		[]string{eventsTopic, scratchTopic, plainTopic, tableTopic}, r.opt.Lossy())
	r.objects = tiercheck.NewObjects(r.check, r.store.Objects, scenario.TierPrefix, objectstore.Keys(r.opt))
	r.objects.CorruptLog = func(topic string, partition int32) bool {
		p := w.Ledger.OraclePartition(topic, partition)
		return p != nil && len(p.Damaged) > 0
	}
	r.points = tiercheck.NewPoints(r.objects, int64(r.opt.RetainsPointsMs))
	r.check.Lag, r.points.Excluded = r.lag(), r.opt.Excluded
	r.copies = tiercheck.NewLastCopyChecker(r.objects, disksOf(w.World))
	r.store.OnRead = r.objects.RecordRead
	r.store.OnDelete = func(node record.NodeID, key string) {
		r.objects.CheckDelete(key)
		r.points.CheckDelete(key, trueTime(w.World))
		r.copies.CheckRemoval(node, key)
	}
	r.store.OnWrite = func(node record.NodeID, key string, data []byte) {
		r.points.CheckOverwrite(r.store.Objects, key, data)
		r.copies.CheckOverwrite(node, key, data)
	}
	w.OnStep = func(n *cluster.Node, fx *contract.Effects) {
		before := r.check.Image
		if r.check.Observe(cluster.LastStep(n), nodeCore{n}); r.check.Image != before {
			r.objects.CheckPointers()
			r.points.Published(before, trueTime(w.World))
		}
		r.objects.CheckSkippedOffsets(cluster.LastStep(n), nodeCore{n})
		r.copies.CheckLocalDeletion(cluster.LastStep(n))
		r.copies.CheckDiscard(cluster.LastStep(n), n.Disk)
	}
}

func (r *run) Start() {
	if r.opt.Enabled {
		r.step = "creating the topics"
		r.launch("tier-operator", r.operate)
	}
}

func (r *run) launch(name string, body func(*script)) { launch(r.w, &r.rng, name, body) }

// background starts a script that must end before the final checks.
func (r *run) background(name string, body func(*script)) {
	r.busy++
	r.launch(name, func(s *script) {
		body(s)
		r.busy--
	})
}

func (r *run) Pending() string {
	if !r.opt.Enabled || r.finished || len(r.w.Out) > 0 && r.needsAllNodes && r.busy == 0 {
		return ""
	}
	return fmt.Sprintf("the operator of the object store is still %s (%d clients are running)", r.step, r.busy)
}

func (r *run) Enter(p cluster.Phase) {
	if r.opt.Enabled && p == cluster.PhaseDrain {
		r.store.Faulty, r.store.Condition = false, objectstore.Healthy
	}
}

func (r *run) inFaultPhase() bool { return r.w.Phase == cluster.PhaseSafety }

// nodeCore adapts a node to the interface that the oracle uses.
type nodeCore struct{ n *cluster.Node }

func (c nodeCore) Replica(id stream.ID) (tiercheck.Replica, bool) {
	s, ok := c.n.P.Core.LookAtLog(id)
	return tiercheck.Replica{LogStart: s.LogStart, LocalStart: s.LocalStart, HighWatermark: s.HighWatermark,
		LogEnd: s.LogEnd, Leading: s.Leading, Corrupt: s.Damaged}, ok && !s.Failed
}

func (c nodeCore) Epochs(id stream.ID) []stream.EpochStart { return c.n.P.Core.Epochs(id) }
