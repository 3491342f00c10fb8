package recordcmd

import (
	"fmt"
	"sync"
)

// ackTracker tracks which records of an import the brokers have acknowledged. Its size is bounded by the producer's
// buffer.
type ackTracker struct {
	mu sync.Mutex
	// Guarded by mu.
	unstored   map[int64]int64 // the lines of the records that are in flight or have failed, by sequence number
	sent       int64           // the next sequence number
	stored     int64
	failure    error // the error of the failed record with the lowest line number
	failedLine int64
}

// register adds the record of a line before it is sent, and returns its sequence number.
func (r *ackTracker) register(line int64) int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.unstored == nil {
		r.unstored = map[int64]int64{}
	}
	r.unstored[r.sent] = line
	r.sent++
	return r.sent - 1
}

// unregisterLast removes the latest record, which the producer has not accepted.
func (r *ackTracker) unregisterLast() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sent--
	delete(r.unstored, r.sent)
}

// complete stores the produce result of a record.
func (r *ackTracker) complete(sequence int64, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err == nil {
		delete(r.unstored, sequence)
		r.stored++
	} else if line := r.unstored[sequence]; r.failure == nil || line < r.failedLine {
		r.failure, r.failedLine = err, line
	}
}

// outcome is the state of an import that has ended.
type outcome struct {
	stored      int64
	resumeAfter int64 // all selected records up to this line are stored
	storedLater int64 // records after that line that are stored too
	unconfirmed int64 // records that have failed or have no response
	failure     error
}

// outcome returns the current state. handled is the line up to which all selected records were sent.
func (r *ackTracker) outcome(handled int64) outcome {
	r.mu.Lock()
	defer r.mu.Unlock()
	o := outcome{stored: r.stored, resumeAfter: handled, unconfirmed: int64(len(r.unstored))}
	for sequence, line := range r.unstored {
		if line <= o.resumeAfter {
			o.resumeAfter, o.storedLater = line-1, r.stored-sequence
		}
	}
	if r.failure != nil {
		o.failure = fmt.Errorf("line %d: %w", r.failedLine, r.failure)
	}
	return o
}

// resumeHint describes how to continue an incomplete import. count is the value of -n, or 0.
func (o outcome) resumeHint(count int64) string {
	text := fmt.Sprintf("to continue, run the command again on identical input with --skip-lines %d", o.resumeAfter)
	if left := count - (o.stored - o.storedLater); left > 0 {
		text += fmt.Sprintf(" -n %d", left)
	}
	if o.storedLater > 0 {
		text += fmt.Sprintf("; that duplicates %s that the topic already has from later lines",
			countRecords(o.storedLater))
	}
	if o.unconfirmed > 0 {
		text += fmt.Sprintf("; %s had no acknowledgement, and after a timeout or an interrupt the topic may have them",
			countRecords(o.unconfirmed))
	}
	return text
}
