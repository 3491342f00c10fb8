package scenario

import (
	"fmt"

	"odradek/core/base/prng"
	"odradek/core/config"
	"odradek/core/contract"
)

// MoveOptions controls the partition reassignments of a scenario, and which replicas consumers read from.
type MoveOptions struct {
	Every        Time  // maximum time between two reassignment requests; 0 disables them
	LeaderRate   int64 // replication throttle in bytes per second, or 0
	FollowerRate int64
	Racks        int  // number of racks; consumers read from their own rack, or from leaders if this is 0
	Newcomer     Time // the last broker starts only at this time
}

func (m *MoveOptions) lines() []string {
	if m.Every == 0 {
		return nil
	}
	return []string{fmt.Sprintf("moves every<=%s leader-rate=%d follower-rate=%d racks=%d last-broker-after=%s",
		m.Every, m.LeaderRate, m.FollowerRate, m.Racks, m.Newcomer)}
}

// Rack returns the rack of a node or client, or "" if there are no racks.
func (m *MoveOptions) Rack(id int32) string {
	if m.Racks == 0 {
		return ""
	}
	return fmt.Sprintf("rack-%d", int(id)%m.Racks)
}

// generateChange generates a small scenario with partition reassignments. It has more brokers than replicas, and faults
// that target operations in progress.
func generateChange(seed uint64, p Profile) Options {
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
	generateTimeouts(&rng, &o)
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
	if rng.IntN(4) == 0 { // Also reassign coordinator partitions and compacted logs.
		generateGroups(&o)
		generateCompaction(&o)
	}
	o.Eligible = rng.IntN(3) > 0
	generateMoves(&rng, &o, Pick(&rng, 100*Millisecond, 400*Millisecond, Second))
	generateQuotas(&o)
	generateDiskOptions(&o, 2)
	if !o.Nodes[brokers-1].Voter && o.Groups.Partitions == 0 && rng.IntN(3) == 0 {
		o.Moves.Newcomer = o.Settles + Time(rng.N(uint64(Second)))
	}
	if rng.IntN(2) == 0 {
		drawFaults(&o)
		return o
	}
	for range Between(&rng, 0, 6) {
		o.Aims = append(o.Aims, generateTargetedFault(&rng))
	}
	return o
}

// generateMoves enables reassignments, and sometimes throttles and racks.
func generateMoves(rng *prng.Source, o *Options, every Time) {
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
