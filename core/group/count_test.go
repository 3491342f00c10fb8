package group

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Counting the groups over several calls gives the same result as counting them in one call. The totals include deleted
// and expired offsets.
func TestCountGroupsByState(t *testing.T) {
	config := Defaults()
	config.InitialDelayMs = 0 // so that no session expires during the setup
	b := newBroker(t, config)
	b.stableGroup("stable", 3)
	b.inState("preparing", PreparingRebalance)
	b.joinedGroup("completing", 2)
	b.inState("empty", Empty)
	for i, id := range []string{"simple", "simpler", "simplest"} {
		for p := range int32(i + 1) {
			b.send(commit(id, "", -1, "alpha", p, 1))
		}
	}
	want := Tally{States: [Dead]int64{Empty: 4, PreparingRebalance: 1, CompletingRebalance: 1, Stable: 1}, Offsets: 6}
	for _, g := range b.shard.order {
		if g.members != nil {
			want.Members += int64(len(g.members.joinOrder))
		}
	}
	for _, step := range []int{100, 7, 3} {
		var got Tally
		calls := 0
		for at, more := 0, true; more; calls++ {
			n := step
			at, more = b.shard.Count(at, &n, &got)
		}
		if got != want || calls != (7+step-1)/step {
			t.Errorf("by %d in %d calls: %+v, want %+v", step, calls, got, want)
		}
	}
	if want.Members < 6 {
		t.Errorf("there are %d members", want.Members)
	}
	totals := b.shard.Totals()
	b.send(&kmsg.OffsetDeleteRequest{Group: "simplest", Topics: []kmsg.OffsetDeleteRequestTopic{
		{Topic: "alpha", Partitions: []kmsg.OffsetDeleteRequestTopicPartition{{Partition: 0}}}}})
	b.send(&kmsg.DeleteGroupsRequest{Version: 2, Groups: []string{"simpler", "empty"}})
	b.advance(b.in.Config.Groups.RetentionMs + 2*b.config.RetentionCheckMs)
	totals.Deleted, totals.Expired = totals.Deleted+3, totals.Expired+3 // the offsets of "simplest" and "simple" expire
	if got := b.shard.Totals(); got != totals || got.Committed != 6 || got.Rebalances < 2 {
		t.Errorf("totals are %+v, want %+v", got, totals)
	}
}
