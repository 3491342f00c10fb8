package producer

import (
	"runtime"
	"testing"

	"odradek/core/record"
)

func liveHeap() int {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}

func TestMemoryFollowsTheNumberOfProducers(t *testing.T) {
	const total = 100_000
	for _, each := range []int{20, 130, 5_000, total} {
		states, before := make([]State, total/each), liveHeap()
		for i := range states {
			for id := range each {
				b := batch(record.ProducerID(id), 0, 0, 1)
				states[i].Appended(&b, record.UnixMillis(id))
			}
		}
		if first := batch(0, 0, 0, 1); states[0].Check(&first).Kind != Duplicate {
			t.Errorf("%d producers have displaced the first one", each)
		}
		if used := (liveHeap() - before) / total; used > EntryBytes || used < EntryBytes*2/3 {
			t.Errorf("each of %d producers takes %d bytes, but counts as %d", each, used, EntryBytes)
		}
		for i := range states {
			states[i].Evict(record.UnixMillis(each-2), each)
		}
		if left := liveHeap() - before; left > total*EntryBytes/10 {
			t.Errorf("%d bytes remain after the eviction of all but one of %d producers", left, each)
		}
		runtime.KeepAlive(states)
	}
}

func TestEvictionKeepsOpenTransactions(t *testing.T) {
	var s State
	for id := range record.ProducerID(100) {
		b := batch(id, 0, 0, 1)
		if id == 7 {
			b.Attributes = record.AttrTransactional
		}
		s.Appended(&b, record.UnixMillis(id))
	}
	if evicted := s.Evict(1000, 97); evicted != 97 || !s.Knows(98) || !s.Knows(99) {
		t.Errorf("after %d evictions, the state is %v", evicted, s.Entries())
	}
	if e, since, ok := s.Longest(); !ok || e.ID != 7 || since != 7 {
		t.Errorf("the open transaction is %+v, since %d", e, since)
	}
}
