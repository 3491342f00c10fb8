package scenario

import (
	"fmt"
	"slices"

	"odradek/core/base/prng"
	"odradek/core/contract"
	"odradek/core/controller"
	"odradek/core/image"
)

// AdminOptions are those of a client that makes, grows and deletes topics.
type AdminOptions struct {
	Requests  int // in the time of faults
	TimeoutMs int32
	Patience  Time
	Levels    bool // it changes the levels of features, too
}

// drawQuorum draws a world of a metadata quorum: voters, observers, and clients that change metadata at whoever leads.
func drawQuorum(seed uint64, p Profile) Options {
	rng := Source(seed, ForPeers)
	o := Options{Seed: seed, Profile: p, Dirs: 1, SyncAll: Pick(&rng, 16, 1, 3), Seal: drawSeal(seed),
		Fill: drawFill(seed), Journal: drawJournal(seed), Index: Indexing{Bytes: 1000, Interval: 300}}
	voters, observers := Pick(&rng, 1, 2, 3, 3, 3, 3, 4, 5, 5), Pick(&rng, 0, 0, 1, 2)
	if voters == 1 {
		observers++
	}
	for i := range voters + observers {
		o.Nodes = append(o.Nodes, NodeOptions{Voter: i < voters, Broker: true,
			SkewMs: int64(Between(&rng, -30_000, 30_000))})
	}
	o.Node = append(o.Node, contract.KeyValue{Key: "log.index.size.max.bytes", Value: fmt.Sprint(o.Index.Bytes)}, contract.KeyValue{Key: "log.index.interval.bytes", Value: fmt.Sprint(o.Index.Interval)})
	o.Node = append(o.Node, drawQuorumTimes(&rng)...)
	o.Node = append(o.Node, drawSnapshots(seed)...)
	for range Between(&rng, 1, 3) {
		o.Admins = append(o.Admins, AdminOptions{Requests: Between(&rng, 10, 60),
			TimeoutMs: Pick[int32](&rng, 300, 1000, 5000), Patience: Pick(&rng, 500*Millisecond, 2*Second, 6*Second)})
	}
	for i, levels := 0, Source(seed, ForLevels+0x7f); i < len(o.Admins); i++ {
		o.Admins[i].Levels = levels.IntN(4) == 0
	}
	drawDelays(&rng, &o)
	o.Safety = p.safety(&rng)
	drawFaults(&o)
	return o
}

// drawQuorumTimes draws how long voters wait for one another.
func drawQuorumTimes(rng *prng.Source) []contract.KeyValue {
	return []contract.KeyValue{
		{Key: "controller.quorum.election.timeout.ms", Value: Pick(rng, "200", "500", "1000")},
		{Key: "controller.quorum.fetch.timeout.ms", Value: Pick(rng, "1000", "2000")},
		{Key: "controller.quorum.election.backoff.max.ms", Value: Pick(rng, "100", "1000")},
		{Key: "controller.quorum.retry.backoff.ms", Value: Pick(rng, "5", "20", "100")},
	}
}

// aloneKinds are the faults of a world of one node only, and amongKinds those of several: the others are of both.
var (
	aloneKinds = []FaultKind{DiskFull, MetadataRot, Wipe, IdentityRot, ImageRot}
	// of what clients' topics hold
	rotKinds   = []FaultKind{BitRot, MisdirectedWrite, MisdirectedRead, StaleRead, IndexRot, StateRot, CheckpointRot}
	amongKinds = []FaultKind{IsolateNode, SplitNodes, CutWay, LossyWays, RollingRestart, WipeNode, Darkness, WipeDir,
		LeaderDeposed}
)

// strikes reports whether a kind is drawn in a world.
func (k FaultKind) strikes(o *Options) bool {
	if k >= firstOperatorKind || len(o.Topics) == 0 && slices.Contains(rotKinds, k) {
		return false
	}
	if len(o.Nodes) > 1 {
		return !slices.Contains(aloneKinds, k) && (k != WipeDir || o.Dirs > 1) &&
			(k != LeaderDeposed || o.VoterCount() > 2 || len(o.Topics) > 0)
	}
	return !slices.Contains(amongKinds, k)
}

// drawCluster draws a world of brokers with replicated partitions. Roles are in one process each, or apart.
func drawCluster(seed uint64, p Profile) Options {
	rng := Source(seed, ForPeers)
	o := Options{Seed: seed, Profile: p, Dirs: 1, SyncAll: Pick(&rng, 16, 1, 3), Seal: drawSeal(seed),
		Fill: drawFill(seed), Journal: drawJournal(seed),
		Index: Indexing{Bytes: Pick[int32](&rng, 1000, 100), Interval: Pick[int32](&rng, 300, 1)}}
	dirs := Source(seed, ForDirs)
	o.Dirs = Pick(&dirs, 1, 2)
	brokers, voters, apart := Pick(&rng, 2, 3, 3, 3, 4, 5, 7), Pick(&rng, 1, 3, 3), rng.IntN(3) == 0
	for i := range brokers {
		o.Nodes = append(o.Nodes, NodeOptions{Voter: !apart &&
			i < voters, Broker: true, SkewMs: int64(Between(&rng, -30_000, 30_000))})
	}
	for i := range voters {
		if skew := int64(Between(&rng, -30_000, 30_000)); apart || i >= brokers {
			o.Nodes = append(o.Nodes, NodeOptions{Voter: true, SkewMs: skew})
		}
	}
	if p.Own != nil {
		o.Nodes, brokers = p.Own.nodes(&rng)
	}
	o.Node = append(o.Node, contract.KeyValue{Key: "auto.create.topics.enable", Value: "false"}, contract.KeyValue{Key: "log.index.size.max.bytes", Value: fmt.Sprint(o.Index.Bytes)},
		contract.KeyValue{Key: "log.index.interval.bytes", Value: fmt.Sprint(o.Index.Interval)})
	o.Node = append(o.Node, drawQuorumTimes(&rng)...)
	o.Node = append(o.Node, drawReplication(&rng, "100")...)
	o.Node = append(o.Node, drawSnapshots(seed)...)
	for i := range Between(&rng, 1, 2) {
		t := drawTopic(&rng, i)
		t.Inherits, t.Replicas = false, min(brokers, Pick(&rng, 1, 2, 3, 3, 3))
		t.MinInsync = Between(&rng, 1, max(1, t.Replicas-rng.IntN(2)))
		o.Topics = append(o.Topics, t)
	}
	for i := range p.clients() + 1 {
		c := drawClient(&rng, i%len(o.Topics), p)
		c.Churn = 0
		o.Clients = append(o.Clients, c)
	}
	drawDelays(&rng, &o)
	o.Safety = p.safety(&rng)
	o.Node = append(o.Node, drawSessions(seed, o.Clients)...)
	drawFaults(&o)
	generateFaultPeriods(&o)
	o.Node = append(o.Node, contract.KeyValue{Key: "log.flush.offset.checkpoint.interval.ms",
		Value: Pick(&rng, "60000", "1000", "100")},
		contract.KeyValue{Key: "replica.high.watermark.checkpoint.interval.ms",
			Value: Pick(&rng, "5000", "1000", "100")})
	drawMachines(&o)
	drawRetention(&o)
	drawTrims(&o)
	generateGroups(&o)
	generateCompaction(&o)
	if !p.upgrades() { // the released main has no brokers of Kafka's beside it, and moves no replicas
		generateKafkaTiming(&o)
		if moves := Source(seed, ForChange); moves.IntN(4) == 0 {
			generateMoves(&moves, &o, Pick(&moves, Second, 4*Second))
		}
		generateDiskOptions(&o, 4)
	}
	format := Source(seed, ForFormat)
	o.Eligible = format.IntN(3) > 0
	if !o.Topics[0].Durable() { // not all nodes know what the topic inherits at its brokers
		o.Topics[0].Inherits, o.BrokerFlush = true, o.Topics[0].FlushMessages
	}
	return o
}

// drawReplication draws how long brokers, replicas and the controller wait for one another. impatient is the shortest wait of a follower's fetch.
func drawReplication(rng *prng.Source, impatient string) []contract.KeyValue {
	return []contract.KeyValue{
		{Key: "broker.session.timeout.ms", Value: Pick(rng, "500", "1000", "3000")},
		{Key: "broker.heartbeat.interval.ms", Value: Pick(rng, "100", "300")},
		{Key: "replica.lag.time.max.ms", Value: Pick(rng, "500", "2000", "30000")},
		{Key: "replica.fetch.wait.max.ms", Value: Pick(rng, impatient, "300", "500")},
		{Key: "replica.fetch.backoff.ms", Value: Pick(rng, "20", "200")},
		{Key: "replica.fetch.max.bytes", Value: Pick(rng, "100", "1048576")},
		{Key: "leader.imbalance.check.interval.seconds", Value: Pick(rng, "1", "5", "300")},
	}
}

// FirstLevels are those that a disk is formatted with, metadata.version first.
func (o *Options) FirstLevels() (levels []Level) {
	if own := o.Profile.Own; own != nil {
		for _, name := range RehearsedFeatures {
			if l := own.level(name); l.From > 0 {
				levels = append(levels, l)
			}
		}
		return levels
	}
	levels = []Level{{Name: image.MetadataVersion, From: controller.MetadataVersion},
		{Name: image.GroupVersion, From: 1}}
	if o.Txns.Version > 0 {
		levels = append(levels, Level{Name: image.TransactionVersion, From: o.Txns.Version})
	}
	if len(o.Streams.Threads) > 0 {
		levels = append(levels, Level{Name: image.StreamsVersion, From: 1})
	}
	if len(o.Shares.Groups) > 0 {
		levels = append(levels, Level{Name: image.ShareVersion, From: image.ShareDeadLetters})
	}
	if o.Eligible {
		levels = append(levels, Level{Name: image.EligibleLeaders, From: 1})
	}
	return levels
}

// LongestTrip is the most that the network, a disk and a host take just now, once each.
func (o *Options) LongestTrip() Time {
	most := func(usual, most Time, slow int) Time {
		if slow > 0 {
			return most
		}
		return usual
	}
	return most(Time(o.Network.Usual), Time(o.Network.Most), o.Network.Slow) +
		most(o.Disk.Usual, o.Disk.Most, o.Disk.Slow) + most(o.Core.Usual, o.Core.Most, o.Core.Slow)
}
