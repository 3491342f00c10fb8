package scenario

import (
	"fmt"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/prng"
)

// MoveOptions say how a world's partitions move, and from where consumers read.
type MoveOptions struct {
	Every        Time  // longest time between two requests of the mover; 0: there is none
	LeaderRate   int64 // of throttles, in bytes a second; 0: none
	FollowerRate int64
	Racks        int  // brokers stand in so many, and consumers read from theirs; 0: from leaders
	Newcomer     Time // the last broker starts only then
}

func (m *MoveOptions) lines() []string {
	if m.Every == 0 {
		return nil
	}
	return []string{fmt.Sprintf("partition reassignment settings: interval<=%s leader-throttle=%d "+
		"follower-throttle=%d racks=%d last-broker-starts-after=%s",
		m.Every, m.LeaderRate, m.FollowerRate, m.Racks, m.Newcomer)}
}

// Rack is where a node or a client stands; "": nowhere.
func (m *MoveOptions) Rack(id int32) string {
	if m.Racks == 0 {
		return ""
	}
	return fmt.Sprintf("rack-%d", int(id)%m.Racks)
}

// drawChange draws a small world whose partitions move: there are more brokers than replicas, and
// blows are aimed at what is under way.
func drawChange(seed uint64, p Profile) Options {
	rng := Source(seed, ForChange)
	o := Options{Seed: seed, Profile: p, Dirs: Pick(&rng, 1, 2), SyncAll: Pick(&rng, 16, 1), Seal: drawSeal(seed),
		Fill: drawFill(seed), Journal: drawJournal(seed),
		Index: Indexing{Bytes: 1000, Interval: Pick[int32](&rng, 300, 1)}}
	brokers := Pick(&rng, 2, 3, 3, 4, 4)
	voters := Pick(&rng, 0, 1, 1, min(3, brokers-1+brokers%2))
	for i := range brokers {
		o.Nodes = append(o.Nodes, NodeOptions{Voter: i < voters, Broker: true})
	}
	if voters == 0 {
		o.Nodes = append(o.Nodes, NodeOptions{Voter: true})
	}
	drawPatience(&rng, &o)
	o.Node = append(o.Node, contract.KeyValue{Key: "replica.fetch.response.max.bytes",
		Value: Pick(&rng, "300", "10485760")})
	if rng.IntN(3) == 0 {
		o.Node = append(o.Node, drawSnapshots(seed)...)
	}
	t := drawTopic(&rng, 0)
	t.Partitions, t.Inherits, t.Replicas = int32(Between(&rng, 1, 2)), false, Between(&rng, 1, brokers-1)
	t.MinInsync = Between(&rng, 1, t.Replicas)
	c := drawClient(&rng, 0, p)
	c.Churn, c.Elects = 0, Pick(&rng, 0, 0, Second)
	o.Topics, o.Clients = []TopicOptions{t}, []ClientOptions{c}
	drawDelays(&rng, &o)
	o.Downtime, o.Settles = Pick(&rng, 20*Millisecond, 200*Millisecond, Second), Second
	o.Safety = o.Settles + p.safety(&rng)
	o.Node = append(o.Node, drawSessions(seed, o.Clients)...)
	drawMachines(&o)
	drawRetention(&o)
	drawTrims(&o)
	if rng.IntN(4) == 0 { // coordinators and compacted logs move, too
		drawGroups(&o)
		drawKeeper(&o)
	}
	o.Eligible = rng.IntN(3) > 0
	drawMoves(&rng, &o, Pick(&rng, 100*Millisecond, 400*Millisecond, Second))
	drawQuotas(&o)
	drawDisks(&o, 2)
	if !o.Nodes[brokers-1].Voter && o.Groups.Partitions == 0 && rng.IntN(3) == 0 {
		o.Moves.Newcomer = o.Settles + Time(rng.N(uint64(Second)))
	}
	if rng.IntN(2) == 0 {
		drawFaults(&o)
		return o
	}
	for range Between(&rng, 0, 6) {
		o.Aims = append(o.Aims, drawAim(&rng))
	}
	return o
}

// drawMoves gives a world its mover, and maybe throttles and racks.
func drawMoves(rng *prng.Source, o *Options, every Time) {
	m := MoveOptions{Every: every, LeaderRate: Pick[int64](rng, 0, 0, 4000, 50_000),
		FollowerRate: Pick[int64](rng, 0, 0, 4000, 50_000), Racks: Pick(rng, 0, 2, 3)}
	if m.LeaderRate > 0 {
		o.set(config.LeaderThrottledRate, fmt.Sprint(m.LeaderRate))
	}
	if m.FollowerRate > 0 {
		o.set(config.FollowerThrottledRate, fmt.Sprint(m.FollowerRate))
	}
	if m.Racks > 0 {
		o.set("replica.selector.class", config.RackAwareSelector)
	}
	o.Moves = m
}
