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
	// agesMax is how many records one look reads at most, to know their age. What is left has its
	// turn in the next ones.
	agesMax = 200
	// agesTime bounds that.
	agesTime = 2 * time.Second
)

// place is a record by where it lies: the first one that a group has not read.
type place struct {
	clientlib.TopicPartition
	offset int64
}

// settle says for how long records have waited that were there before the first look, or before
// what is remembered: what was known of them once holds on, and of others their own time tells.
func (r *Reader) settle(ctx context.Context, now time.Time, parts []*Partition) {
	written := make(map[place]time.Time, len(r.written))
	unknown := map[place][]*Partition{}
	for _, p := range parts {
		if p.Lag <= 0 || p.Seconds < 0 {
			continue
		}
		at := place{p.TopicPartition, p.Offset}
		if !p.Longer {
			written[at] = now.Add(-time.Duration(p.Seconds * float64(time.Second)))
		} else if known, ok := r.written[at]; ok {
			written[at] = known
			p.waits(now, known)
		} else {
			unknown[at] = append(unknown[at], p)
		}
	}
	for at, stamp := range r.read(ctx, unknown) {
		for _, p := range unknown[at] {
			if seen := now.Add(-time.Duration(p.Seconds * float64(time.Second))); stamp.After(seen) {
				stamp = seen // it was there then, whatever its own time says
			}
			p.waits(now, stamp)
		}
		written[at] = stamp
	}
	r.written = written
}

func (p *Partition) waits(now, since time.Time) {
	p.Seconds, p.Longer = now.Sub(since).Seconds(), false
}

// read returns the times of records. Those that cannot be read in time are left out.
func (r *Reader) read(ctx context.Context, unknown map[place][]*Partition) map[place]time.Time {
	found := map[place]time.Time{}
	if len(unknown) == 0 || r.client == nil {
		return found
	}
	if r.reads == nil { // the whole first batch comes in any case, and no more is needed
		k, err := r.client.NewConsumer(clientlib.ConsumerConfig{PartitionMaxBytes: 1, Reset: proto.ResetEarliest})
		if err != nil {
			r.client = nil // it reads something else: ages stay what looks tell
			return found
		}
		r.reads = k
	}
	asked := map[clientlib.TopicPartition]place{} // a partition is read at one place at a time
	for at := range unknown {                     // any order: the others have their turn
		if _, ok := asked[at.TopicPartition]; !ok && len(asked) < agesMax {
			asked[at.TopicPartition] = at
			r.reads.Assign(at.Topic, at.Partition, proto.At(record.Offset(at.offset)))
		}
	}
	ctx, cancel := context.WithTimeout(ctx, agesTime)
	defer cancel()
	for len(asked) > 0 {
		records, err := r.reads.Poll(ctx)
		var of *proto.Error
		var tp clientlib.TopicPartition
		switch {
		case len(records) > 0:
			tp = clientlib.TopicPartition{Topic: records[0].Topic, Partition: records[0].Partition}
			found[asked[tp]] = records[0].Timestamp
		case errors.As(err, &of) && of.Partition >= 0:
			tp = clientlib.TopicPartition{Topic: of.Topic, Partition: of.Partition}
		default: // time is up
			for tp := range asked { // any order: each by itself
				r.reads.Unassign(tp.Topic, tp.Partition)
			}
			return found
		}
		r.reads.Unassign(tp.Topic, tp.Partition)
		delete(asked, tp)
	}
	return found
}
