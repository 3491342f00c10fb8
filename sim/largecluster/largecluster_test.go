package largecluster

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"odradek/core/image"
	"odradek/core/record"
)

type noTimer struct{}

func (noTimer) Start()      {}
func (noTimer) Stop() int64 { return 0 }

func countsOf(t *testing.T, plan Plan) map[string]Counts {
	t.Helper()
	counts := map[string]Counts{}
	if err := Run(plan, noTimer{}, func(r Result) { counts[r.Scenario] = r.Counts }); err != nil {
		t.Fatal(err)
	}
	return counts
}

func TestCountsAreDeterministic(t *testing.T) {
	plan := Plan{Brokers: 4, Partitions: 25, TopicPartitions: 10, Restarts: 4}
	first, second := countsOf(t, plan), countsOf(t, plan)
	if len(first) != len(scenarios) || !maps.Equal(first, second) {
		t.Errorf("two runs differ:\n%v\n%v", first, second)
	}
}

// With three brokers, each broker has a replica of every partition.
func TestOneRecordPerReplicaAndFewRounds(t *testing.T) {
	const partitions = 900
	counts := countsOf(t, Plan{Brokers: 3, Partitions: partitions, TopicPartitions: 30, Restarts: 1})
	for _, want := range []struct {
		scenario               string
		partitionRecords, most int64 // most limits the number of batches, and the number of records about brokers
	}{
		{"idle", 0, 3}, {"broker failure", partitions, 1}, {"broker recovery", partitions, 8},
		{"controller failover", 0, 3}, {"rolling restart", 2 * partitions, 10},
	} {
		got := counts[want.scenario]
		if other := got.Records - want.partitionRecords; other < 0 || other > want.most || got.Batches > want.most {
			t.Errorf("%s: %d records in %d batches, want %d partition records and at most %d batches",
				want.scenario, got.Records, got.Batches, want.partitionRecords, want.most)
		}
	}
}

func TestConvergenceCheckDetectsFaults(t *testing.T) {
	c := newCluster(Plan{Brokers: 3, Partitions: 3, TopicPartitions: 3, Restarts: 1}, noTimer{})
	if err := c.create(); err != nil {
		t.Fatal(err)
	}
	good := c.active().core.Committed
	topic, _ := good.Topic("topic-0")
	p := topic.Partitions[0]
	changed := func(edit func(*image.PartitionChangeRecord)) *image.Image {
		r := image.NewPartitionChange()
		r.TopicID = topic.ID
		edit(r)
		img, err := good.Replay([]image.Record{r}, good.At())
		if err != nil {
			t.Fatal(err)
		}
		return img
	}
	noLeader := changed(func(r *image.PartitionChangeRecord) { r.Leader = record.NoNode })
	shortISR := changed(func(r *image.PartitionChangeRecord) { r.Isr = []record.NodeID{p.Leader} })
	expect := func(got, want string) {
		t.Helper()
		if !strings.Contains(got, want) {
			t.Errorf("the check reports %q, want %q", got, want)
		}
	}
	expect(c.metadataPending(noLeader), "topic-0-0 has leader -1")
	expect(c.metadataPending(shortISR), "topic-0-0 has leader")
	expect(c.copiesPending(shortISR), "disagree about topic topic-0")

	otherLeader := changed(func(r *image.PartitionChangeRecord) { r.Leader = p.Replicas[1] })
	for _, n := range c.nodes {
		n.process.core.Committed = otherLeader // no broker has applied it
	}
	expect(c.copiesPending(otherLeader), "does not have its role in topic-0-0")

	c.nodes[controllers].process.exit()
	expect(c.metadataPending(good), "running is false, but unfenced is true")
	c.active().exit()
	expect(c.nodesPending(), "no controller is active")
}

func TestInvalidPlans(t *testing.T) {
	plans := []Plan{{2, 1, 1, 1}, {3, 0, 1, 1}, {3, 1, 10_000, 1}, {3, 1, 1, 4}}
	if i := slices.IndexFunc(plans, func(p Plan) bool { return p.Validate() == nil }); i >= 0 {
		t.Errorf("%+v is accepted", plans[i])
	}
}
