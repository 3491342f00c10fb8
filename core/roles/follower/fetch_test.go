package follower

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/replica/fetcher"
	"odradek/core/stream"
)

// copier is a node whose one partition copies from a leader, in a session: that is the node itself,
// of which nothing is asked.
func copier(t *testing.T) (*node, *replica.Replica, *fetcher.Fetcher) {
	c, rep := newNode(t)
	c.follower.CopyFromLeader(rep)
	return c, rep, c.nameAll(t)
}

// nameAll has the one fetcher name in its session whatever has changed.
func (c *node) nameAll(t *testing.T) *fetcher.Fetcher {
	t.Helper()
	due := c.replica.Fetchers.Due()
	if len(due) != 1 {
		t.Fatalf("%d fetchers are to fetch", len(due))
	}
	c.replica.Fetchers.Fetch(due[0], &fetcher.Broker{Config: &c.Config.Replication}, c.replica.Position)
	c.follower.Fetched(due[0], &kmsg.FetchResponse{SessionID: 7})
	return due[0]
}

// delays reports whether a fetch is delayed by what is done.
func (c *node) delays(do func()) bool {
	before := c.Timers.Len()
	do()
	return c.Timers.Len() > before
}

// named lists the partitions that the fetches of a Step name, and counts those fetches.
func (c *node) named() (ids []stream.ID, fetches int) {
	c.follower.FetchSlice()
	for i := range c.Effects.Calls {
		req, ok := c.Effects.Calls[i].Body.(*kmsg.FetchRequest)
		if !ok {
			continue
		}
		fetches++
		for _, t := range req.Topics {
			for _, p := range t.Partitions {
				ids = append(ids, stream.ID{Topic: t.TopicID, Partition: p.Partition})
			}
		}
	}
	c.Effects.Calls = nil
	return ids, fetches
}

// An epoch in which this replica led and wrote nothing stands at the end of its log. Where its
// leader says that the logs part before, there is no record to cut, but the epoch goes: else the
// same is asked, and answered, for ever.
func TestPartedInAnEmptyEpoch(t *testing.T) {
	c, rep, f := copier(t)
	before := rep.Epochs.Latest()
	rep.Epochs.Assign(before+3, rep.Ends.Log)
	parted := func() { c.follower.truncateToDivergence(rep, before, rep.Ends.Log, 0) }
	if delayed := c.delays(parted); delayed || rep.Cutting() || rep.Epochs.Latest() != before {
		t.Fatalf("cut: %t; the last epoch is %d, before it was %d; delayed: %t", rep.Cutting(), rep.Epochs.Latest(),
			before, delayed)
	}
	if ids, fetches := c.named(); fetches != 1 || !slices.Equal(ids, []stream.ID{rep.ID}) {
		t.Fatalf("%d fetches, of %v", fetches, ids)
	}
	c.follower.Fetched(f, &kmsg.FetchResponse{SessionID: 7})
	if !c.delays(parted) { // that did not help
		t.Error("an answer that does not fit is asked for again at once")
	}
}

// A copy of a compacted log may begin with offsets that have no batch any more: one without records
// stands for them.
func TestCopyBeginsWithAGap(t *testing.T) {
	c, rep, _ := copier(t)
	rep.Epochs.TruncateTo(0)
	next := record.Batch{BaseOffset: rep.Ends.Log + 5}
	if err := c.follower.fillGap(rep, &next); err != nil || rep.Ends.Log != next.BaseOffset ||
		len(c.Effects.Disk) == 0 {
		t.Errorf("%v: the log ends at %d, %+v", err, rep.Ends.Log, c.Effects.Disk)
	}
}
