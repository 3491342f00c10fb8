package apply

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/internal/admin/apply/plan"
)

func TestNameBatchesFitIntoRequests(t *testing.T) {
	for _, length := range []int{1, 30, 249} {
		names := slices.Repeat([]string{strings.Repeat("n", length)}, 12_000)
		groups := nameBatches(names, metadataOverhead)
		req := &kmsg.MetadataRequest{Version: 12}
		for _, name := range groups[0] {
			req.Topics = append(req.Topics, kmsg.MetadataRequestTopic{Topic: &name})
		}
		size := len(req.AppendTo(nil))
		if size > 63<<10 || size < 50<<10 || len(slices.Concat(groups...)) != len(names) {
			t.Errorf("names of %d bytes: a request of %d bytes in %d groups", length, size, len(groups))
		}
	}
}

func TestBatchesRespectTheRecordLimit(t *testing.T) {
	var changes []plan.Change
	for i := range 1000 {
		id := plan.ID{Kind: plan.KindTopic, Name: fmt.Sprint(i)}
		changes = append(changes, plan.Change{Action: plan.Create, ID: id, Partitions: int32(i % 2 * 100)})
	}
	changes = append(changes, plan.Change{Action: plan.Delete, ID: plan.ID{Kind: plan.KindTopic, Name: "old"}})
	groups := batches(changes, 100)
	for _, group := range groups {
		if len(group)*101 > 10_000 || group[0].Action != group[len(group)-1].Action {
			t.Errorf("a batch of %d changes from %v to %v", len(group), group[0], group[len(group)-1])
		}
	}
	if len(groups) > 15 || !reflect.DeepEqual(slices.Concat(groups...), changes) {
		t.Errorf("%d batches, which must hold all changes in order", len(groups))
	}
}
