package scenario

import (
	"fmt"
	"slices"

	"odradek/core/base/prng"
	"odradek/core/contract"
	"odradek/sim/oracle"
)

// GroupOptions describes the consumer groups of a scenario.
type GroupOptions struct {
	Partitions  int   // partitions of __consumer_offsets; 0 if the scenario has no groups
	RetentionMs int64 // retention of committed offsets, by the wall clock
	Deletes     bool  // administrators delete groups and offsets
	WallSpeed   int   // speed-up of wall clocks, because the minimum retention is a minute; 0 for none
	Teams       []ConsumerGroupOptions
}

// ConsumerGroupOptions describes one consumer group.
type ConsumerGroupOptions struct {
	Manual      bool // clients assign partitions manually and only commit offsets
	Cooperative bool // members keep their partitions during a rebalance
	NextGen     bool // server-side assignment (KIP-848)
	Mixed       bool // members switch protocols when they restart
	Assignor    string
	Members     []SubscriberOptions
}

// SubscriberOptions describes one group member.
type SubscriberOptions struct {
	Instance  string // group.instance.id, or "" for a dynamic member
	Session   Time
	Rebalance Time
	Restless  int // one in this many actions is to leave, crash or miss the session timeout
}

func (g *GroupOptions) lines() (out []string) {
	for i := range g.Teams {
		t := &g.Teams[i]
		line := fmt.Sprintf("group crew%d members=%d", i, len(t.Members))
		for _, flag := range []struct {
			so   bool
			word string
		}{{t.Manual, "manual"}, {t.Cooperative, "cooperative"}, {t.NextGen, "next-gen"}, {t.Mixed, "mixed"}, {g.Deletes, "deleted"}} {
			if flag.so {
				line += " " + flag.word
			}
		}
		out = append(out, line)
	}
	return out
}

// ConsumerSession is the session timeout with server-side assignment, where the broker sets it.
const ConsumerSession = Second

// generateGroupScenario generates a small scenario whose consumers share partitions and commit offsets. It has one or
// more brokers, one to six members in up to three groups, and limits low enough to be reached.
func generateGroupScenario(seed uint64, p Profile) Options {
	rng := Source(seed, ForTeams)
	o := Options{Seed: seed, Profile: p, Dirs: 1, SyncAll: Pick(&rng, 16, 1), Seal: drawSeal(seed),
		Fill: drawFill(seed), Journal: drawJournal(seed),
		Index: Indexing{Bytes: 1000, Interval: 300}}
	brokers := Pick(&rng, 1, 2, 3, 3)
	voters := Pick(&rng, 1, brokers)
	for i := range brokers {
		o.Nodes = append(o.Nodes, NodeOptions{Voter: i < voters, Broker: true,
			SkewMs: int64(Between(&rng, -20_000, 20_000))})
	}
	if p.Own != nil {
		o.Nodes, brokers = p.Own.nodes(&rng)
	}
	o.Groups = generateMembers(&rng)
	o.Groups.WallSpeed = 60
	o.set("auto.create.topics.enable", "false")
	o.set("log.index.size.max.bytes", fmt.Sprint(o.Index.Bytes))
	o.set("log.index.interval.bytes", fmt.Sprint(o.Index.Interval))
	o.Node = append(o.Node, generateGroupConfig(&rng, &o.Groups, brokers)...)
	if len(o.Nodes) > 1 {
		o.Node = append(o.Node, drawQuorumTimes(&rng)...)
		o.Node = append(o.Node, drawReplication(&rng, "50")...)
	}
	t := drawTopic(&rng, 0)
	t.Partitions, t.Inherits, t.Replicas, t.FlushMessages, t.FlushMs = int32(Between(&rng, 1, 5)), false, brokers, 1, 0
	o.Topics = []TopicOptions{t}
	c := drawClient(&rng, 0, p)
	c.Churn, c.Elects = 0, 0
	if brokers > 1 {
		c.Elects = Pick(&rng, 0, 500*Millisecond, Second)
	}
	o.Clients = []ClientOptions{c}
	drawDelays(&rng, &o)
	o.Downtime = Pick(&rng, 20*Millisecond, 200*Millisecond, Second)
	o.Safety = p.safety(&rng)
	drawFaults(&o)
	drawMachines(&o)
	o.Eligible = rng.IntN(3) > 0
	return o
}

// generateGroupConfig generates the brokers' group coordinator properties.
func generateGroupConfig(rng *prng.Source, g *GroupOptions, replicas int) []contract.KeyValue {
	return []contract.KeyValue{
		{Key: "offsets.topic.num.partitions", Value: fmt.Sprint(g.Partitions)},
		{Key: "offsets.topic.replication.factor", Value: fmt.Sprint(replicas)},
		{Key: "offsets.retention.minutes", Value: fmt.Sprint(g.RetentionMs / 60_000)},
		{Key: "offsets.retention.check.interval.ms", Value: Pick(rng, "100", "1000")},
		{Key: "group.min.session.timeout.ms", Value: "300"},
		{Key: "group.initial.rebalance.delay.ms", Value: Pick(rng, "0", "100", "500")},
		{Key: "group.max.size", Value: Pick(rng, "2", "3", "100", "100")},
		{Key: "group.consumer.max.size", Value: Pick(rng, "2", "3", "100", "100")},
		{Key: "group.consumer.session.timeout.ms", Value: fmt.Sprint(int64(ConsumerSession / Millisecond))},
		{Key: "group.consumer.heartbeat.interval.ms", Value: "100"},
		{Key: "internal.group.consumer.large.above", Value: Pick(rng, "1", "100")},
	}
}

// generateGroups adds consumer groups to half of the seeds of a profile that tests something else.
func generateGroups(o *Options) {
	rng := Source(o.Seed, ForGroups)
	if rng.IntN(2) == 0 {
		return
	}
	g := generateMembers(&rng)
	g.RetentionMs, g.Deletes = oracle.LongRetentionMs, false
	for i := range g.Teams {
		g.Teams[i].Manual = rng.IntN(3) == 0
	}
	o.Groups = g
	o.Node = append(o.Node, generateGroupConfig(&rng, &g, min(3, o.BrokerCount()))...)
}

// LosesGroups reports whether a power loss may destroy what coordinators have acknowledged, because brokers do not
// flush every write.
func (o *Options) LosesGroups() bool {
	return o.BrokerFlush > 0 || slices.ContainsFunc(o.Node, func(kv contract.KeyValue) bool {
		return kv.Key == "log.flush.interval.messages" && kv.Value != "1"
	})
}

// generateMembers generates the groups and their members.
func generateMembers(rng *prng.Source) GroupOptions {
	g := GroupOptions{Partitions: Between(rng, 1, 3),
		RetentionMs: 60_000 * int64(Pick(rng, 1, 1, 3, oracle.LongRetentionMs/60_000, oracle.LongRetentionMs/60_000)),
		Deletes:     rng.IntN(4) == 0}
	remaining := Between(rng, 1, 6)
	for n := Between(rng, 1, 3); n > 0 && remaining > 0; n-- {
		t := ConsumerGroupOptions{Cooperative: rng.IntN(2) == 0, NextGen: rng.IntN(2) == 0, Mixed: rng.IntN(3) == 0,
			Assignor: Pick(rng, "", "uniform", "range")}
		members := remaining
		if n > 1 {
			members = Between(rng, 1, remaining)
		}
		remaining -= members
		for range members {
			m := SubscriberOptions{Session: Pick(rng, 300*Millisecond, Second, 3*Second),
				Rebalance: Pick(rng, 300*Millisecond, Second, 3*Second), Restless: Pick(rng, 10, 30, 100)}
			if rng.IntN(3) == 0 {
				m.Instance = fmt.Sprintf("instance%d", rng.IntN(members)) // Some members share an instance ID.
			}
			t.Members = append(t.Members, m)
		}
		g.Teams = append(g.Teams, t)
	}
	return g
}
