package scenario

import (
	"fmt"

	"odradek/core/base/prng"
)

// generateDuel generates a small scenario with two or three brokers, one or two partitions, few records, and faults
// that target operations in progress. It quickly reaches states that large scenarios seldom do: every form of log
// divergence, leaders that return within an epoch or two, and elections without writes.
func generateDuel(seed uint64, p Profile) Options {
	rng := Source(seed, ForDuel)
	o := Options{Seed: seed, Profile: p, Dirs: 1, SyncAll: Pick(&rng, 16, 1), Seal: drawSeal(seed),
		Fill: drawFill(seed), Journal: drawJournal(seed),
		Index: Indexing{Bytes: 1000, Interval: Pick[int32](&rng, 300, 1)}}
	brokers := Pick(&rng, 2, 3, 3)
	voters := Pick(&rng, 1, brokers, brokers)
	dedicated := rng.IntN(2) == 0 // Use a dedicated controller, which faults at partition leaders do not affect.
	if dedicated {
		voters = 0
	}
	for i := range brokers {
		o.Nodes = append(o.Nodes, NodeOptions{Voter: i < voters, Broker: true})
	}
	if dedicated {
		o.Nodes = append(o.Nodes, NodeOptions{Voter: true})
	}
	generateTimeouts(&rng, &o)
	if rng.IntN(3) == 0 {
		o.Node = append(o.Node, drawSnapshots(seed)...)
	}
	t := drawTopic(&rng, 0)
	t.Partitions, t.Inherits, t.Replicas, t.MinInsync = int32(Between(&rng, 1, 2)), false, brokers,
		Between(&rng, 1, brokers)
	switch rng.IntN(3) {
	case 0:
		t.FlushMessages, t.FlushMs = 1, 0
	case 1:
		t.FlushMessages = Pick[int64](&rng, 5, 1000)
	}
	o.Topics = []TopicOptions{t}
	c := drawClient(&rng, 0, p)
	c.Churn, c.Elects = 0, Pick(&rng, 0, 300*Millisecond, Second)
	o.Clients = []ClientOptions{c}
	if rng.IntN(2) == 0 { // One client can write to the old leader while the other knows the new one.
		other := drawClient(&rng, 0, p)
		other.Churn = 0
		o.Clients = append(o.Clients, other)
	}
	drawDelays(&rng, &o)
	if rng.IntN(3) == 0 { // Long delays keep responses and reads in flight during elections.
		o.Network.Usual, o.Network.Most, o.Network.Slow = int64(5*Millisecond), int64(Second), 200_000
		o.Disk = Delays{Least: 10 * Microsecond, Usual: 5 * Millisecond, Most: Second / 2, Slow: 200_000}
	}
	o.Downtime = Pick(&rng, 20*Millisecond, 200*Millisecond, Second)
	o.Settles = Second
	o.Safety = o.Settles + p.safety(&rng)
	o.Dirs = Pick(&rng, 1, 1, 1, 2)
	drawMachines(&o)
	drawRetention(&o)
	drawTrims(&o)
	if !o.Deletes && rng.IntN(3) == 0 { // Also let logs with different start offsets diverge.
		o.Clients[0].Trims, o.Deletes = Between(&rng, 5, 30), true
	}
	generateShortLogs(&o)
	generateGroups(&o)
	generateCompaction(&o)
	o.Eligible = rng.IntN(3) > 0
	if rng.IntN(2) == 0 {
		o.Aims = generateLeaderFaults(&rng)
		return o
	}
	for range Between(&rng, 3, 10) {
		o.Aims = append(o.Aims, generateTargetedFault(&rng))
	}
	return o
}

// generateTimeouts generates the timeouts of a small scenario. All are shorter than in production.
func generateTimeouts(rng *prng.Source, o *Options) {
	o.set("auto.create.topics.enable", "false")
	o.set("log.index.size.max.bytes", fmt.Sprint(o.Index.Bytes))
	o.set("log.index.interval.bytes", fmt.Sprint(o.Index.Interval))
	o.set("controller.quorum.election.timeout.ms", Pick(rng, "200", "400"))
	o.set("controller.quorum.fetch.timeout.ms", Pick(rng, "500", "1000"))
	o.set("controller.quorum.election.backoff.max.ms", "100")
	o.set("controller.quorum.retry.backoff.ms", "20")
	o.set("broker.session.timeout.ms", Pick(rng, "500", "1000"))
	o.set("broker.heartbeat.interval.ms", "100")
	o.set("replica.lag.time.max.ms", Pick(rng, "300", "1000", "5000"))
	o.set("replica.fetch.wait.max.ms", Pick(rng, "100", "300"))
	o.set("replica.fetch.backoff.ms", Pick(rng, "20", "100"))
	o.set("replica.fetch.max.bytes", Pick(rng, "100", "1048576"))
	o.set("leader.imbalance.check.interval.seconds", Pick(rng, "1", "1", "300"))
	o.set("log.flush.offset.checkpoint.interval.ms", Pick(rng, "60000", "1000", "100"))
	o.set("replica.high.watermark.checkpoint.interval.ms", Pick(rng, "5000", "1000", "100"))
}

// generateLeaderFaults repeatedly fails leaders just as they are elected or have records that others lack. Leadership
// then moves back and forth, and logs diverge.
func generateLeaderFaults(rng *prng.Source) (aims []TargetedFault) {
	if rng.IntN(2) == 0 {
		aims = append(aims, TargetedFault{At: Pick(rng, OnCopy, OnFetch), Nth: Between(rng, 1, 12), Whom: WhoActs,
			After: 1 + Time(rng.N(uint64(20*Millisecond))), Sleep: true})
	}
	for range Between(rng, 6, 16) {
		aims = append(aims, TargetedFault{At: Pick(rng, OnElection, OnAppend), Nth: Between(rng, 1, 16),
			Whom:  Pick(rng, WhoLeads, WhoLeads, WhoActs, WhoElse),
			After: 1 + Time(rng.N(uint64(Pick(rng, Millisecond, 20*Millisecond, 200*Millisecond))))})
	}
	return aims
}
