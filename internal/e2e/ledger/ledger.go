// Package ledger accounts for the records of one application in the client matrix (scripts/e2e client-matrix), and
// compares the results of two brokers. It performs no I/O and reads no clock.
package ledger

import "time"

// Record identifies a record. An application sends the records of a topic in the order of their numbers.
type Record struct {
	Topic  string
	Number int
}

// entry is the history of a record. A zero time means that the step has not happened.
type entry struct {
	sent, answered, read time.Time
	acknowledged         bool
	copies               int
}

type partition struct {
	topic string
	index int32
}

// Ledger collects what an application has sent, what its client has reported, and what the topics hold. It is not safe
// for concurrent use.
type Ledger struct {
	consumed     string // the topic that the application also reads
	entries      map[Record]*entry
	highest      map[partition]int // the highest stored number
	reordered    int
	failures     []string  // of writes
	errors       []string  // all others
	began, ended time.Time // of the event
}

// New returns an empty ledger for an application that consumes one of its topics.
func New(consumed string) *Ledger {
	return &Ledger{consumed: consumed, entries: map[Record]*entry{}, highest: map[partition]int{}}
}

// BeginEvent ends the warm-up. Earlier errors and stalls do not count, but earlier records do.
func (l *Ledger) BeginEvent(at time.Time) { l.began, l.failures, l.errors = at, nil, nil }

// EndEvent marks the time after which the client must answer a send for the event to count as exercised.
func (l *Ledger) EndEvent(at time.Time) { l.ended = at }

// Send records that the application has passed a record to its client.
func (l *Ledger) Send(r Record, at time.Time) { l.entries[r] = &entry{sent: at} }

// Sent reports whether Send was called for a record. Acknowledge, Fail, Read and Store accept only such records.
func (l *Ledger) Sent(r Record) bool { return l.entries[r] != nil }

// Acknowledge records that the client has reported a successful write.
func (l *Ledger) Acknowledge(r Record, at time.Time) {
	l.entries[r].answered, l.entries[r].acknowledged = at, true
}

// Fail records that the client has reported a failed write. The topic may or may not hold the record.
func (l *Ledger) Fail(r Record, at time.Time, message string) {
	l.entries[r].answered = at
	l.failures = append(l.failures, message)
}

// Error records an error that has reached the application, and is not the result of a write.
func (l *Ledger) Error(message string) { l.errors = append(l.errors, message) }

// Read records that the consumer has received a record. A consumer group may deliver a record again.
func (l *Ledger) Read(r Record, at time.Time) {
	if e := l.entries[r]; e.read.IsZero() {
		e.read = at
	}
}

// Store records a copy of a record in a partition. Call it in the order of the partition's offsets.
func (l *Ledger) Store(r Record, index int32) {
	e, p := l.entries[r], partition{r.Topic, index}
	if e.copies++; e.copies == 1 && r.Number < l.highest[p] {
		l.reordered++
	}
	l.highest[p] = max(l.highest[p], r.Number)
}

// Unanswered counts the records with a number below the limit whose write has neither succeeded nor failed.
func (l *Ledger) Unanswered(limit int) (count int) {
	for r, e := range l.entries {
		if r.Number < limit && e.answered.IsZero() {
			count++
		}
	}
	return count
}

// Unread counts the stored records of the consumed topic that the consumer has not received.
func (l *Ledger) Unread() (count int) {
	for r, e := range l.entries {
		if l.awaitsConsumer(r, e) {
			count++
		}
	}
	return count
}

func (l *Ledger) awaitsConsumer(r Record, e *entry) bool {
	return r.Topic == l.consumed && e.copies > 0 && e.read.IsZero()
}

// Working reports whether each topic has acknowledged a record, and the consumer has received one.
func (l *Ledger) Working() bool {
	acknowledged, read := map[string]bool{}, false
	for r, e := range l.entries {
		acknowledged[r.Topic] = acknowledged[r.Topic] || e.acknowledged
		read = read || !e.read.IsZero()
	}
	for _, ok := range acknowledged {
		if !ok {
			return false
		}
	}
	return read
}

// Result closes the accounts. Pass every stored record to Store first.
func (l *Ledger) Result() Result {
	result := Result{Reordered: l.reordered, Failed: l.failures, Errors: l.errors}
	var before, after bool
	for r, e := range l.entries {
		answered := !e.answered.IsZero()
		result.Repeated += max(0, e.copies-1)
		if e.acknowledged {
			result.Acknowledged++
		}
		if e.acknowledged && e.copies == 0 {
			result.Lost++
		}
		if !answered {
			result.Stuck++
		} else if l.awaitsConsumer(r, e) {
			result.Unread++
		}
		if e.sent.Before(l.began) {
			before = before || e.acknowledged
		} else if answered {
			after = after || !l.ended.IsZero() && !e.sent.Before(l.ended)
			result.WriteStall = max(result.WriteStall, e.answered.Sub(e.sent))
			if !e.read.IsZero() {
				result.ReadStall = max(result.ReadStall, e.read.Sub(e.sent))
			}
		}
	}
	switch {
	case !before:
		result.NotExercised = "no record was acknowledged before the event"
	case !after:
		result.NotExercised = "no write was answered after the event"
	}
	return result
}
