package core

import (
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/replica"
	"odradek/core/stream"
)

// compactedNode returns a node whose topic has a closed and an active segment, with its disk operations.
func compactedNode(t *testing.T) (n *testNode, ask func(kmsg.Request) kmsg.Response, rep *replica.Replica,
	ops *[]contract.DiskOp, jobs *[]contract.Job) {
	n, ask = asking(t, "boot", "create topic=a cleanup.policy=compact internal.segment.bytes=100",
		"produce topic=a n=3", "produce topic=a n=3")
	rep = n.core.replica.Replicas[stream.ID{Topic: n.topicID("a")}]
	ops, jobs = new([]contract.DiskOp), new([]contract.Job)
	n.watch = func(fx *contract.Effects) {
		*ops, *jobs = append(*ops, fx.Disk...), append(*jobs, fx.Jobs...)
	}
	return n, ask, rep, ops, jobs
}

// If compaction replaces a file after a fetch has located its bytes, the response is empty and the client retries.
func TestFetchLocatedBeforeSegmentSwapIsEmpty(t *testing.T) {
	n, _, rep, ops, jobs := compactedNode(t)
	rep.Ring.Reset()
	n.command(strings.Fields("fetch topic=a offset=0"))
	if len(*jobs) != 1 {
		t.Fatalf("%d jobs", len(*jobs))
	}
	n.command(strings.Fields("timeout after-ms=15000")) // the cleaner starts, and its output is being swapped in
	n.step(contract.Event{Kind: contract.EvCompacted, Job: (*jobs)[1].ID, Compacted: &contract.Compacted{File: 0}})
	n.step(contract.Event{Kind: contract.EvSwapped, Stream: rep.ID,
		Swapped: &contract.Swapped{Segment: stream.Segment{Base: 0, File: 1, Size: 50}, Last: 1}})
	// Other files are not affected.
	if last := (*ops)[len(*ops)-1]; last.Kind != contract.DiskForget || last.Base != 0 || last.To != 1 {
		t.Errorf("want the replaced segment to be released: %+v", last)
	}
	var got *api.FetchResponse
	n.watch = func(fx *contract.Effects) {
		for _, r := range fx.Replies {
			got = r.Fetch
		}
	}
	old := stream.Extent{Stream: rep.ID, Len: 100}
	n.step(contract.Event{Kind: contract.EvLocated, Job: (*jobs)[0].ID,
		Located: &contract.Located{Partitions: []contract.LocatedPartition{{Extents: []stream.Extent{old}}}}})
	if got == nil || len(got.Partitions[0].Extents) > 0 || got.Partitions[0].Err != errcode.None {
		t.Errorf("%+v", got)
	}
}

// A restart must not bring deleted records back if a merged segment begins below the log start.
func TestLogStartMovesDuringASwap(t *testing.T) {
	n, _, rep, _, jobs := compactedNode(t)
	n.command(strings.Fields("produce topic=a n=3"))
	n.command(strings.Fields("timeout after-ms=15000"))
	n.step(contract.Event{Kind: contract.EvCompacted, Job: (*jobs)[0].ID, Compacted: &contract.Compacted{File: 0}})
	second := rep.Segments()[1].Base
	rep.Retain(second)
	stored := ""
	n.watch = func(fx *contract.Effects) {
		for _, s := range fx.Stores {
			if s.Slot.Name == contract.LogStartCheckpoint {
				stored = string(s.Bytes)
			}
		}
	}
	n.step(contract.Event{Kind: contract.EvSwapped, Stream: rep.ID,
		Swapped: &contract.Swapped{Segment: stream.Segment{Base: 0, File: 1, Size: 50}, Last: second}})
	if want := fmt.Sprintf("0\n1\na 0 %d\n", second); stored != want {
		t.Errorf("the log start checkpoint is %q, want %q", stored, want)
	}
}

// DeleteRecords is rejected if cleanup.policy is compact only.
func TestDeleteRecordsOfACompactedTopic(t *testing.T) {
	_, ask, _, _, _ := compactedNode(t)
	req := kmsg.NewPtrDeleteRecordsRequest()
	req.Topics = []kmsg.DeleteRecordsRequestTopic{{Topic: "a",
		Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: 1}}}}
	code := errcode.Code(ask(req).(*kmsg.DeleteRecordsResponse).Topics[0].Partitions[0].ErrorCode)
	if code != errcode.PolicyViolation {
		t.Errorf("%v, want %v", code, errcode.PolicyViolation)
	}
}

// With an empty cleanup.policy, only DeleteRecords deletes records.
func TestDeleteRecordsWithoutAPolicy(t *testing.T) {
	_, ask := asking(t, "boot", "create topic=a cleanup.policy=", "produce topic=a n=3")
	req := kmsg.NewPtrDeleteRecordsRequest()
	req.Topics = []kmsg.DeleteRecordsRequestTopic{{Topic: "a",
		Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: 1}}}}
	if p := ask(req).(*kmsg.DeleteRecordsResponse).Topics[0].Partitions[0]; p.ErrorCode != 0 || p.LowWatermark != 1 {
		t.Errorf("%+v", p)
	}
}
