package scenario

import (
	"fmt"

	"odradek/core/base/prng"
)

// Iceberg is the profile in which brokers copy a topic into an Iceberg table.
const Iceberg = "iceberg"

// ForIceberg is the PRNG stream for the options of the table. ForIceberg+1 is the stream for its workload.
const ForIceberg Purpose = 0x9600

// IcebergOptions describes the Iceberg table of a run, its topic, and what disturbs them.
type IcebergOptions struct {
	Enabled bool

	Partitions             int32
	MinInsync              int
	Policy                 string // cleanup.policy
	Tiered                 bool
	Relaxed, Unclean       bool
	Batches, Transactional int

	Interval            Time // between commits
	SnapshotRetentionMs int64
	RetentionMs         int64 // of the table
	MergeCount          int
	TurnBytes           int64
	QuietMs             int64 // between bursts of merges
	Partitioning        string
	Skewed              bool // some timestamps are hours in the past, or in the future

	FailOneIn   int  // one in this many store requests fails; 0 for none
	CommitOneIn int  // likewise, for the requests that commit
	Rival       bool // another writer runs throughout the fault phase
	Engine      bool // another engine changes rows, files, the schema, the spec and the properties
	RollsBack   bool // it also rolls the table back
	Renames     bool // it also renames the table

	Grows, Trims, Recreates, Cloned bool // CreatePartitions; DeleteRecords; a new topic ID; a clone of the cluster
}

// Lossy reports whether the topic may lose committed records.
func (t *IcebergOptions) Lossy() bool { return t.Relaxed || t.Unclean }

func icebergProfile(fetchWaitMs []int32) profileSpec {
	return profileSpec{name: Iceberg, summary: "test Iceberg tables with competing writers and other engines",
		generate: generateIceberg, clients: 1, faultPhase: []Time{3 * Second, 4 * Second}, batches: fewBatches,
		fetchWaitMs: fetchWaitMs, fetchMinBytes: []int32{1}, replicated: true}
}

func generateIceberg(seed uint64, p Profile) Options {
	rng := Source(seed, ForIceberg)
	o := smallCluster(&rng, seed, p, Pick(&rng, 1, 2, 2, 3))
	o.addMinimalClient(&rng, p)
	o.Iceberg = generateIcebergOptions(&rng, o.BrokerCount())
	o.set("iceberg.url", "s3://lake?region=simulated")
	if o.Iceberg.Tiered {
		o.Tier.TimeoutMs = 500
		o.generateTierSettings(&rng)
	} else {
		o.generateSmallInternalTopics(&rng)
	}
	period := (o.Safety - o.Settles) * p.rare()
	for _, k := range append([]FaultKind{HalfOpen, ConnStall, WipeNode}, backgroundKinds...) {
		loses := o.Iceberg.Unclean && k == IsolateNode
		if mean := period / Pick[Time](&rng, 1, 2); (rng.IntN(7) == 0 || loses) && k.strikes(&o) {
			o.Faults[k] = mean
		}
	}
	return o
}

func generateIcebergOptions(rng *prng.Source, brokers int) IcebergOptions {
	oneIn := func(n int) bool { return rng.IntN(n) == 0 }
	t := IcebergOptions{Enabled: true, Partitions: Pick[int32](rng, 1, 1, 2), MinInsync: min(Pick(rng, 1, 2), brokers),
		Policy: Pick(rng, "delete", "delete", "compact", "compact,delete"), Batches: Between(rng, 15, 35),
		Relaxed: oneIn(6), Unclean: brokers > 1 && oneIn(8), Transactional: Pick(rng, 0, 1, 1, 2),
		Interval: Pick(rng, 300*Millisecond, 600*Millisecond), SnapshotRetentionMs: Pick[int64](rng, 1000, 1000, 3000),
		RetentionMs: Pick[int64](rng, -1, -1, -1, 2000), MergeCount: Pick(rng, 2, 3, 4),
		TurnBytes: Pick[int64](rng, 0, 0, 400), FailOneIn: Pick(rng, 0, 60, 200), CommitOneIn: Pick(rng, 0, 3, 6),
		Rival: oneIn(3), Engine: oneIn(2), Grows: oneIn(4), Trims: oneIn(8), Recreates: oneIn(10), Cloned: oneIn(5)}
	t.RollsBack = t.Engine && oneIn(2)
	t.Renames = t.Engine && !t.Recreates && oneIn(2) // a new topic would get a new table
	t.QuietMs, t.Partitioning, t.Skewed = Pick[int64](rng, -1, 300), Pick(rng, "", "", "hour", "none"), oneIn(2)
	t.Tiered = t.Policy == "delete" && !t.Lossy() && oneIn(3)
	if t.Lossy() { // a lost marker would leave its transaction open forever
		t.MinInsync, t.Transactional = 1, 0
	}
	return t
}

func (t IcebergOptions) lines() []string {
	if !t.Enabled {
		return nil
	}
	return []string{fmt.Sprintf("Iceberg table %+v", t)}
}
