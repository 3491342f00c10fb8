package scenario

import (
	"fmt"

	"odradek/core/base/prng"
	"odradek/core/config"
	"odradek/core/record"
	"odradek/sim/oracle/sharecheck"
)

// Share is the profile in which share groups process a topic as a work queue.
const Share = "share"

// ForShare is the PRNG stream for the options of share groups. ForShare+1 is the stream for the choices of their
// clients.
const ForShare Purpose = 0x7800

// ShareOptions describes the share groups of a run and their clients. Most runs have no groups.
type ShareOptions struct {
	sharecheck.Rules
	Workers []ShareWorker

	Batches, BatchMax int // number of batches per producer, and maximum records per batch
	Codec             record.CodecID
	Transactions      bool
	SegmentBytes      int
	RetentionBytes    int // -1: unlimited
	MinInsync         int
	StateReplicas     int
	PrunesOften       bool // the state log is pruned while the run lasts
	PoisonOneIn       int  // workers always release one in this many records

	DeletesRecords bool
	Resets         bool // an operator resets and deletes offsets and groups
	LateWrites     bool // state writes arrive again later, as timed-out requests can
	Guest          bool // a user who may read the first group, but no topic, also sends requests
}

// ShareWorker describes one consumer.
type ShareWorker struct {
	Group        int
	Raw          bool // it builds its own requests, and sends late, repeated and foreign acknowledgements
	MaxRecords   int
	Strict       bool
	MaxBytes     int32
	AutoRenew    bool
	Think        Time // the longest pause between two steps
	TroubleOneIn int  // at one in this many steps it stalls, dies, disconnects or restarts
}

func generateShare(seed uint64, p Profile) Options {
	rng := Source(seed, ForShare)
	o := Options{Seed: seed, Profile: p, Dirs: 1, SyncAll: Pick(&rng, 16, 1), Seal: drawSeal(seed),
		Fill: drawFill(seed), Journal: drawJournal(seed), Eligible: true,
		Index: Indexing{Bytes: 1000, Interval: Pick[int32](&rng, 300, 1)}}
	brokers := Pick(&rng, 1, 2, 2, 3, 3)
	o.addSmallQuorum(&rng, brokers)
	generateTimeouts(&rng, &o)
	t := drawTopic(&rng, 0)
	t.Partitions, t.Inherits, t.Replicas, t.FlushMessages, t.FlushMs = 1, false, brokers, 1, 0
	c := drawClient(&rng, 0, p)
	c.Churn, c.Batches, c.Acks = 0, 2, -1
	o.Topics, o.Clients = []TopicOptions{t}, []ClientOptions{c}
	drawDelays(&rng, &o)
	o.Downtime, o.Settles = Pick(&rng, 20*Millisecond, 200*Millisecond, Second), 1500*Millisecond
	o.Safety = o.Settles + p.safety(&rng)
	drawMachines(&o)
	o.Shares = generateShareClients(&rng, brokers)
	if o.Shares.StateReplicas = brokers; brokers > 1 && rng.IntN(8) == 0 {
		o.loseShareCoordinator()
	} else {
		generateShareFaults(&rng, &o)
	}
	generateShareSettings(&rng, &o)
	o.Shares.AddsPartition = o.Shares.Partitions > 1 && rng.IntN(2) == 0
	if o.Shares.Guest = rng.IntN(8) == 0; o.Shares.Guest {
		o.enableAuthorizer()
	}
	return o
}

func generateShareClients(rng *prng.Source, brokers int) ShareOptions {
	s := ShareOptions{Batches: Between(rng, 4, 16), BatchMax: Pick(rng, 2, 8, 8, 40),
		Codec:        Pick(rng, record.CodecNone, record.CodecNone, record.CodecSnappy),
		Transactions: rng.IntN(3) == 0, SegmentBytes: Pick(rng, 1000, 1000, 1<<20),
		RetentionBytes: Pick(rng, -1, -1, -1, 500), MinInsync: min(brokers, Between(rng, 1, 2)),
		PoisonOneIn: Pick(rng, 20, 100), DeletesRecords: rng.IntN(5) == 0, Resets: rng.IntN(4) == 0}
	s.LateWrites = !s.Resets && rng.IntN(2) == 0
	s.Partitions, s.DeadLetterPartitions, s.Compacted = Pick[int32](rng, 1, 1, 2, 3), Pick[int32](rng, 1, 1, 2),
		rng.IntN(3) == 0
	for i := range Pick(rng, 1, 1, 1, 2) {
		g := sharecheck.Group{ID: fmt.Sprint("queue", i), Lock: Second, DeliveryLimit: Pick[int16](rng, 2, 2, 3, 5),
			Window: 100, OffsetReset: Pick(rng, "earliest", "earliest", "latest", "by_duration:PT1H"),
			ReadCommitted: rng.IntN(3) > 0, NoRenewal: rng.IntN(10) == 0, DeadLetters: rng.IntN(2) == 0,
			CopyRecords: rng.IntN(3) > 0, DeadLettersRequired: rng.IntN(3) == 0, WindowUnfinished: rng.IntN(4) == 0,
			Backoff: Pick(rng, 0, 0, 0, 100*Millisecond), BackoffMax: 300 * Millisecond,
			Delay: Pick(rng, 0, 0, 0, 0, 400*Millisecond)}
		s.Groups = append(s.Groups, g)
	}
	for i := range max(len(s.Groups), Pick(rng, 1, 2, 2, 3, 3, 4, Between(rng, 5, 8))) {
		s.Workers = append(s.Workers, ShareWorker{Group: i % len(s.Groups), Raw: i >= len(s.Groups) && rng.IntN(3) == 0,
			MaxRecords: Pick(rng, 1, 3, 10, 200), Strict: rng.IntN(2) == 0,
			MaxBytes:  Pick[int32](rng, 1, 400, 1<<20, 1<<20),
			AutoRenew: rng.IntN(4) == 0, Think: Pick(rng, 50*Millisecond, 200*Millisecond, 500*Millisecond),
			TroubleOneIn: Pick(rng, 4, 10, 30)})
	}
	return s
}

func generateShareSettings(rng *prng.Source, o *Options) {
	o.set("offsets.topic.replication.factor", fmt.Sprint(o.BrokerCount()))
	o.set("transaction.state.log.replication.factor", fmt.Sprint(o.BrokerCount()))
	o.set("share.coordinator.state.topic.replication.factor", fmt.Sprint(o.Shares.StateReplicas))
	o.set("offsets.topic.num.partitions", "1")
	o.set("transaction.state.log.num.partitions", "1")
	o.set("transaction.state.log.min.isr", "1")
	o.set("share.coordinator.state.topic.num.partitions", Pick(rng, "1", "1", "2"))
	o.set("share.coordinator.state.topic.min.isr", fmt.Sprint(min(o.Shares.MinInsync, o.Shares.StateReplicas)))
	o.set("share.coordinator.snapshot.update.records.per.snapshot", Pick(rng, "0", "2", "5", "500"))
	o.set("share.coordinator.cold.partition.snapshot.interval.ms", Pick(rng, "1500", "300000"))
	pruneMs := Pick(rng, "700", "700", "300000")
	o.Shares.PrunesOften = pruneMs == "700"
	o.set("share.coordinator.state.topic.prune.interval.ms", pruneMs)
	o.set("share.coordinator.write.timeout.ms", Pick(rng, "300", "1000", "5000"))
	o.set("group.share.initialize.retry.interval.ms", Pick(rng, "1000", "5000"))
	o.set("group.share.min.heartbeat.interval.ms", "100")
	o.set("group.share.heartbeat.interval.ms", "500")
	o.set("group.share.min.session.timeout.ms", "1000")
	o.set("group.share.session.timeout.ms", "1200")
	o.set("group.share.min.record.lock.duration.ms", "1000")
	o.set("group.share.max.size", Pick(rng, "2", "200", "200", "200"))
	o.set("log.cleaner.backoff.ms", "300")
	o.set("log.cleaner.dedupe.buffer.size", "65536")
	o.set("log.retention.check.interval.ms", "500")
	o.Deletes = true // keeps generateExtras from setting a second retention interval
}

// loseShareCoordinator gives the share state topic a single replica, which the workload stops while the partition
// leaders keep running. It also sets small limits, so that the leaders soon abandon their state writes.
func (o *Options) loseShareCoordinator() {
	o.Shares.StateReplicas, o.Downtime, o.Limits = 1, 3*Second, 7
	o.set(config.LimitScale, fmt.Sprint(o.Limits))
	o.Faults[ConnReset] = Second * o.Profile.rare()
}

// generateShareFaults selects only faults that cannot destroy committed data.
func generateShareFaults(rng *prng.Source, o *Options) {
	period := (o.Safety - o.Settles) * o.Profile.rare()
	for _, k := range append([]FaultKind{HalfOpen, ConnStall}, backgroundKinds...) {
		if mean := period / Pick[Time](rng, 1, 2); rng.IntN(6) == 0 && k.strikes(o) {
			o.Faults[k] = mean
		}
	}
	if o.Operated = rng.IntN(5) == 0; o.Operated {
		if k := Pick(rng, FilledDisk, LimitedBandwidth, RestoredSnapshot); k.appliesTo(o) {
			o.Faults[k] = period / 3
		} else {
			o.Faults[FilledDisk] = period / 3
		}
		return
	}
	for n := Between(rng, 1, 4); n > 0 && len(o.Nodes) > 1; n-- {
		a := generateTargetedFault(rng)
		a.At = Pick(rng, OnShareWrite, OnShareWrite, OnShareWrite, OnShareRead, OnDeadLetter, OnCoordinate)
		a.Whom, a.Sleep, a.Then = Pick(rng, WhoActs, WhoElse), rng.IntN(5) == 0, false
		if a.At == OnShareWrite || a.At == OnCoordinate {
			a.Nth = Between(rng, 1, 12)
		}
		o.Aims = append(o.Aims, a)
	}
}

func (s ShareOptions) lines() (out []string) {
	if len(s.Groups) == 0 {
		return nil
	}
	for _, g := range s.Groups {
		out = append(out, fmt.Sprintf("share group %+v", g))
	}
	for i, w := range s.Workers {
		out = append(out, fmt.Sprintf("share worker%d %+v", i, w))
	}
	s.Groups, s.Workers = nil, nil
	return append(out, fmt.Sprintf("share workload %+v", s))
}
