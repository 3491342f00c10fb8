package group

import (
	"fmt"
	"runtime"
	"testing"

	"odradek/core/coordinator"
	"odradek/core/record"
)

// BenchmarkHeartbeat measures one heartbeat in a coordinator with 10,000 groups. Only the response may be allocated.
func BenchmarkHeartbeat(b *testing.B) {
	broker := newBroker(b, Defaults())
	writeGroups(broker, 10_000, 10)
	broker.failover()
	requests := make([]coordinator.Request, 0, 10_000)
	for _, g := range broker.shard.order {
		q := heartbeat(g.id, g.members.joinOrder[5].id, 1)
		requests = append(requests, coordinator.Request{Token: 1, Body: q})
	}
	b.ReportAllocs()
	i := 0
	for b.Loop() {
		broker.out.Reset(broker.shard, 0)
		broker.shard.Request(&broker.in, &requests[i%len(requests)], broker.out)
		i++
	}
}

// writeGroups appends groups with the given number of members to the log, with one offset for each member.
func writeGroups(b *broker, groups, members int) {
	for i := range groups {
		d := metadata{generation: 1, protocolType: consumerType, protocol: "range", since: b.in.Wall}
		id := fmt.Sprint("group-", i)
		for m := range members {
			d.members = append(d.members, storedMember{id: fmt.Sprintf("client-%032d", i*members+m),
				clientID: "client", clientHost: "/127.0.0.1", rebalanceMs: 300_000,
				sessionMs: 45_000, subscription: subscription("alpha"), assignment: []byte("sixty bytes or so: version, topic, partitions, and user data")})
			o := committedOffset{offset: int64(i), time: b.in.Wall, expires: record.NoTimestamp,
				topicID: topicID("alpha")}
			p := o.pair(id, "alpha", int32(m))
			b.log = append(b.log, logged{producer: coordinator.NoProducer, key: p.Key, value: p.Value})
		}
		p := d.pair(id)
		b.log = append(b.log, logged{producer: coordinator.NoProducer, key: p.Key, value: p.Value})
	}
}

// BenchmarkLoad loads 10,000 idle groups or groups of ten members, and reports the memory per group and member.
func BenchmarkLoad(b *testing.B) {
	for _, members := range []int{0, 10} {
		b.Run(fmt.Sprintf("%d members", members), func(b *testing.B) {
			broker := newBroker(b, Defaults())
			if members == 0 {
				for i := range 10_000 {
					broker.send(commit(fmt.Sprint("group-", i), "", -1, "alpha", 0, 1))
				}
			} else {
				writeGroups(broker, 10_000, members)
			}
			broker.shard = nil
			broker.out = coordinator.NewOut(nil, 0)
			before := heap()
			for b.Loop() {
				broker.shard = broker.load()
				broker.out.Reset(broker.shard, 0)
				broker.shard.Loaded(&broker.in, broker.out)
			}
			b.ReportMetric(float64(heap()-before)/float64(10_000*max(members, 1)), "bytes/each")
			runtime.KeepAlive(broker.shard)
		})
	}
}

func heap() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}
