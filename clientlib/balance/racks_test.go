package balance

import "testing"

func TestEvenRepairsRacksWithOneCopyEach(t *testing.T) {
	c := &Cluster{Brokers: []Broker{{ID: 0, Rack: "a"}, {ID: 1, Rack: "a"}, {ID: 2, Rack: "b"}, {ID: 3, Rack: "b"}}}
	for i := range int32(12) {
		c.Partitions = append(c.Partitions,
			Partition{Topic: "t", Partition: i, Replicas: []int32{i % 4, i%4 ^ 1}, Leader: i % 4, Bytes: 1 << 30})
	}
	plan := Even(c)
	if len(plan.Moves) != 12 || plan.Bytes() != 12<<30 {
		t.Fatalf("%d moves copy %d bytes", len(plan.Moves), plan.Bytes())
	}
	for _, m := range plan.Moves {
		if c.Brokers[m.To[0]].Rack == c.Brokers[m.To[1]].Rack {
			t.Errorf("%+v stays in one rack", m)
		}
	}
}

func TestReplicaOfAnUnregisteredBrokerGoesToTheMissingRack(t *testing.T) {
	c := &Cluster{Brokers: []Broker{{ID: 0, Rack: "a"}, {ID: 1, Rack: "a"}, {ID: 2, Rack: "b"}, {ID: 3, Rack: "c"}},
		Partitions: []Partition{{Topic: "t", Replicas: []int32{0, 2, 9}},
			{Topic: "u", Replicas: []int32{3}, Leader: 3}}}
	if plan := Drain(c, 9); len(plan.Moves) != 1 || plan.Moves[0].To[2] != 3 {
		t.Errorf("the plan is %+v, want a move to broker 3", plan)
	}
}
