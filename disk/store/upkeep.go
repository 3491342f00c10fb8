package store

import (
	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/disk/segment"
	"odradek/disk/segment/routing"
)

// host implements segment.Host for the jobs that move, scrub and repair logs.
type host struct{ *Store }

func (h host) View(id stream.ID) (segment.View, func(), bool) { return h.viewed(id) }

func (h host) Dir(id stream.DirID) *segment.Dir { return h.dirs[id].dir }

func (h host) With(dir stream.DirID, id stream.ID, do func(*segment.Dir)) {
	l := h.dirs[dir]
	l.dirMu.Lock()
	defer l.dirMu.Unlock()
	do(l.dir)
	if _, here := l.dir.View(id); here {
		l.publish([]stream.ID{id})
	} else {
		l.publish(nil)
	}
}

// Futures returns the unfinished copies of moves between log directories that Open found.
func (s *Store) Futures() []contract.Future { return s.futures }

// laneOf returns the queue of the log directory that holds an operation's log, or nil if the operation is held back.
// The caller holds routeMu.
func (s *Store) laneOf(op *contract.DiskOp) *lane {
	dir, ok := s.router.Route(op)
	if !ok {
		return nil
	}
	if op.Stream == stream.Metadata && dir == contract.MetadataDir {
		return s.metadata
	}
	if routing.Holds(op) {
		s.holds.Add(1)
	}
	return s.dirs[dir]
}

// resumeHeldStreams resumes the logs whose later operations were held back by one of the executed ops. For a move,
// it first starts the handover. The caller holds dirMu.
func (l *lane) resumeHeldStreams(ops []contract.DiskOp) {
	for i := range ops {
		switch op := &ops[i]; {
		case op.Kind == contract.DiskMove:
			go l.store.handOver(l.dir.HandOver(op))
		case op.Returns:
			l.store.resume(op.Stream)
			l.store.holds.Done()
		}
	}
}

// handOver replaces a log with its copy, concurrently with writes to other logs.
func (s *Store) handOver(h *segment.Handover) {
	defer s.holds.Done()
	for h.Step(s.upkeep) {
	}
	id, dir, events := h.End()
	s.routeMu.Lock()
	s.router.Found(id, dir)
	s.routeMu.Unlock()
	s.resume(id)
	s.complete(events)
}

// resume queues the operations of a log that were held back.
func (s *Store) resume(id stream.ID) {
	s.routeMu.Lock()
	defer s.routeMu.Unlock()
	ops := s.router.Release(id)
	for i := range ops {
		if l := s.laneOf(&ops[i]); l != nil {
			l.queueMu.Lock()
			l.push(&ops[i])
			l.wakeWriters()
			l.making.Signal()
			l.queueMu.Unlock()
		}
	}
}
