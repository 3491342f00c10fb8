package scenario

import (
	"fmt"

	"odradek/core/base/prng"
)

// Mirror is the profile of cluster mirroring. Each of its runs has two clusters.
const Mirror = "mirror"

// ForMirror is the PRNG stream for the options of a run with a mirror. ForMirror+1 is the stream for its clients.
const ForMirror Purpose = 0x3170

// MirrorOptions describes the mirrored topics and the operator's plan. Only the first cluster's MirrorOptions are used.
type MirrorOptions struct {
	Enabled bool

	Switches     int // how often the clusters swap their roles while there are faults
	Partitions   int32
	SegmentBytes int
	Pace         Time // the longest pause of a producer

	Compacted    bool // there is a compacted topic
	TombstonesMs int  // its delete.retention.ms
	Unclean      bool // one topic has unclean leader elections
	Recreates    bool // the topic that may have unclean elections is deleted and recreated
	Deletes      bool // retention and DeleteRecords advance log start offsets
	OneSided     bool // some topics and groups exist in only one cluster
	Throttle     int64
	LinkFaults   bool // the link between the clusters is slow or partitioned at times, and old requests arrive again
}

func generateMirror(seed uint64, p Profile) Options {
	rng := Source(seed, ForMirror)
	o := smallCluster(&rng, seed, p, Pick(&rng, 1, 2, 2, 2, 3))
	o.Settles = 700 * Millisecond
	o.addMinimalClient(&rng, p)
	oneIn := func(n int) bool { return rng.IntN(n) == 0 }
	o.Mirror = generateMirrorOptions(&rng)
	if o.BrokerCount() > 1 && !o.Nodes[0].Voter && oneIn(2) { // The brokers can fail without the controller.
		o.Mirror.Unclean, o.Safety = true, max(o.Safety, 4*Second)
		o.Mirror.Switches *= rng.IntN(2) // An outage takes longer than the time between two switches.
	}
	period := (o.Safety - o.Settles) * p.rare()
	for _, k := range append([]FaultKind{ConnStall}, backgroundKinds...) {
		if mean := period / Pick[Time](&rng, 1, 2, 3); oneIn(8) && k.strikes(&o) {
			o.Faults[k] = mean
		}
	}
	o.generateMirrorSettings(&rng)
	for _, k := range []FaultKind{WriteError, SyncError, ShortWrite, NoSpace, DiskFull, ClockJump, ClockSkew} {
		if mean := period / Pick[Time](&rng, 1, 2, 3); oneIn(8) && k.strikes(&o) {
			o.Faults[k] = mean
		}
	}
	if seed%4 != 0 { // The seeds of both clusters have the same low bits.
		o.enableAuthorizer()
	}
	return o
}

func generateMirrorOptions(rng *prng.Source) MirrorOptions {
	oneIn := func(n int) bool { return rng.IntN(n) == 0 }
	return MirrorOptions{Enabled: true, Switches: Pick(rng, 0, 1, 1, 2, 3), Partitions: Pick[int32](rng, 1, 1, 2),
		SegmentBytes: Pick(rng, 300, 1000), Pace: Pick[Time](rng, 100, 200, 400) * Millisecond,
		Compacted: oneIn(2), TombstonesMs: Pick(rng, 300, 86400000), Recreates: oneIn(10),
		Deletes: oneIn(3), Throttle: Pick[int64](rng, 0, 0, 0, 20000), LinkFaults: oneIn(2)}
}

func (o *Options) generateMirrorSettings(rng *prng.Source) {
	own := Source(o.Seed, ForMirror+2)
	o.Mirror.OneSided = own.IntN(5) == 0
	o.set("mirror.sources.dir", "/sources")
	o.set("mirror.sync.interval.ms", Pick(rng, "200", "500"))
	o.generateSmallInternalTopics(rng)
}

func addMirror(rng *prng.Source, o *Options) {
	o.Mirror = generateMirrorOptions(rng)
	o.generateMirrorSettings(rng)
}

// generateSmallInternalTopics configures small coordinator topics and short job intervals, which suit a run of a few
// seconds.
func (o *Options) generateSmallInternalTopics(rng *prng.Source) {
	replicas := fmt.Sprint(o.BrokerCount())
	o.set("offsets.topic.replication.factor", replicas)
	o.set("transaction.state.log.replication.factor", replicas)
	o.set("offsets.topic.num.partitions", Pick(rng, "1", "2"))
	o.set("transaction.state.log.num.partitions", Pick(rng, "1", "2"))
	o.set("transaction.state.log.min.isr", "1")
	o.set("log.cleaner.backoff.ms", Pick(rng, "100", "300"))
	o.set("log.cleaner.dedupe.buffer.size", "65536")
	o.set("log.retention.check.interval.ms", "500")
	o.Deletes = true // keeps generateExtras from setting a second retention interval
}

// SecondCluster returns the options of the other cluster of a run with a mirror. It has its own size, settings and
// faults.
func (o *Options) SecondCluster() Options {
	return Draw(o.Seed^0x3170<<44, Profile{Name: Mirror, Rate: o.Profile.Rate})
}

func (o *Options) mirrorLines() []string {
	if !o.Mirror.Enabled {
		return nil
	}
	return []string{fmt.Sprintf("mirror %+v", o.Mirror)}
}
