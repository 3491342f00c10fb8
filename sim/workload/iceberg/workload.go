// Package iceberg runs the production writer of Iceberg tables against a simulated cluster and a faulty store, beside
// producers, an operator, another engine and a clone. Package tablecheck has the oracles. Start reading at New.
package iceberg

import (
	"odradek/core/base/prng"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/disk/object/memstore"
	"odradek/internal/services/iceberg/table"
	"odradek/internal/services/iceberg/writer"
	"odradek/sim/clock"
	"odradek/sim/cluster"
	"odradek/sim/objectstore"
	"odradek/sim/oracle"
	"odradek/sim/oracle/tablecheck"
	"odradek/sim/scenario"
	"odradek/sim/workload"
)

const (
	topicName = "orders" // also the name of the table
	namespace = "odradek"
	bucket    = "lake"
)

// New returns the workload.
func New(w *workload.Driver) workload.Workload { return &run{w: w, opt: &w.Opt.Iceberg} }

type run struct {
	workload.Defaults
	w       *workload.Driver
	opt     *scenario.IcebergOptions
	rng     prng.Source
	objects *memstore.Store
	check   *tablecheck.Checker

	topic       *image.Topic // its newest state, also after its deletion; nil before its creation
	metadata    record.Offset
	quorumEpoch record.Epoch                               // of the newest active controller
	holds       map[*contract.TableHold]tablecheck.Version // the version at which each read began

	name       table.Name       // of the table in its catalog
	uploadedAt map[string]int64 // the table's last sequence number when a writer stored each file

	report writer.Status // of the last cycle
	busy   int           // the scripts and late requests that the final checks wait for
	step   string        // of the operator; empty once it has finished
}

func (r *run) Prepare() {
	if !r.opt.Enabled {
		return
	}
	w, durability := r.w, oracle.Lossless
	if r.opt.Lossy() {
		durability = oracle.Lossy
	}
	if w.Tracker.Follow(durability, topicName); r.opt.Tiered {
		objectstore.New(w.World, memstore.New())
	}
	r.rng, r.objects = scenario.Source(w.Opt.Seed, scenario.ForIceberg+1), memstore.New()
	r.name, r.uploadedAt = storedName, map[string]int64{}
	r.holds = map[*contract.TableHold]tablecheck.Version{}
	r.check = tablecheck.New(tablecheck.Config{Run: w.Findings(), Tracker: w.Tracker, Now: r.now, Topic: topicName,
		Files: table.Files{Store: r.objects, Bucket: bucket}, Compacted: r.compacted(), Tiered: r.opt.Tiered,
		RetentionMs: r.opt.RetentionMs})
	w.OnStep = r.observe
}

func (r *run) observe(n *cluster.Node, fx *contract.Effects) {
	step := cluster.LastStep(n)
	if img := fx.Publish; img != nil && img.Offset() > r.metadata {
		r.metadata, r.quorumEpoch = img.Offset(), max(r.quorumEpoch, step.Core.Quorum().Epoch)
		if t, ok := img.Topic(topicName); ok {
			r.topic = t
		}
	}
	if step.Event.Kind == contract.EvTableHold {
		r.check.HoldDelivered(step, r.holds[step.Event.TableHold])
	}
	r.check.Observe(step)
}

func (r *run) Start() {
	if r.opt.Enabled {
		r.step = "creating the topic"
		r.w.LaunchScript(&r.rng, "table-operator", r.operate)
	}
}

// background starts a script that must end before the final checks.
func (r *run) background(name string, enabled bool, body func(*workload.Script)) {
	if !enabled {
		return
	}
	r.busy++
	r.w.LaunchScript(&r.rng, name, func(s *workload.Script) {
		body(s)
		r.busy--
	})
}

func (r *run) Pending() string {
	if r.step == "" {
		return ""
	}
	return "the operator of the Iceberg table is still " + r.step
}

func (r *run) now() int64 { return int64(scenario.WallBase) + int64(r.w.Now/clock.Millisecond) }

func (r *run) inFaultPhase() bool { return r.w.Phase == cluster.PhaseSafety }

func (r *run) compacted() bool { return r.opt.Policy != "delete" }

// pause sleeps for so long that about n pauses fill the fault phase.
func (r *run) pause(s *workload.Script, n int) { s.SleepUpTo(2 * r.w.Opt.Safety / clock.Time(n)) }
