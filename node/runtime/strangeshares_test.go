package runtime

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/request"
	"odradek/internal/testkit/strange"
)

// TestStrangeShareRequests sends random requests of the share group APIs only, so that some of them acquire records.
// Each request must get a response, and the node must log no internal error.
func TestStrangeShareRequests(t *testing.T) {
	log := new(logLines)
	n, _ := running(t, setup{log: log,
		set: []string{"offsets.topic.num.partitions=2", "share.coordinator.state.topic.num.partitions=2"}})
	c := mustDial(t, n)
	d := strange.New(1, slices.DeleteFunc(slices.Clone(api.Served), func(r api.Range) bool {
		return !strings.Contains(r.Name, "Share") && r.Key != api.DeleteGroups && r.Key != api.FindCoordinator
	}))
	ask := func(req kmsg.Request) kmsg.Response {
		resp, err := c.ask(req)
		if err != nil {
			t.Fatalf("%T %+v: %v", req, req, err)
		}
		d.Learn(resp)
		return resp
	}
	if err := c.createTopic("a", 3); err != nil {
		t.Fatal(err)
	}
	list := &kmsg.MetadataRequest{Version: 12, Topics: []kmsg.MetadataRequestTopic{{Topic: new("a")}}}
	session := randomShareSession{topic: ask(list).(*kmsg.MetadataResponse).Topics[0].TopicID}
	ask(&kmsg.FindCoordinatorRequest{CoordinatorKey: "worker"})
	eventually(t, "start offset of the group", func() bool {
		alter := &kmsg.AlterShareGroupOffsetsRequest{GroupID: "worker",
			Topics: []kmsg.AlterShareGroupOffsetsRequestTopic{{Topic: "a",
				Partitions: []kmsg.AlterShareGroupOffsetsRequestTopicPartition{{}, {Partition: 1}, {Partition: 2}}}}}
		return ask(alter).(*kmsg.AlterShareGroupOffsetsResponse).ErrorCode == 0
	})
	sent, acquired := 0, 0
	for ; sent < 5**randomRequestCount || acquired < 20; sent++ {
		if sent == 500**randomRequestCount {
			t.Fatalf("%d requests acquired only %d ranges", sent, acquired)
		}
		if sent%10 == 0 {
			ask(produceOf("a", int32(sent%3), -1, batchOf("job")))
			ask(list)
		}
		req := d.Request()
		adopted := sent%4 != 0 && session.rewriteForSession(req)
		resp := ask(req)
		if adopted {
			request.VisitErrors(resp, session.advance)
		}
		if r, ok := resp.(*kmsg.ShareFetchResponse); ok {
			for _, topic := range r.Topics {
				for _, p := range topic.Partitions {
					acquired += len(p.AcquiredRecords)
				}
			}
		}
	}
	t.Logf("%d requests acquired %d ranges", sent, acquired)
	if faults := log.with("msg=fault"); len(faults) > 0 {
		t.Fatalf("%d faults, the first: %s", len(faults), faults[0])
	}
}

// randomShareSession is a share session that random requests continue.
type randomShareSession struct {
	topic [16]byte
	epoch int32
}

// rewriteForSession changes a ShareFetch or ShareAcknowledge request so that it continues the session. Its limits and
// acknowledgements stay random.
func (s *randomShareSession) rewriteForSession(req kmsg.Request) bool {
	switch q := req.(type) {
	case *kmsg.ShareFetchRequest:
		q.GroupID, q.MemberID, q.ShareSessionEpoch, q.IsRenewAck = new("worker"), new("m"), s.epoch, false
		for i := range q.Topics {
			q.Topics[i].TopicID = s.topic
		}
		q.MaxWaitMillis = min(q.MaxWaitMillis, 5)
	case *kmsg.ShareAcknowledgeRequest:
		q.GroupID, q.MemberID, q.ShareSessionEpoch = new("worker"), new("m"), s.epoch
		for i := range q.Topics {
			q.Topics[i].TopicID = s.topic
		}
	default:
		return false
	}
	return true
}

func (s *randomShareSession) advance(code *int16, _ **string) {
	if s.epoch++; *code != 0 {
		s.epoch = 0
	}
}
