package fetcher

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/record"
	"odradek/core/stream"
)

var (
	regularKey = Key{Leader: 2}
	catchUpKey = Key{Leader: 2, CatchingUp: true}
)

// addReassigned adds partitions as a reassignment would.
func (n *node) addReassigned(count int32) (ids []stream.ID) {
	for i := range count {
		id := stream.ID{Topic: record.UUID{1}, Partition: i}
		n.positions[id] = Position{ID: id, Adding: true}
		ids = append(ids, n.add(i, 2))
	}
	return ids
}

// catchUpOnce runs one catch-up fetch with the given high watermarks, and returns the requested partitions.
func (n *node) catchUpOnce(
	throttle Throttle, committed func(partition int32) record.Offset,
) (requested []int32, bytes int32) {
	f := n.fetchers[catchUpKey]
	by := Broker{Config: &config.Replication{WaitMs: 500, MaxBytes: 100, ResponseMaxBytes: 10_000}}
	req, _ := n.CatchUp(f, &by, n.position, throttle)
	if req == nil {
		return nil, 0
	}
	for _, t := range req.Topics {
		for _, p := range t.Partitions {
			requested, bytes = append(requested, p.Partition), bytes+p.PartitionMaxBytes
			id := stream.ID{Topic: t.TopicID, Partition: p.Partition}
			n.partitions[id].endAfterResponse = record.NoOffset // as if the log had grown
			n.Progress(n.positions[id], committed(p.Partition), n.responseBytes)
		}
	}
	n.respond(f, kmsg.NewPtrFetchResponse())
	return requested, bytes
}

func TestCatchUpIsLimitedToTenPartitions(t *testing.T) {
	n := newNode()
	ids := n.addReassigned(13)
	committed := func(partition int32) record.Offset { return 100 - record.Offset(partition) }
	if requested, _ := n.catchUpOnce(Throttle{}, committed); len(requested) != 13 {
		t.Fatalf("while the lags are unknown: %v", requested)
	}
	if requested, bytes := n.catchUpOnce(Throttle{}, committed); !slices.Equal(requested,
		[]int32{12, 11, 10, 9, 8, 7, 6, 5, 4, 3}) ||
		bytes != 10_000 {
		t.Fatalf("%v were requested, %d bytes; want the ten smallest, and a whole response", requested, bytes)
	}
	n.positions[ids[12]] = Position{ID: ids[12], Adding: true, End: 88}
	n.catchUpOnce(Throttle{}, committed)
	if requested, _ := n.catchUpOnce(Throttle{}, committed); requested[9] != 2 ||
		n.partitions[ids[12]].fetcher.Key != regularKey {
		t.Fatalf("when one has caught up: %v, and it is with %+v", requested, n.partitions[ids[12]].fetcher.Key)
	}
}

func TestOnlyThrottledReplicasWait(t *testing.T) {
	n := newNode()
	n.addReassigned(3)
	throttle := Throttle{Holds: func(id stream.ID) bool { return id.Partition > 0 }}
	behind := func(int32) record.Offset { return 100 }
	if requested, _ := n.catchUpOnce(throttle, behind); !slices.Equal(requested, []int32{0}) {
		t.Errorf("while the throttle is exhausted: %v", requested)
	}
	throttle = Throttle{Holds: func(stream.ID) bool { return true }, Bytes: 60}
	if requested, bytes := n.catchUpOnce(throttle, behind); len(requested) != 3 || bytes != 60 {
		t.Errorf("when it has 60 bytes: %v, %d bytes", requested, bytes)
	}
}

func TestThrottledFetchRequestsOnlyEnoughPartitions(t *testing.T) {
	n := newNode()
	n.addReassigned(6)
	committed := func(partition int32) record.Offset { return 10 * record.Offset(partition+1) }
	n.responseBytes = 100 // bytes per offset, so the lags are 1,000 bytes, 2,000 bytes, and so on
	for _, c := range []struct {
		portion int64
		want    []int32
	}{
		{1, []int32{0, 1, 2, 3, 4, 5}}, // the lags are still unknown
		{1000, []int32{0, 5}},
		{1001, []int32{0, 1, 5}},
		{7000, []int32{0, 1, 2, 3, 5}},
	} {
		throttle := Throttle{Holds: func(id stream.ID) bool { return id.Partition < 5 }, Bytes: c.portion}
		if requested, _ := n.catchUpOnce(throttle, committed); !slices.Equal(requested, c.want) {
			t.Errorf("a portion of %d bytes: %v were requested, want %v", c.portion, requested, c.want)
		}
	}
	n.responseBytes = 0
	throttle := Throttle{Holds: func(stream.ID) bool { return true }, Bytes: 1000}
	n.catchUpOnce(throttle, committed)
	if requested, _ := n.catchUpOnce(throttle, committed); !slices.Equal(requested, []int32{0, 1}) {
		t.Errorf("after an empty response: %v", requested)
	}
}

// A partition whose fetches fail must not use up the allowance, even if the other partition has failed before.
func TestFailingPartitionsShareTheThrottle(t *testing.T) {
	n := newNode()
	ids := n.addReassigned(2)
	n.responseBytes = 100
	committed := func(partition int32) record.Offset { return 10 * record.Offset(partition+1) }
	throttle := Throttle{Holds: func(stream.ID) bool { return true }, Bytes: 1}
	n.catchUpOnce(throttle, committed)
	for _, id := range []stream.ID{ids[1], ids[0], ids[0]} {
		n.TimerDue(n.Delay(id), n.position)
	}
	if requested, _ := n.catchUpOnce(throttle, committed); !slices.Equal(requested, []int32{1}) {
		t.Errorf("%v were requested, want the partition with fewer errors", requested)
	}
}

// A replica that lags after a restart moves to the catch-up fetcher, with a longer grace period each time it returns. A
// replica in the ISR never moves.
func TestLaggingReplicaMovesToCatchUpFetcher(t *testing.T) {
	n := newNode()
	id := n.add(0, 2)
	responses := func() (count int) {
		for ; n.partitions[id].fetcher.Key == regularKey && count < 50; count++ {
			n.Progress(n.positions[id], 100, 1)
		}
		return count
	}
	for _, want := range []int{1, 5, 13} {
		if got := responses(); got != want {
			t.Fatalf("the replica moved after %d responses, want %d", got, want)
		}
		n.catchUpOnce(Throttle{}, func(int32) record.Offset { return 0 })
		n.catchUpOnce(Throttle{}, nil)
	}
	n.positions[id] = Position{ID: id, InSync: true}
	if got := responses(); got != 50 {
		t.Fatalf("a member of the ISR leaves after %d responses", got)
	}
}

func TestErrorsFromLaggingLeaderAreRetriedWithBackoff(t *testing.T) {
	n := newNode()
	id := n.add(0, 2)
	slow := n.Delay(id)
	for _, want := range []int64{2, 4, 8} {
		if timer, wait := n.DelayBriefly(id); timer != slow || wait != want {
			t.Fatalf("timer %d in %d ms, want %d in %d", timer, wait, slow, want)
		}
	}
	n.add(0, 2) // in a new leader epoch
	if _, wait := n.DelayBriefly(id); wait != 2 {
		t.Fatalf("the next leader is asked again after %d ms", wait)
	}
}

func TestPartitionWithoutProgressIsRequestedLast(t *testing.T) {
	n := newNode()
	n.partitions[n.addReassigned(2)[0]].setbacks = 1
	requested, _ := n.catchUpOnce(Throttle{}, func(int32) record.Offset { return 100 })
	if !slices.Equal(requested, []int32{1, 0}) {
		t.Errorf("the order is %v", requested)
	}
}

func TestCaughtUpPartitionReturnsToItsRegularFetcher(t *testing.T) {
	n := newNode()
	id, third := n.addReassigned(1)[0], Key{Leader: 2, Index: 2}
	n.Add(third, n.positions[id])
	if got := n.partitions[id].fetcher.Key; got != catchUpKey {
		t.Fatalf("the new replica is with %+v, want the only catch-up fetcher", got)
	}
	n.positions[id] = Position{ID: id, Adding: true, End: 88}
	for range 2 {
		n.catchUpOnce(Throttle{}, func(int32) record.Offset { return 88 })
	}
	if got := n.partitions[id].fetcher.Key; got != third {
		t.Errorf("the replica is with %+v, want %+v", got, third)
	}
}
