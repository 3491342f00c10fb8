package store

import (
	"errors"
	"runtime"
	"time"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/disk/segment"
)

var errGone = errors.New("the log no longer exists")

// restMost bounds the rest after a piece was written: a disk that is slow for another reason does not hold up a compaction for ever.
const restMost = 20 * time.Millisecond

// compact carries a compaction out, piece by piece and no faster than its plan says. It holds no lock but to hand over a file that is finished. The core asks for one at a time.
func (s *Store) compact(job *contract.Job) {
	l, c, err := s.cleaning(job)
	if err != nil {
		s.complete([]contract.Event{{Kind: contract.EvCompacted, Stream: job.Stream, Job: job.ID, Compacted: &contract.Compacted{Err: errcode.OffsetNotAvailable, Why: err.Error(), File: record.NoOffset}}})
		return
	}
	began, total := time.Now(), int64(0)
	for {
		if s.jobs.ended() {
			c.End("the node is shutting down")
			return
		}
		bytes, tell := c.Step()
		total += bytes
		if flushed := time.Now(); c.Flush() {
			time.Sleep(min(time.Since(flushed), restMost)) // half of the time the disk is there for others
		}
		for wait := job.Compact.Rate < 1<<40; wait && !s.jobs.ended(); {
			left := total/job.Compact.Rate*1000 + total%job.Compact.Rate*1000/job.Compact.Rate - time.Since(began).Milliseconds()
			if wait = left > 0; wait {
				time.Sleep(min(time.Duration(left)*time.Millisecond, 100*time.Millisecond))
			}
		}
		if !tell {
			runtime.Gosched() // who is woken up while it works would else wait for up to 10 ms
			continue
		}
		l.dirMu.Lock()
		events := l.dir.Keep(job.ID, c, nil)
		l.dirMu.Unlock()
		last := events[len(events)-1].Compacted
		s.complete(events)
		if last.Done || last.Err != errcode.None {
			return
		}
	}
}

// cleaning begins a compaction of a stream as it is now.
func (s *Store) cleaning(job *contract.Job) (*lane, *segment.Cleaning, error) {
	of, v, ok := s.view(job.Stream)
	if !ok {
		return nil, nil, errGone
	}
	defer s.unview(of)
	c, err := of.lane.dir.Clean(&v, job.Compact, s.codec)
	return of.lane, c, err
}
