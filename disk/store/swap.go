package store

import (
	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/disk/segment"
)

// beginSwap starts the next swap of a compacted file, concurrently with other writes. The caller holds dirMu and is
// counted in lanesWG.
func (l *lane) beginSwap() {
	if l.swapping { // BeginSwap would unblock the previous swap's log before that swap is reported
		return
	}
	if s := l.dir.BeginSwap(); s != nil {
		l.swapping = true
		l.store.lanesWG.Go(func() { l.swap(s) })
	}
}

// swap runs swaps one after another until none is ready.
func (l *lane) swap(s *segment.Swap) {
	var events []contract.Event
	for s != nil {
		for s.Step() {
		}
		l.dirMu.Lock()
		events = l.dir.EndSwap(s, events[:0])
		l.publish([]stream.ID{s.ID()})
		l.dirMu.Unlock()
		events = l.tell(events)
		l.dirMu.Lock()
		s = l.dir.BeginSwap() // Only now may the operations that waited for the finished swap continue.
		l.swapping = s != nil
		l.beginTasks()
		l.dirMu.Unlock()
	}
}
