package store

import (
	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/disk/segment"
)

// beginSwap has the next compacted file take its place, beside all that is written meanwhile. Caller holds dirMu, and belongs to lanesWG.
func (l *lane) beginSwap() {
	if l.swapping { // BeginSwap would release the previous swap's log before that swap is reported
		return
	}
	if s := l.dir.BeginSwap(); s != nil {
		l.swapping = true
		l.store.lanesWG.Go(func() { l.swap(s) })
	}
}

// swap makes the steps of one swap after another until none is to be made.
func (l *lane) swap(s *segment.Swap) {
	var events []contract.Event
	for s != nil {
		for s.Step() {
		}
		l.dirMu.Lock()
		events = l.dir.EndSwap(s, events[:0])
		l.publish([]stream.ID{s.ID()})
		l.dirMu.Unlock()
		l.awaitTruncations()
		events = l.tell(events)
		l.dirMu.Lock()
		s = l.dir.BeginSwap() // what waited for the one that has ended may go on only now
		l.swapping = s != nil
		l.unblock()
		l.dirMu.Unlock()
	}
}
