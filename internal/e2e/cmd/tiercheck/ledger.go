package tiercheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"odradek/clientlib"
)

// entry identifies a record by its position, timestamp and value.
type entry struct {
	partition int32
	offset    int64
	timestamp int64
	value     string
}

func (e entry) String() string {
	return fmt.Sprintf("partition %d, offset %d, timestamp %d, value %.24q", e.partition, e.offset, e.timestamp,
		e.value)
}

func compareEntries(a, b entry) int {
	return cmp.Or(cmp.Compare(a.partition, b.partition), cmp.Compare(a.offset, b.offset))
}

func entryOf(r *clientlib.Consumed) entry {
	return entry{r.Partition, r.Offset, r.Timestamp.UnixMilli(), string(r.Value)}
}

// abortedPrefix begins the value of each record whose transaction is aborted.
const abortedPrefix = "aborted"

// ledger holds the acknowledged records of a topic.
type ledger struct {
	topic string

	mu      sync.Mutex
	entries []entry
	err     error // the first produce error
}

// sender is a Producer or a Txn.
type sender interface {
	Produce(context.Context, *clientlib.Message, func(clientlib.Sent, error)) error
}

// send produces a record, and adds it to the ledger when it is acknowledged.
func (l *ledger) send(ctx context.Context, via sender, partition int32, at time.Time, value string) error {
	m := &clientlib.Message{Topic: l.topic, Partition: &partition, Timestamp: at, Value: []byte(value)}
	return via.Produce(ctx, m, func(sent clientlib.Sent, err error) {
		l.mu.Lock()
		defer l.mu.Unlock()
		if l.err = cmp.Or(l.err, err); err == nil {
			l.entries = append(l.entries, entry{partition, sent.Offset, at.UnixMilli(), value})
		}
	})
}

// transact produces the values round-robin to the partitions in one transaction. If the values start with
// abortedPrefix, it flushes them and then aborts the transaction.
func (l *ledger) transact(ctx context.Context, p *clientlib.Producer, at time.Time, values []string) error {
	txn, err := p.Begin(ctx)
	for i := 0; err == nil && i < len(values); i++ {
		err = l.send(ctx, txn, int32(i%partitions), at, values[i])
	}
	if err != nil {
		return err
	}
	if strings.HasPrefix(values[0], abortedPrefix) {
		return errors.Join(p.Flush(ctx), txn.Abort(ctx))
	}
	return txn.Commit(ctx)
}

// readMode specifies the start position and isolation level for one pass over a topic.
type readMode struct {
	offset    int64 // the start offset in each partition
	timestamp int64 // if not 0, start at this timestamp instead
	committed bool
}

func (p readMode) isolation() string {
	if p.committed {
		return "read_committed"
	}
	return "read_uncommitted"
}

// expected returns the records that a pass must read, sorted. Timestamps do not decrease within a partition.
func (l *ledger) expected(p readMode) (out []entry) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, e := range l.entries {
		aborted := p.committed && strings.HasPrefix(e.value, abortedPrefix)
		if e.offset >= p.offset && e.timestamp >= p.timestamp && !aborted {
			out = append(out, e)
		}
	}
	slices.SortFunc(out, compareEntries)
	return out
}

// compareRecords checks that a client received exactly the expected records, in order within each partition.
func compareRecords(got, want []entry) error {
	slices.SortStableFunc(got, func(a, b entry) int { return cmp.Compare(a.partition, b.partition) })
	for i := range min(len(got), len(want)) {
		if got[i] != want[i] {
			return fmt.Errorf("read %v, expected %v", got[i], want[i])
		}
	}
	if len(got) != len(want) || len(want) == 0 {
		return fmt.Errorf("read %d records, expected %d", len(got), len(want))
	}
	return nil
}
