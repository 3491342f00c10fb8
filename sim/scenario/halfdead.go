package scenario

import (
	"fmt"
	"slices"

	"odradek/core/base/prng"
	"odradek/sim/simnet"
)

// HalfDead is the profile in which a node stays alive while its disk, listener or CPU is impaired.
const HalfDead = "half-dead"

const (
	forHalfDead Purpose = 0x9400
	forReach    Purpose = 0x9401
)

// Impairment is a fault that lasts until the drill ends it.
type Impairment string

// These are the impairments.
const (
	HungSyncs       Impairment = "hung syncs"
	HungWrites      Impairment = "hung writes"
	SlowSyncs       Impairment = "slow syncs"
	CutListener     Impairment = "cut listener"
	DelayedListener Impairment = "delayed listener"
	Overload        Impairment = "overload"
	Maintenance     Impairment = "maintenance"
)

// OfListener reports whether the impairment affects the connections that other brokers open to the node.
func (i Impairment) OfListener() bool { return i == CutListener || i == DelayedListener }

// IsSlow reports whether the impairment only delays operations.
func (i Impairment) IsSlow() bool { return i == SlowSyncs || i == DelayedListener || i == Overload }

// Sequel is what follows once the cluster has handled the impairment of one node.
type Sequel string

// These are the sequels.
const (
	Restart       Sequel = "restart"
	Readmission   Sequel = "readmission"
	Relapse       Sequel = "relapse"
	Flapping      Sequel = "flapping"
	SecondFailure Sequel = "second failure"
)

// Reach tells which nodes an impairment affects, unless it is shared.
type Reach string

// These are the reaches.
const (
	OneNode Reach = "one node"
	Rack    Reach = "rack"   // both brokers of one of three racks
	Leader  Reach = "leader" // whichever broker leads a certain partition, like the load of a replaying consumer
)

// AllDirs stands for every log directory of a node.
const AllDirs = -1

// HalfDeadOptions describes the impairment of a run.
type HalfDeadOptions struct {
	Kind    Impairment // "" if the run has none
	Dir     int        // the affected log directory, or AllDirs
	Delay   Time       // of a sync or a round trip, or the longest wait for a CPU
	Shared  bool       // it affects all nodes
	Sequel  Sequel
	Reach   Reach
	AcksOne bool // a producer with acks=1 must lose no record in a handover
}

// generateHalfDead generates a cluster with the default timeouts, for which the targets hold. Its only clients and
// faults are those of the drill.
func generateHalfDead(seed uint64, p Profile) Options {
	rng := Source(seed, forHalfDead)
	o := Options{Seed: seed, Profile: p, Dirs: Pick(&rng, 1, 2), SyncAll: 16, Seal: drawSeal(seed),
		Fill: drawFill(seed), Journal: drawJournal(seed), Index: Indexing{Bytes: 1000, Interval: 300},
		Eligible: rng.IntN(4) > 0, Safety: p.safety(&rng), Downtime: 100 * Millisecond, Stays: true,
		Network: simnet.Weather{Least: int64(50 * Microsecond), Usual: int64(Millisecond)},
		Disk:    Delays{Least: 10 * Microsecond, Usual: Pick(&rng, 100*Microsecond, Millisecond)},
		Core:    Delays{Usual: 50 * Microsecond}}
	controllers := Pick(&rng, 0, 0, 0, 1, 3)
	for i := range Pick(&rng, 3, 3, 3, 3, 3, 4, 4, 5) {
		o.Nodes = append(o.Nodes, NodeOptions{Broker: true, Voter: controllers == 0 && i < 3})
	}
	for range controllers {
		o.Nodes = append(o.Nodes, NodeOptions{Voter: true})
	}
	o.Moves.Racks = Pick(&rng, 0, 0, 2, 3)
	o.set("auto.create.topics.enable", "false")
	o.set("log.index.size.max.bytes", fmt.Sprint(o.Index.Bytes))
	o.set("log.index.interval.bytes", fmt.Sprint(o.Index.Interval))
	o.set("leader.imbalance.check.interval.seconds", Pick(&rng, "2", "300"))
	for _, topic := range []string{"offsets.topic", "transaction.state.log"} {
		o.set(topic+".num.partitions", "1")
		o.set(topic+".replication.factor", "3")
	}
	o.HalfDead = drawImpairment(&rng, o.Dirs)
	o.drawReach(seed)
	return o
}

func (o *Options) drawReach(seed uint64) {
	rng, h := Source(seed, forReach), &o.HalfDead
	h.Reach = OneNode
	switch isSlow := h.Kind == SlowSyncs || h.Kind == DelayedListener; {
	case h.Shared || h.Kind == Overload:
		return
	case isSlow && rng.IntN(3) == 0:
		h.Reach, h.Dir = Leader, AllDirs
	case !isSlow && h.Kind != Maintenance && rng.IntN(5) == 0:
		h.Reach, h.Sequel, o.Moves.Racks = Rack, Pick(&rng, Restart, Restart, Readmission), 3
		for o.BrokerCount() < 6 {
			o.Nodes = slices.Insert(o.Nodes, o.BrokerCount(), NodeOptions{Broker: true})
		}
	}
	staysReachable := h.Kind != HungWrites && h.Sequel != SecondFailure
	h.AcksOne = staysReachable && rng.IntN(2) == 0
}

func drawImpairment(rng *prng.Source, dirs int) HalfDeadOptions {
	h := HalfDeadOptions{Dir: Between(rng, AllDirs, dirs-1), Delay: Time(Between(rng, 300, 800)) * Millisecond,
		Kind: Pick(rng, HungSyncs, HungSyncs, HungSyncs, HungWrites, HungWrites, HungWrites, SlowSyncs, SlowSyncs,
			CutListener, CutListener, DelayedListener, Overload, Maintenance),
		Sequel: Pick(rng, Restart, Restart, Restart, Restart, Flapping, SecondFailure, SecondFailure, Readmission)}
	h.Shared = h.Kind != Maintenance && rng.IntN(6) == 0 || h.Kind == Overload && rng.IntN(3) == 0
	if h.Sequel == Readmission && rng.IntN(8) == 0 { // a relapse takes two minutes
		h.Sequel = Relapse
	}
	return h
}

func (h *HalfDeadOptions) lines() []string {
	if h.Kind == "" {
		return nil
	}
	return []string{"impairment " + h.String()}
}

func (h *HalfDeadOptions) String() string {
	return fmt.Sprintf("%s: directory=%d delay=%s shared=%t sequel=%s reach=%s acks-one=%t", h.Kind, h.Dir, h.Delay,
		h.Shared, h.Sequel, h.Reach, h.AcksOne)
}
