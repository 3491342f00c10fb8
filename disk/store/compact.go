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

var errLogDeleted = errors.New("the log no longer exists")

// maxCompactionPause limits the pause after each written chunk, so that a disk that is slow for another reason cannot
// stall a compaction indefinitely.
const maxCompactionPause = 20 * time.Millisecond

// compact runs a compaction in small steps, throttled to the rate in its plan. It takes a lock only to hand over a
// finished file. The core requests one compaction at a time.
func (s *Store) compact(job *contract.Job) {
	l, c, err := s.startCleaning(job)
	if err != nil {
		s.complete([]contract.Event{{Kind: contract.EvCompacted, Stream: job.Stream, Job: job.ID, Compacted: &contract.Compacted{Err: errcode.OffsetNotAvailable, Why: err.Error(), File: record.NoOffset}}})
		return
	}
	began, total := time.Now(), int64(0)
	for {
		if s.jobs[backgroundReaders].ended() {
			c.End("the node is shutting down")
			return
		}
		bytes, notify := c.Step()
		total += bytes
		if flushed := time.Now(); c.Flush() {
			// Pause for as long as the flush took, so that other work gets half of the disk time.
			time.Sleep(min(time.Since(flushed), maxCompactionPause))
		}
		for wait := job.Compact.Rate < 1<<40; wait && !s.jobs[backgroundReaders].ended(); {
			left := total/job.Compact.Rate*1000 + total%job.Compact.Rate*1000/job.Compact.Rate - time.Since(began).Milliseconds()
			if wait = left > 0; wait {
				time.Sleep(min(time.Duration(left)*time.Millisecond, 100*time.Millisecond))
			}
		}
		if !notify {
			runtime.Gosched() // Otherwise a goroutine that becomes runnable could wait for up to 10 ms.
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

// startCleaning starts a compaction of the log's current segments.
func (s *Store) startCleaning(job *contract.Job) (*lane, *segment.Cleaning, error) {
	of, v, ok := s.view(job.Stream)
	if !ok {
		return nil, nil, errLogDeleted
	}
	defer s.unview(of)
	c, err := of.lane.dir.Clean(&v, job.Compact, s.codec)
	return of.lane, c, err
}
