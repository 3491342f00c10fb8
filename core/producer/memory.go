package producer

import (
	"cmp"
	"slices"

	"odradek/core/record"
)

// EntryBytes is the memory that a State needs for each producer, including its index and its spare capacity.
const EntryBytes = 320

// Evict forgets up to most producers that have not written after the time idleSince, oldest first, and returns their
// number. It never forgets a producer with an open transaction.
func (s *State) Evict(idleSince record.UnixMillis, most int) int {
	evicted := 0
	for evicted < most && s.listed > 0 && s.slots[s.oldest].lastUse <= idleSince {
		s.forget(s.oldest)
		evicted++
	}
	s.shrink()
	return evicted
}

// EvictByTimestamp is like Evict for producers whose last batch is below an offset, but judges them by the timestamp of
// that batch. Use it only for batches whose time of arrival is unknown.
func (s *State) EvictByTimestamp(below record.Offset, idleSince record.UnixMillis, most int) int {
	evicted := 0
	for ; evicted < most && s.listed > 0; evicted++ {
		e := &s.slots[s.oldest].entry
		if last := &e.Batches[max(e.Count-1, 0)]; last.LastOffset >= below || last.Timestamp > idleSince {
			break
		}
		s.forget(s.oldest)
	}
	s.shrink()
	return evicted
}

// byLastOffset returns the indexes of entries in the order in which their producers last wrote.
func byLastOffset(entries []Entry) []int {
	order := make([]int, len(entries))
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(a, b int) int {
		return cmp.Or(cmp.Compare(entries[a].Last().Offset, entries[b].Last().Offset), a-b)
	})
	return order
}

// newSlot adds a slot and returns its index. The built-in append would double the capacity of each small state.
func (s *State) newSlot() int32 {
	if n := len(s.slots); n == cap(s.slots) {
		s.slots = append(make([]slot, 0, n+n/8+1), s.slots...)
	}
	s.slots = append(s.slots, slot{})
	return int32(len(s.slots) - 1)
}

// shrink releases the memory of forgotten producers once a third of the slots is unused.
func (s *State) shrink() {
	if 3*s.Len() >= 2*cap(s.slots) {
		return
	}
	old := *s
	*s = State{slots: make([]slot, 0, old.Len()), forgottenBelow: old.forgottenBelow}
	keep := func(from int32) int32 {
		at := s.take(old.slots[from].entry.ID)
		s.slots[at].entry = old.slots[from].entry
		return at
	}
	for from, left := old.oldest, old.listed; left > 0; from, left = old.slots[from].newer, left-1 {
		s.list(keep(from), old.slots[from].lastUse)
	}
	for from := range int32(len(old.slots)) {
		if since, open := old.open[from]; open {
			s.opened(keep(from), since)
		}
	}
}
