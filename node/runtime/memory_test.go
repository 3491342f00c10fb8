package runtime

import (
	goruntime "runtime"
	"runtime/debug"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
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
