package runtime

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/internal/strange"
)

// TestStrangeShareRequests sends random requests of share groups only, so that they get as far as acquiring records.
// Each gets a response, and the node logs no fault.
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
	sent, acquired := 0, 0
	for ; sent < 5**strangeRequests || acquired < 3; sent++ {
		if sent == 500**strangeRequests {
			t.Fatalf("%d requests acquired only %d ranges", sent, acquired)
		}
		if sent%10 == 0 {
			ask(produceOf("a", int32(sent%3), -1, batchOf("job")))
			ask(&kmsg.MetadataRequest{Version: 12, Topics: []kmsg.MetadataRequestTopic{{Topic: new("a")}}})
		}
		if r, ok := ask(d.Request()).(*kmsg.ShareFetchResponse); ok {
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
