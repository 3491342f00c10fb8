package runtime

import (
	"fmt"
	goruntime "runtime"
	"runtime/debug"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/request"
	"odradek/internal/base/trouble"
)

func TestBudgetFollowsTheMemoryLimit(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(512 << 20)) // 80% of 640 MiB
	for setting, want := range map[string]int64{
		"num.partitions=1": 160 << 20, "queued.max.request.bytes=-1": 160 << 20,
		"queued.max.request.bytes=268435456": 256 << 20,
	} { // any order
		n, _ := running(t, setup{set: []string{setting}})
		if u := n.NetworkUsage(); u.RequestsMax != want || u.ResponsesMax != 80<<20 || u.IdleMax != 20<<20 {
			t.Errorf("%s: %+v", setting, u)
		}
	}
}

func TestBurstBuildsAllTopicsOnce(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	built := 0
	cache := allTopicsCache{query: func(r *contract.Request) (kmsg.Response, bool) {
		built++
		return &kmsg.MetadataResponse{Topics: []kmsg.MetadataResponseTopic{{Topic: &r.Listener}}}, true
	}}
	ask := func(listener string) {
		r := &contract.Request{Body: kmsg.NewPtrMetadataRequest()}
		r.Listener = listener
		resp, _ := cache.answer(r)
		topic := &resp.(*kmsg.MetadataResponse).Topics[0]
		if *topic.Topic != listener || topic.AuthorizedOperations != 0 {
			t.Fatalf("listener %s got another client's response: %+v", listener, topic)
		}
		topic.AuthorizedOperations = 8
	}
	for range 100 {
		ask("INTERNAL")
		ask("EXTERNAL")
	}
	goruntime.GC()
	ask("INTERNAL")
	if built != 3 {
		t.Errorf("built %d responses, want one for each listener, and one after the memory was released", built)
	}
}

func TestLargeCompressedBatchesWaitForASlot(t *testing.T) {
	n, _ := running(t, setup{})
	for n.decoders.TryAcquire("busy") {
	}
	prepare := func(principal string, batch []byte) {
		policy := record.DefaultPolicy()
		policy.Producer = principal
		if _, refusal := n.prepare(&policy, batch, record.NoFrame); refusal != nil {
			t.Error(refusal)
		}
	}
	large, done := compressed(t, record.CodecLZ4, 7<<20), make(chan struct{})
	prepare("busy", compressed(t, record.CodecNone, 100<<10))
	prepare("busy", compressed(t, record.CodecLZ4, 1<<10))
	prepare("other", large)
	before, waiting := n.decoders.Usage()
	go func() { prepare("busy", large); close(done) }()
	for ; waiting == 0; _, waiting = n.decoders.Usage() {
		select {
		case <-done:
			t.Fatal("the batch did not wait")
		case <-time.After(time.Millisecond):
		}
	}
	n.decoders.Release("busy")
	<-done
	if held, _ := n.decoders.Usage(); held != before-1 {
		t.Errorf("%d slots are held, want %d", held, before-1)
	}
}

func TestFetchSessionsFollowTheMemoryLimit(t *testing.T) {
	previous := debug.SetMemoryLimit(64 << 20) // 80% of 80 MiB, of which an eighth holds 34,952 partitions
	n, _ := running(t, setup{})
	debug.SetMemoryLimit(previous)
	c, req := mustDial(t, n), kmsg.NewPtrFetchRequest()
	req.Version, req.SessionEpoch, req.Topics = 11, 0, []kmsg.FetchRequestTopic{{Topic: "t"}}
	for p := range int32(20_000) {
		req.Topics[0].Partitions = append(req.Topics[0].Partitions, kmsg.FetchRequestTopicPartition{Partition: p})
	}
	getsSession := func() bool {
		resp, err := c.ask(req)
		if err != nil {
			t.Fatal(err)
		}
		return resp.(*kmsg.FetchResponse).SessionID != 0
	}
	if first, second := getsSession(), getsSession(); !first || second {
		t.Fatalf("got sessions: %v and %v, want only the first", first, second)
	}
	n.SetAhead(3 * time.Minute)
	if !getsSession() {
		t.Error("an unused session keeps its memory from a new consumer")
	}
}

func TestRejectedGroupsFailHealth(t *testing.T) {
	n, _ := running(t, setup{memory: 16 << 20, set: []string{"offsets.topic.num.partitions=2"}})
	c := mustDial(t, n)
	ask := func(req kmsg.Request) errcode.Code {
		resp, err := c.ask(req)
		if err != nil {
			t.Fatal(err)
		}
		return request.FirstErrorCode(resp)
	}
	if _, err := c.ask(&kmsg.FindCoordinatorRequest{Version: 1, CoordinatorKey: "g"}); err != nil {
		t.Fatal(err)
	}
	deadline := time.Now().Add(time.Minute)
	for i, code := 0, errcode.None; code != errcode.PolicyViolation; i++ {
		code = ask(&kmsg.JoinGroupRequest{Version: 5, Group: fmt.Sprintf("%030000d", i), SessionTimeoutMillis: 600_000,
			ProtocolType: "test", Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "test"}}})
		if time.Now().After(deadline) {
			t.Fatalf("request %d has the result %v", i, code)
		}
	}
	eventually(t, "a critical problem", func() bool {
		return slices.ContainsFunc(n.Assess(), func(p trouble.Trouble) bool {
			return p.Key == "group-memory 1" && p.Urgency == trouble.Now
		})
	})
}
