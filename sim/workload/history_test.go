package workload

import (
	"testing"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/linearizability"
	"odradek/sim/cluster"
	"odradek/sim/inject"
	"odradek/sim/scenario"
)

// A relaxed topic loses its tail at a power loss, below the start that DeleteRecords promised. The producer, which nobody knows any more, sends what was not acknowledged
// again, and the log goes on at its start: a reader who saw the first copy has seen it twice, and no judge minds. Had the log kept what lies below its end, it would be
// a duplicate.
func TestLostBelowTheStart(t *testing.T) {
	for _, c := range []struct {
		name       string
		start, end record.Offset
		good       bool
	}{
		{"nothing is left", 2, 2, true},
		{"the record is left", 1, 2, false},
	} {
		w := NewDriver(inject.NewInjector(cluster.NewWorld(cluster.Config{Options: scenario.Options{
			Topics:  []scenario.TopicOptions{{Name: "t", Partitions: 1}},
			Clients: []scenario.ClientOptions{{Idempotent: true, Acks: -1, InFlight: 1}}}})))
		w.BeginHistory()
		client := newClient(w, 0, &w.Opt.Clients[0])
		w.clients = append(w.clients, client)
		w.Nodes = []*cluster.Node{{}}
		h := &w.Past
		w.Events = 1
		client.gives(1, 0, &proto.Message{Value: []byte("a")})
		w.Events = 2
		h.polled(client, 0, 1, 1, 2, &read{offsets: []int64{1}, values: []uint64{valueOf(0, 1)}})
		w.Events = 3
		h.powerLost()
		w.Events = 4
		h.opened(0, 0, c.start, c.end)
		w.Events = 5
		h.delivered(client, &proto.Delivery{IDs: []uint64{1}, Offset: 2}, errcode.None)
		w.Events = 6
		h.polled(client, 0, 5, 2, 3, &read{offsets: []int64{2}, values: []uint64{valueOf(0, 1)}})
		v, err := linearizability.Check(append(h.ops, h.sent...), linearizability.Options{})
		if err != nil || v.Good() != c.good {
			t.Errorf("%s: %v, %+v", c.name, err, v.Findings)
		}
	}
}
