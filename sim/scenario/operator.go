package scenario

import (
	"slices"

	"odradek/core/base/prng"
	"odradek/core/config"
	"odradek/core/contract"
)

// These are the PRNG streams of the operator profile.
const (
	forOperatorScenario Purpose = 0x2300
	// ForRecovery is the stream of the operator who brings offline partitions back.
	ForRecovery Purpose = 0x2301
	// forOperatorMoves decides whether partitions are reassigned during the faults.
	forOperatorMoves Purpose = 0x23f0
)

// These are the flags with which the controllers of a dynamic quorum first start.
const (
	InitialControllers = "--initial-controllers"
	Standalone         = "--standalone" // on the first controller; the others join automatically
)

// backgroundKinds are the ordinary faults that also occur in the operator profile. Data corruption
// is left out: together with a restore, it could destroy the last copy of a record.
var backgroundKinds = []FaultKind{ProcessCrash, PowerLoss, PowerLossAt, CleanRestart, ConnReset, NodePause, SlowDisk,
	ReplyLost, IsolateNode, CutWay, Darkness}

// generateOperator generates a scenario with faults that operators, cleanup jobs and the environment cause. The cluster
// is a single node, runs transactions, or has plain replicated topics.
func generateOperator(seed uint64, p Profile) (o Options) {
	rng := Source(seed, forOperatorScenario)
	switch rng.IntN(8) {
	case 0:
		o = drawOneNode(seed, p)
	case 1, 2:
		o = generateTxnScenario(seed, p)
	default:
		o = generateOperatedCluster(&rng, seed, p)
	}
	if o.Txns.OnlyEnds { // that scenario has no faults
		o = generateOperatedCluster(&rng, seed, p)
	}
	// The larger parts of the journal span several pages, and 5000 is not aligned with them.
	o.Operated, o.Journal.Part = true, Pick[int64](&rng, 1500, 5000, 5000, 8192, 8192, 1<<20, -1)
	generateOperatorFaults(&rng, &o)
	generateFrequentCompaction(&o)
	return o
}

// generateOperatedCluster generates a cluster whose settings meet the conditions under which a restore is guaranteed to
// lose no data.
func generateOperatedCluster(rng *prng.Source, seed uint64, p Profile) Options {
	o := Options{Seed: seed, Profile: p, Dirs: Pick(rng, 1, 1, 2), SyncAll: Pick(rng, 16, 16, 1),
		Seal: drawSeal(seed), Fill: drawFill(seed), Journal: drawJournal(seed),
		Index: Indexing{Bytes: 1000, Interval: 300}, Eligible: rng.IntN(4) > 0}
	brokers, voters, dedicated := Pick(rng, 2, 3, 3, 3), Pick(rng, 1, 3, 3), rng.IntN(2) == 0
	for i := range brokers {
		o.Nodes = append(o.Nodes, NodeOptions{Broker: true, Voter: !dedicated && i < voters})
	}
	for o.VoterCount() < voters {
		o.Nodes = append(o.Nodes, NodeOptions{Voter: true})
	}
	flag := Pick(rng, "", InitialControllers, Standalone)
	if voters == 3 && o.Eligible && (dedicated || flag != Standalone) {
		if o.FirstBoot = flag; flag != "" {
			o.Dirs = 1
		}
	}
	generateTimeouts(rng, &o)
	o.set("controller.quorum.fetch.max.bytes", Pick(rng, "1024", "1024", "1048576"))
	if rng.IntN(3) == 0 {
		o.Node = append(o.Node, drawSnapshots(seed)...)
	}
	t := drawTopic(rng, 0)
	t.Inherits, t.FlushMessages, t.FlushMs = false, 1, 0
	t.Replicas = Pick(rng, brokers, brokers, 2)
	t.MinInsync = Between(rng, 1, 2)
	o.Topics = []TopicOptions{t}
	for range Between(rng, 1, 2) {
		c := drawClient(rng, 0, p)
		c.Churn, c.Acks = 0, -1
		o.Clients = append(o.Clients, c)
	}
	drawDelays(rng, &o)
	o.Downtime = Pick(rng, 20*Millisecond, 200*Millisecond, Second)
	o.Settles = Second
	o.Safety = o.Settles + p.safety(rng)
	drawMachines(&o)
	generateGroups(&o)
	o.Moves.Racks = Pick(rng, 0, 0, brokers) // for a rolling change that enables fetching from followers
	if moves := Source(seed, forOperatorMoves); moves.IntN(4) == 0 {
		o.Moves.Every = Pick(&moves, 100*Millisecond, 400*Millisecond)
	}
	return o
}

// generateOperatorFaults enables a few background faults and at least one operator fault.
func generateOperatorFaults(rng *prng.Source, o *Options) {
	clear(o.Faults[:])
	for _, k := range backgroundKinds {
		if mean := o.Safety / Pick[Time](rng, 1, 2, 4); rng.IntN(4) == 0 && k.strikes(o) {
			o.Faults[k] = mean * o.Profile.rare()
		}
	}
	enabled := func(mean Time) bool { return mean > 0 }
	for round := 0; round < 5 && !slices.ContainsFunc(o.Faults[firstOperatorKind:], enabled); round++ {
		for k := firstOperatorKind; k < FaultKinds; k++ {
			own := Source(o.Seed, ForFaults+Purpose(k))
			chance, mean := own.IntN(100), (o.Safety-o.Settles)/Pick[Time](&own, 2, 3, 5)
			if k.appliesTo(o) && chance < FaultTable[k].percent+25*round {
				o.Faults[k] = mean * o.Profile.rare()
			}
		}
	}
	if o.Faults[WrongClock] > 0 { // by default, no check is due within a run
		o.set("log.retention.check.interval.ms", "200")
		o.set("offsets.retention.check.interval.ms", "200")
	}
	if o.Faults[RollingChange] > 0 { // a line that an operator can lose; a scenario's own value follows and wins
		o.Node = slices.Insert(o.Node, 0, contract.KeyValue{Key: "log.retention.ms", Value: "648000000"})
	}
	if o.Faults[MetadataDamaged] > 0 { // only corruption below the recovery point differs from a torn write
		o.set("log.flush.offset.checkpoint.interval.ms", "200")
	}
	if o.FirstBoot != "" { // the flags matter only after a wipe
		o.Faults[WipedInService] = o.Safety / 8 * o.Profile.rare()
	}
}

// appliesTo reports whether an operator fault applies to the cluster of a scenario.
func (k FaultKind) appliesTo(o *Options) bool {
	switch k {
	case RestoredBackup, RestoredSnapshot, WipedInService, RestoredPartition:
		return o.BrokerCount() > 1
	case LimitedBandwidth, SwappedAddresses, StaleDNS, ReadinessRollout, RollingChange, MetadataDamaged:
		return len(o.Nodes) > 1
	case StorageFault:
		return false
	case CleanupJob, JournalReuseCut:
		return o.Journal.Part > 0
	}
	return true
}

// RandomRollingChange generates a setting that an operator changes on one node after another.
func (o *Options) RandomRollingChange(rng *prng.Source) contract.KeyValue {
	changes := [][]string{
		{"broker.heartbeat.interval.ms", "50", "150"},
		{"broker.session.timeout.ms", "600", "1000"},
		{"controller.quorum.election.timeout.ms", "200", "1000"},
		{"controller.quorum.fetch.timeout.ms", "500", "2000"},
		{"replica.lag.time.max.ms", "500", "5000"},
		{"replica.fetch.max.bytes", "100", "1048576"},
		{"replica.socket.timeout.ms", "1000", "30000"},
		{"replica.high.watermark.checkpoint.interval.ms", "100", "5000"},
		{"auto.leader.rebalance.enable", "false", "true"},
		{"metadata.log.max.record.bytes.between.snapshots", "300", "20971520"},
	}
	change := Pick(rng, changes...)
	if o.Moves.Racks > 0 && rng.IntN(2) == 0 {
		change = []string{"replica.selector.class", config.RackAwareSelector}
	}
	return contract.KeyValue{Key: change[0], Value: Pick(rng, change[1:]...)}
}
