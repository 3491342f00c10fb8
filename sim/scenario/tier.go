package scenario

import (
	"fmt"

	"odradek/core/base/limit"
	"odradek/core/base/prng"
	"odradek/core/config"
)

// Tier is the profile of tiered storage, backup and restore.
const Tier = "tier"

// ForTier is the PRNG stream for the options of the object store. ForTier+1 is for its faults, and ForTier+2 for the
// clients.
const ForTier Purpose = 0x7a00

// TierURL is the tier.url of all simulated clusters, and TierPrefix the prefix of their keys.
const (
	TierURL    = "s3://simulated/" + TierPrefix + "?region=simulated"
	TierPrefix = "cluster/"
)

// TierOptions describes the object store of a run, and the topics and clients that use it. Most runs have none.
type TierOptions struct {
	Enabled, Backup, Encrypted bool
	TimeoutMs, RetainsPointsMs int

	FailOneIn    int  // one in this many requests fails at random; 0 for none
	Spell        Time // mean time between periods in which the store is down, slow or denies access; 0 for none
	LosesObjects bool
	Cloned       bool // another cluster overwrites the owner object
	Outage       bool // the store is down for a while after all other faults have stopped

	Partitions              int32
	Replicas, MinInsync     int
	SegmentBytes            int
	LocalBytes, LocalMs     int
	RetentionBytes          int
	RetentionMs             int
	Relaxed, Unclean        bool
	Batches, Transactional  int
	Deletes, Moves, Scratch bool // DeleteRecords; reassignments; a topic is deleted, or stops and resumes tiering

	RestoresHere      bool // a topic is restored under another name during the faults
	RestoresElsewhere bool // restore points are restored into a new cluster at the end

	LagMs, LagBytes int    // remote.copy.lag.ms and remote.copy.lag.bytes; 0: not set
	Excluded        string // the topic that is not backed up, if any

	DamagesObjects bool // objects of every kind are removed, truncated or corrupted
	ClockJumps     bool // wall clocks are wrong by days
	RunsClone      bool // a second cluster starts from copies of the disks, on the same store
	ProbesStatus   bool // a client asks the brokers for their status during the faults
	PausesUploads  bool // the operator sets and removes remote.log.copy.disable
	Rollback       Rollback
}

// Rollback selects the disks that are reverted to an earlier snapshot at the end of a run.
type Rollback uint8

// These are the kinds of rollback.
const (
	NoRollback Rollback = iota
	AllDisks
	ControllerMajority // the other nodes keep their disks, and discard their metadata
)

// Lossy reports whether the topics may lose committed records that are not in the store yet.
func (t *TierOptions) Lossy() bool { return t.Relaxed || t.Unclean }

func generateTier(seed uint64, p Profile) Options {
	rng := Source(seed, ForTier)
	o := smallCluster(&rng, seed, p, Pick(&rng, 1, 2, 2, 3, 3))
	brokers := o.BrokerCount()
	o.addMinimalClient(&rng, p)
	o.Tier = generateTierOptions(&rng, brokers)
	o.generateTierSettings(&rng)
	period := (o.Safety - o.Settles) * p.rare()
	for _, k := range append([]FaultKind{HalfOpen, ConnStall, WipeNode}, backgroundKinds...) {
		oneIn := 6
		if o.Tier.Lossy() && (k == PowerLoss || k == IsolateNode || k == Darkness) {
			oneIn = 2
		}
		if mean := period / Pick[Time](&rng, 1, 2, 3); rng.IntN(oneIn) == 0 && k.strikes(&o) {
			o.Faults[k] = mean
		}
	}
	if o.Operated = rng.IntN(6) == 0; o.Operated {
		if k := Pick(&rng, FilledDisk, LimitedBandwidth); k.appliesTo(&o) {
			o.Faults[k] = period / 3
		}
	}
	generateTierVariant(&o, period)
	generateTierEvents(&o)
	return o
}

// addMinimalClient adds the one topic and client that the general oracles need, and sets the length of the fault phase.
func (o *Options) addMinimalClient(rng *prng.Source, p Profile) {
	t := drawTopic(rng, 0)
	t.Partitions, t.Inherits, t.Replicas, t.FlushMessages, t.FlushMs = 1, false, o.BrokerCount(), 1, 0
	c := drawClient(rng, 0, p)
	c.Churn, c.Batches, c.Acks = 0, 2, -1
	o.Topics, o.Clients = []TopicOptions{t}, []ClientOptions{c}
	o.Safety = o.Settles + p.safety(rng)
	drawMachines(o)
}

// forTierEvents is the PRNG stream of generateTierEvents.
const forTierEvents Purpose = 0x7c41

// generateTierEvents adds faults that make the metadata, the object store and the clocks inconsistent with each other:
// damaged objects, clock jumps, clones and rollbacks.
func generateTierEvents(o *Options) {
	rng, t := Source(o.Seed, forTierEvents), &o.Tier
	t.DamagesObjects, t.ClockJumps, t.RunsClone = rng.IntN(5) == 0, rng.IntN(6) == 0, rng.IntN(8) == 0
	if t.ClockJumps {
		// As in Kafka, these limits follow the wall clock. The ordinary client expects neither deleted nor rejected
		// records, and the oracles know only the producer expiry that a run sets.
		o.set("log.retention.ms", "-1")
		o.set("log.message.timestamp.after.max.ms", "31536000000")
		o.set("producer.id.expiration.ms", "86400000")
	}
	if rng.IntN(4) == 0 {
		t.Rollback = Pick(&rng, AllDisks, ControllerMajority)
	}
	if rng.IntN(4) == 0 {
		o.set("tier.scrub.interval.ms", Pick(&rng, "700", "3000"))
		o.set("tier.scrub.bytes.per.second", Pick(&rng, "0", "5000", "4194304"))
	}
	t.ProbesStatus = rng.IntN(2) == 0
	t.PausesUploads = rng.IntN(4) == 0 && !t.Backup // the oracles of restore points expect a fixed set of topics
}

// forTierVariant is the PRNG stream of generateTierVariant.
const forTierVariant Purpose = 0x7c40

// generateTierVariant gives some runs an upload lag, a topic without backup, or restores of disk snapshots.
func generateTierVariant(o *Options, period Time) {
	rng, t := Source(o.Seed, forTierVariant), &o.Tier
	switch variant := rng.IntN(5); {
	case variant == 0 && t.Backup:
		t.Excluded = Pick(&rng, "plain", "table", "scratch")
		o.set("backup.exclude.topics", "event|"+t.Excluded) // a pattern must match the whole name
	case variant == 0: // a backup ignores the lag
		t.LocalMs, t.LocalBytes = Pick(&rng, 600, 1000), Pick(&rng, 600, -2)
		t.LagMs, t.LagBytes = Pick(&rng, -1, 400), Pick(&rng, -1, 400)
	case variant == 1 && t.Replicas > 1 && !t.Lossy():
		o.Operated, o.Faults[RestoredSnapshot] = true, period/3
	}
}

// addSmallQuorum adds brokers. The voters are one of them, all of them, or a separate controller.
func (o *Options) addSmallQuorum(rng *prng.Source, brokers int) {
	voters := Pick(rng, 0, 0, 1, brokers)
	for i := range brokers {
		o.Nodes = append(o.Nodes, NodeOptions{Voter: i < voters || brokers == 1, Broker: true})
	}
	if o.VoterCount() == 0 {
		o.Nodes = append(o.Nodes, NodeOptions{Voter: true})
	}
}

// smallCluster returns the options of a cluster without topics, clients or faults.
func smallCluster(rng *prng.Source, seed uint64, p Profile, brokers int) Options {
	o := Options{Seed: seed, Profile: p, Dirs: 1, SyncAll: Pick(rng, 16, 1), Seal: drawSeal(seed), Fill: drawFill(seed),
		Journal: drawJournal(seed), Eligible: true, Index: Indexing{Bytes: 1000, Interval: Pick[int32](rng, 300, 1)}}
	o.addSmallQuorum(rng, brokers)
	generateTimeouts(rng, &o)
	drawDelays(rng, &o)
	o.Downtime, o.Settles = Pick(rng, 20*Millisecond, 200*Millisecond, Second), 1500*Millisecond
	return o
}

func generateTierOptions(rng *prng.Source, brokers int) TierOptions {
	oneIn := func(n int) bool { return rng.IntN(n) == 0 }
	t := TierOptions{Enabled: true, Backup: oneIn(2), Encrypted: oneIn(4), TimeoutMs: Pick(rng, 200, 500),
		RetainsPointsMs: Pick(rng, 500, 1500, 3000), FailOneIn: Pick(rng, 0, 8, 30, 100),
		Spell: Pick(rng, 0, 0, Second, 3*Second), LosesObjects: oneIn(8), Cloned: oneIn(12), Outage: oneIn(4),
		Partitions: Pick[int32](rng, 1, 1, 2), Replicas: Between(rng, min(2, brokers), brokers),
		SegmentBytes: Pick(rng, 300, 300, 1000), LocalBytes: Pick(rng, 1, 1, 600, -2), LocalMs: Pick(rng, -2, -2, 200),
		RetentionBytes: Pick(rng, -1, -1, 1500, 4000), RetentionMs: Pick(rng, -1, -1, -1, 2500),
		Batches: Between(rng, 10, 30), Transactional: Pick(rng, 0, 1, 1, 2), Deletes: oneIn(3), Scratch: oneIn(4)}
	if t.Moves = brokers > 1 && oneIn(2); t.Moves {
		t.Replicas = Between(rng, 1, brokers-1)
	}
	if t.LocalBytes == -2 {
		t.LocalMs = 200
	}
	t.MinInsync = Between(rng, 1, min(t.Replicas, 2))
	t.Relaxed, t.Unclean = oneIn(8), t.Replicas > 1 && oneIn(5)
	if t.Unclean {
		t.MinInsync = 1
	}
	if t.Backup {
		t.Transactional = max(t.Transactional, 1)
		t.RestoresHere, t.RestoresElsewhere = oneIn(3), oneIn(2)
	}
	return t
}

func (o *Options) generateTierSettings(rng *prng.Source) {
	t := &o.Tier
	o.set("tier.url", TierURL)
	o.set("remote.log.storage.system.enable", "true")
	o.set("tier.segment.bytes", Pick(rng, "700", "2000"))
	o.set("tier.segment.ms", Pick(rng, "700", "3000", "21600000"))
	o.set("tier.cache.bytes", Pick(rng, "0", "2000", "1073741824", "1073741824"))
	o.set("tier.request.timeout.ms", fmt.Sprint(t.TimeoutMs))
	o.set("remote.fetch.max.wait.ms", Pick(rng, "100", "300"))
	o.set("remote.log.reader.threads", Pick(rng, "1", "2", "10"))
	o.set("remote.log.manager.task.interval.ms", Pick(rng, "200", "500"))
	o.set("remote.log.manager.task.retry.backoff.ms", Pick(rng, "20", "100"))
	o.set("remote.log.manager.task.retry.backoff.max.ms", "400")
	o.set("follower.fetch.last.tiered.offset.enable", Pick(rng, "true", "true", "false"))
	if rng.IntN(8) == 0 {
		o.set("remote.log.manager.copy.max.bytes.per.second", "20000")
		o.set("remote.log.manager.fetch.max.bytes.per.second", "50000")
	}
	if t.Backup {
		o.set("backup.enable", "true")
		o.set("backup.interval.ms", Pick(rng, "200", "400", "800"))
		o.set("backup.retention.ms", fmt.Sprint(t.RetainsPointsMs))
	}
	o.generateSmallInternalTopics(rng)
	if o.Limits = Pick[limit.Scale](rng, 0, 0, 7, 9, 14); o.Limits > 0 {
		o.set(config.LimitScale, fmt.Sprint(o.Limits))
	}
}

// RestoreTarget returns the options of the empty cluster into which a run restores its points. Its size is
// independent of the source's.
func (o *Options) RestoreTarget() Options {
	seed := o.Seed ^ 0x5eed<<40
	rng := Source(seed, ForTier)
	target := smallCluster(&rng, seed, o.Profile, Pick(&rng, 1, 1, 2, 3))
	target.Calm()
	target.Downtime, target.Settles, target.Tier = 50*Millisecond, 0, o.Tier
	target.Tier.Backup, target.Tier.Spell = false, 0
	target.generateTierSettings(&rng)
	return target
}

// Copy returns the options of the nth cluster that starts from copies of this one's disks. It has the same nodes and
// settings, but other random numbers, and neither clients nor faults.
func (o *Options) Copy(n uint64) Options {
	c := *o
	c.Seed, c.Topics, c.Clients, c.Settles = o.Seed^(0xc0b0+n)<<40, nil, nil, 0
	clear(c.Faults[:])
	c.Race, c.Aims, c.Disks.Aims, c.Disks.Harsh = "", nil, false, false
	c.Hardships.Scribes, c.Hardships.LateAnswers = false, 0
	c.Calm()
	return c
}

func (t TierOptions) lines() []string {
	if !t.Enabled {
		return nil
	}
	return []string{fmt.Sprintf("object store %+v", t)}
}
