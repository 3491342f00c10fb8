package brokers

import (
	"slices"
	"testing"

	"odradek/clientlib/balance"
)

func TestFillRelievesAFullBroker(t *testing.T) {
	c := new(balance.Cluster)
	for id, free := range []int64{0, 1 << 30, 1 << 30, 10 << 30, 10 << 30} {
		c.Brokers = append(c.Brokers, balance.Broker{ID: int32(id), Dirs: []balance.Dir{{Total: 10 << 30, Free: free}}})
	}
	for i := range int32(9) { // broker 0 has left every ISR
		c.Partitions = append(c.Partitions, balance.Partition{Topic: "orders", Partition: i,
			Replicas: []int32{0, 1, 2}, Leader: 1, Bytes: 1 << 30, Unsettled: true})
	}
	moves := planFill(c, []int32{3, 4}).Moves
	if !slices.ContainsFunc(moves, func(m balance.Move) bool { return !slices.Contains(m.To, 0) }) {
		t.Errorf("no replica leaves the full broker: %v", moves)
	}
}
