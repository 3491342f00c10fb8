package lag

import (
	"context"
	"errors"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/record"
)

const (
	// maxAgeReads is the maximum number of records that one refresh reads for their timestamps. Later refreshes read
	// the rest.
	maxAgeReads = 200
	// ageReadTimeout limits the time for those reads.
	ageReadTimeout = 2 * time.Second
)

// recordPos identifies the oldest unconsumed record of a group in a partition.
type recordPos struct {
	clientlib.TopicPartition
	offset int64
}

// resolveAges determines the age of unconsumed records that are older than the history of end offsets. It reuses an age
// computed earlier for the same record, and otherwise reads the record's timestamp.
func (r *Reader) resolveAges(ctx context.Context, now time.Time, parts []*Partition) {
	written := make(map[recordPos]time.Time, len(r.written))
	unknown := map[recordPos][]*Partition{}
	for _, p := range parts {
		if p.Lag <= 0 || p.Seconds < 0 {
			continue
		}
		at := recordPos{p.TopicPartition, p.Offset}
		if !p.Longer {
			written[at] = now.Add(-time.Duration(p.Seconds * float64(time.Second)))
		} else if known, ok := r.written[at]; ok {
			written[at] = known
			p.setAge(now, known)
		} else {
			unknown[at] = append(unknown[at], p)
		}
	}
	for at, stamp := range r.read(ctx, unknown) {
		for _, p := range unknown[at] {
			if seen := now.Add(-time.Duration(p.Seconds * float64(time.Second))); stamp.After(seen) {
				stamp = seen // the record existed by then, regardless of its timestamp
			}
			p.setAge(now, stamp)
		}
		written[at] = stamp
	}
	r.written = written
}

func (p *Partition) setAge(now, since time.Time) {
	p.Seconds, p.Longer = now.Sub(since).Seconds(), false
}

// read returns the timestamps of records. It omits records that it cannot read in time.
func (r *Reader) read(ctx context.Context, unknown map[recordPos][]*Partition) map[recordPos]time.Time {
	found := map[recordPos]time.Time{}
	if len(unknown) == 0 || r.client == nil {
		return found
	}
	if r.reads == nil { // a fetch always returns the first batch, which is enough
		k, err := r.client.NewConsumer(clientlib.ConsumerConfig{PartitionMaxBytes: 1, Reset: proto.ResetEarliest})
		if err != nil {
			r.client = nil // the client already has a consumer, so use only the history
			return found
		}
		r.reads = k
	}
	pending := map[clientlib.TopicPartition]recordPos{} // one position per partition at a time
	for at := range unknown {                           // any order: later refreshes read the rest
		if _, ok := pending[at.TopicPartition]; !ok && len(pending) < maxAgeReads {
			pending[at.TopicPartition] = at
			r.reads.Assign(at.Topic, at.Partition, proto.At(record.Offset(at.offset)))
		}
	}
	ctx, cancel := context.WithTimeout(ctx, ageReadTimeout)
	defer cancel()
	for len(pending) > 0 {
		records, err := r.reads.Poll(ctx)
		var of *proto.Error
		var tp clientlib.TopicPartition
		switch {
		case len(records) > 0:
			tp = clientlib.TopicPartition{Topic: records[0].Topic, Partition: records[0].Partition}
			found[pending[tp]] = records[0].Timestamp
		case errors.As(err, &of) && of.Partition >= 0:
			tp = clientlib.TopicPartition{Topic: of.Topic, Partition: of.Partition}
		default: // timed out
			for tp := range pending { // any order: independent
				r.reads.Unassign(tp.Topic, tp.Partition)
			}
			return found
		}
		r.reads.Unassign(tp.Topic, tp.Partition)
		delete(pending, tp)
	}
	return found
}
