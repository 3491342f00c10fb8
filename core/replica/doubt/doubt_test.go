package doubt

import (
	"testing"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

func TestOnlyAnotherLeaderResolvesADoubt(t *testing.T) {
	type nodes = []record.NodeID
	type state struct {
		leader record.NodeID
		isr    nodes
	}
	id, offline := stream.ID{Topic: record.UUID{1, 1}}, state{record.NoNode, nodes{1}}
	for name, c := range map[string]struct {
		states []state
		want   State
	}{
		"in sync again":    {[]state{offline, {2, nodes{2}}, {2, nodes{2, 1}}, {1, nodes{2, 1}}}, Resolved},
		"still behind":     {[]state{{2, nodes{2}}}, Open},
		"offline":          {[]state{offline}, Open},
		"it has led first": {[]state{offline, {1, nodes{1}}, {2, nodes{1, 2}}}, NeedsOperator},
	} {
		x := New(Finding{Logs: []stream.ID{id}, IsNew: true}, nil)
		for _, s := range c.states {
			img, err := image.Empty().Replay([]image.Record{&image.TopicRecord{Name: "orders", ID: id.Topic},
				&image.PartitionRecord{TopicID: id.Topic, Replicas: nodes{1, 2}, Isr: s.isr, Leader: s.leader}},
				image.At{})
			if err != nil {
				t.Fatal(err)
			}
			x.Review(img, 1, nodes{1})
		}
		if x.State != c.want {
			t.Errorf("%s: the state is %d, want %d", name, x.State, c.want)
		}
	}
}

func TestOnlyAnOpenDoubtSurvivesARestart(t *testing.T) {
	logs := []stream.ID{{Partition: 1}}
	var stored []byte
	for _, d := range []Doubt{{Name: "open", State: Open}, {Name: "led"}, {Name: "other", State: Open}} {
		stored = d.AppendTo(stored)
	}
	for _, c := range []struct {
		Finding
		want State
	}{
		{Finding{Name: "open", Logs: logs}, Open},
		{Finding{Name: "led", Logs: logs}, NeedsOperator},
		{Finding{Name: "op", Logs: logs}, NeedsOperator},
		{Finding{Name: "open", Logs: logs, HasUnreplayed: true}, NeedsOperator},
		{Finding{Name: "new", Logs: logs, IsNew: true}, Open},
		{Finding{Name: "new", Logs: logs, IsNew: true, HasUnreplayed: true}, NeedsOperator},
	} {
		if got := New(c.Finding, stored).State; got != c.want {
			t.Errorf("%+v: the state is %d, want %d", c.Finding, got, c.want)
		}
	}
}
