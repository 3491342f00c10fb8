package core

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/stream"
)

// heldNode is a node whose topic has an Iceberg table, and three segments of three records.
type heldNode struct {
	*testNode
	ask func(kmsg.Request) kmsg.Response
	rep *replica.Replica
}

func newHeldNode(t *testing.T, policy string) heldNode {
	n, ask := asking(t, "boot iceberg.url=file:///lake log.retention.check.interval.ms=1000",
		"create topic=a odradek.iceberg.mode=raw internal.segment.bytes=100 "+policy,
		"produce topic=a n=3", "produce topic=a n=3", "produce topic=a n=3")
	return heldNode{n, ask, n.core.replica.Replicas[stream.ID{Topic: n.topicID("a")}]}
}

func (n heldNode) report(table string, next ...record.Offset) {
	n.step(contract.Event{Kind: contract.EvTableHold,
		TableHold: &contract.TableHold{Topic: n.rep.ID.Topic, Table: table, Next: next}})
}

func (n heldNode) set(key, value string) {
	n.ask(&kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "a",
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: key, Value: &value}}}}})
}

func (n heldNode) fillDisk(free int64) {
	n.core.logdir.Dirs[0].Total = 10 << 30
	n.step(contract.Event{Kind: contract.EvSpace, Free: free})
}

func TestRetentionDoesNotPassTheTable(t *testing.T) {
	for name, c := range map[string]struct {
		do    func(heldNode)
		start record.Offset
		warns bool
	}{
		"unknown":          {do: func(heldNode) {}},
		"inside a segment": {do: func(n heldNode) { n.report("a", 5) }, start: 3},
		"complete":         {do: func(n heldNode) { n.report("a", 9) }, start: 9},
		"stopped":          {do: func(n heldNode) { n.report("a", 9); n.report("a") }},
		"former table":     {do: func(n heldNode) { n.report("b", 9) }},
		"renamed table":    {do: func(n heldNode) { n.report("a", 9); n.set("odradek.iceberg.table", "b") }},
		"mode off":         {do: func(n heldNode) { n.set("odradek.iceberg.mode", "off") }, start: 9},
		"disk 89% full":    {do: func(n heldNode) { n.fillDisk(1100 << 20) }},
		"disk 90% full":    {do: func(n heldNode) { n.fillDisk(1 << 30) }, start: 9, warns: true},
		"DeleteRecords": {start: 6, do: func(n heldNode) {
			n.ask(&kmsg.DeleteRecordsRequest{Topics: []kmsg.DeleteRecordsRequestTopic{{Topic: "a",
				Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: 6}}}}})
		}},
	} {
		n, warned := newHeldNode(t, "retention.bytes=0"), false
		c.do(n)
		n.watch = func(fx *contract.Effects) {
			for _, note := range fx.Notes {
				warned = warned || note.Kind == contract.NoteHoldEnded
			}
		}
		n.command(strings.Fields("timeout after-ms=1000"))
		if s, _ := n.core.Look(n.rep.ID); s.LogStart != c.start || s.HeldBytes != s.Bytes || warned != c.warns {
			t.Errorf("%s: got %+v (warning: %t), want the log start %d with all bytes held", name, s, warned, c.start)
		}
	}
}

func TestCompactionDoesNotPassTheTable(t *testing.T) {
	for next, want := range map[record.Offset]record.Offset{0: 0, 5: 3, 9: 6} {
		n, got := newHeldNode(t, "cleanup.policy=compact"), record.Offset(0)
		n.report("a", next)
		n.watch = func(fx *contract.Effects) {
			for _, job := range fx.Jobs {
				if job.Kind == contract.JobCompact {
					got = job.Compact.To
				}
			}
		}
		if n.command(strings.Fields("timeout after-ms=15000")); got != want {
			t.Errorf("the table ends at %d: the log is compacted up to %d, want %d", next, got, want)
		}
	}
}

func TestHoldCoversReusedOffsets(t *testing.T) {
	n := newHeldNode(t, "retention.bytes=0")
	if n.report("a", 20); n.core.replica.HoldLimit(n.rep) != 9 {
		t.Errorf("the limit is %d, want the high watermark 9", n.core.replica.HoldLimit(n.rep))
	}
	n.rep.Cut(3)
	n.core.follower.OnTruncated(n.rep.ID, n.rep.Generation, &contract.Opened{LogEnd: 3, Segments: n.rep.Segments()[:1]})
	if limit := n.core.replica.HoldLimit(n.rep); limit != 3 {
		t.Errorf("the limit is %d after a truncation to 3", limit)
	}
}

func TestTableAddsNoAllocationsToProduce(t *testing.T) {
	plain, _ := asking(t, "boot", "create topic=t")
	held, _ := asking(t, "boot iceberg.url=file:///lake", "create topic=t odradek.iceberg.mode=raw")
	if rep := held.core.replica.Replicas[stream.ID{Topic: held.topicID("t")}]; held.core.replica.HoldLimit(rep) != 0 {
		t.Fatal("the topic has no table")
	}
	without := testing.AllocsPerRun(1000, durableProducer(t, plain))
	if with := testing.AllocsPerRun(1000, durableProducer(t, held)); with != without {
		t.Errorf("a produce makes %v allocations with a table, and %v without", with, without)
	}
}
