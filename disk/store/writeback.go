package store

import (
	"odradek/disk/segment"
	"odradek/disk/vfs"
)

// writebackQueueSize is the number of ranges that can wait for writeback. Any more are left to their file's next sync.
const writebackQueueSize = 256

// pinUnwritten pins the files for which a group commit has journaled a whole writeback step. Call it before EndSync,
// which is the earliest point at which such a file can be closed.
func (l *lane) pinUnwritten(r *segment.Round) {
	var few [8]segment.Unwritten
	pieces := r.Unwritten(few[:0])
	if len(pieces) == 0 {
		return
	}
	s := l.store
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range pieces {
		if h := s.handles[p.File]; h != nil {
			h.pins++
			l.pinned = append(l.pinned, Pin{File: p.File, Off: p.Off, Len: p.Len, s: s, h: h})
		}
	}
}

// queueWriteback passes the pinned ranges to the writeback stage. Call it after the acknowledgements, so that it does
// not delay them.
func (l *lane) queueWriteback() {
	for _, p := range l.pinned {
		select {
		case l.unwritten <- p:
		default:
			p.Release()
		}
	}
	clear(l.pinned)
	l.pinned = l.pinned[:0]
}

// writebackStage starts the writeback of data that is durable only in the journal. It runs until the sync stage ends.
func (l *lane) writebackStage() {
	defer l.store.lanesWG.Done()
	for p := range l.unwritten {
		if h, ok := p.File.(vfs.Hastener); ok {
			h.Hasten(p.Off, p.Len)
		}
		p.Release()
	}
}
