package store

import (
	"odradek/disk/segment"
	"odradek/disk/vfs"
)

// behindMost is how many pieces wait for the write-behind stage. Further ones are left to their
// file's sync.
const behindMost = 256

// pinUnwritten keeps the files open of which a round has journalled a whole step. Before EndSync:
// until then none of them is closed.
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

// hasten hands the pinned pieces on. Behind the acknowledgements: they would wait for it.
func (l *lane) hasten() {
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

// behindStage sends to the disk what only the journal has made durable, until the sync stage ends.
func (l *lane) behindStage() {
	defer l.store.lanesWG.Done()
	for p := range l.unwritten {
		if h, ok := p.File.(vfs.Hastener); ok {
			h.Hasten(p.Off, p.Len)
		}
		p.Release()
	}
}
