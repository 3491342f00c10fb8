package console

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/record"
)

// Budget of one page of messages.
const (
	shownMax    = 50
	searchTime  = 5 * time.Second
	searchBytes = 64 << 20
	fetchBytes  = 1 << 20 // at a time: the console may live in the broker's process
	oneBatch    = 1       // byte of a partition: its first batch comes whole in any case
	chunkFirst  = 50      // records of a partition that are looked at first, from the end backwards
	chunkMost   = 50_000
	foundBytes  = 256 // that a match costs in addition to its data
)

// search looks for records of a topic.
type search struct {
	topic  string
	filter filter
	want   int             // records that are to be found
	from   map[int32]int64 // first offset of each partition that is looked at
	to     map[int32]int64 // first that is not

	decoder *decoder
	stored  bool // found has the stored bytes, although the filter applies to the decoded ones

	looked int
	bytes  int64
	oldest time.Time // of what was looked at
	latest time.Time
	found  []clientlib.Consumed
	over   bool // the budget is spent
}

// reader reads ranges of partitions, with a client of its own: a client has one consumer.
type reader struct {
	client   *clientlib.Client
	consumer *clientlib.Consumer
}

func (s *session) reader(bytes int32, committed bool) (*reader, error) {
	client, err := clientlib.New(s.config)
	if err != nil {
		return nil, err
	}
	k, err := client.NewConsumer(clientlib.ConsumerConfig{MaxBytes: fetchBytes, PartitionMaxBytes: bytes,
		MaxWait: 50 * time.Millisecond, Reset: proto.ResetEarliest,
		ReadCommitted: committed})
	if err != nil {
		client.Close()
		return nil, err
	}
	return &reader{client, k}, nil
}

// verdict is what is to be done after a record.
type verdict uint8

const (
	goOn          verdict = iota
	stopPartition         // no more of this partition; the record counts as read
	stop                  // nothing more; the record does not
)

// read gives each record of the ranges to take, and returns where each partition was left: at the end of its range, unless take or ctx ended it before.
func (k *reader) read(ctx context.Context, topic string, from, to map[int32]int64, take func(*clientlib.Consumed) verdict) (map[int32]int64, error) {
	at := map[int32]int64{}
	open := map[int32]bool{}
	for partition, first := range from { // any order: all are read
		if at[partition] = first; first < to[partition] {
			open[partition] = true
			k.consumer.Assign(topic, partition, proto.At(record.Offset(first)))
		}
	}
	end := func(partition int32) {
		delete(open, partition)
		k.consumer.Unassign(topic, partition)
	}
	defer func() {
		for partition := range open { // any order, likewise
			k.consumer.Unassign(topic, partition)
		}
	}()
	for len(open) > 0 {
		f, err := k.consumer.PollPartition(ctx)
		if ctx.Err() != nil {
			for partition := range open { // what was passed over, as of aborted transactions, is read, too
				position, _, _ := k.consumer.Position(topic, partition)
				at[partition] = min(max(at[partition], position), to[partition])
			}
			return at, nil
		}
		if err != nil {
			return at, err
		}
		if !open[f.Partition] {
			continue
		}
		upTo, said := to[f.Partition], goOn
		for i := range f.Records {
			r := &f.Records[i]
			if r.Offset >= upTo {
				break
			}
			if said = take(r); said == stop {
				return at, nil
			}
			at[f.Partition] = r.Offset + 1
			if said == stopPartition {
				break
			}
		}
		if said == stopPartition {
			end(f.Partition)
		} else if position, _, _ := k.consumer.Position(topic, f.Partition); position >= upTo { // what lies before it was compacted away, or is of transactions
			at[f.Partition] = upTo
			end(f.Partition)
		}
	}
	return at, nil
}

// newest looks backwards from to, in pieces that grow, until there is enough to show. What it returns is the next to: what lies before it has not been looked at, or not been shown.
func (q *search) newest(ctx context.Context, k *reader) (next map[int32]int64, err error) {
	ctx, cancel := context.WithTimeout(ctx, searchTime)
	defer cancel()
	next = maps.Clone(q.to)
	for chunk := int64(chunkFirst); !q.over && len(q.found) < q.want; chunk = min(chunk*8, chunkMost) {
		piece, upTo := map[int32]int64{}, map[int32]int64{}
		for partition, end := range next {
			if start := max(end-chunk, q.from[partition]); start < end {
				piece[partition], upTo[partition] = start, end
			}
		}
		if len(piece) == 0 {
			break
		}
		before := len(q.found)
		at, err := k.read(ctx, q.topic, piece, upTo, q.take)
		if err != nil {
			return nil, err
		}
		q.over = q.over || ctx.Err() != nil
		// A piece that was not read to its end is looked at again: the records that were not read are newer than those that were.
		whole := slices.DeleteFunc(q.found[before:], func(r clientlib.Consumed) bool { return at[r.Partition] < upTo[r.Partition] })
		q.found = q.found[:before+len(whole)]
		for partition, start := range piece {
			if at[partition] >= upTo[partition] {
				next[partition] = start
			}
		}
	}
	if q.over && q.looked == 0 {
		return nil, &problem{http.StatusGatewayTimeout,
			fmt.Sprintf("no records arrived within %.0f s: a broker is slow or not responding. See the Overview page",
				searchTime.Seconds())}
	}
	if q.over && len(q.found) == 0 && maps.Equal(next, q.to) {
		return nil, wrong("the newest records are too large to search in one request: select a partition, or start " +
			"from an offset")
	}
	for _, r := range q.merge(func(a, b *clientlib.Consumed) bool { return a.Offset > b.Offset }, func(a, b *clientlib.Consumed) bool { return a.Timestamp.After(b.Timestamp) }) {
		next[r.Partition] = max(next[r.Partition], r.Offset+1) // they come on the next page
	}
	return next, nil
}

// forward looks from offsets on. It returns where to go on.
func (q *search) forward(ctx context.Context, k *reader) (next map[int32]int64, err error) {
	ctx, cancel := context.WithTimeout(ctx, searchTime)
	defer cancel()
	matches := map[int32]int{}
	next, err = k.read(ctx, q.topic, q.from, q.to, func(r *clientlib.Consumed) verdict {
		before := len(q.found)
		said := q.take(r)
		if matches[r.Partition] += len(q.found) - before; said == goOn && matches[r.Partition] >= q.want {
			return stopPartition // more of it cannot be shown, and others may have older ones
		}
		return said
	})
	if err != nil {
		return nil, err
	}
	q.over = q.over || ctx.Err() != nil
	for _, r := range q.merge(func(a, b *clientlib.Consumed) bool { return a.Offset < b.Offset }, func(a, b *clientlib.Consumed) bool { return a.Timestamp.Before(b.Timestamp) }) {
		next[r.Partition] = min(next[r.Partition], r.Offset)
	}
	return next, nil
}

// merge leaves in found what is shown: partitions one into the other by time, each by offset. It returns the rest.
func (q *search) merge(inOrder, sooner func(a, b *clientlib.Consumed) bool) (rest []clientlib.Consumed) {
	by := map[int32][]clientlib.Consumed{}
	for _, r := range q.found {
		by[r.Partition] = append(by[r.Partition], r)
	}
	partitions := slices.Sorted(maps.Keys(by))
	for _, p := range partitions {
		slices.SortFunc(by[p], func(a, b clientlib.Consumed) int {
			if inOrder(&a, &b) {
				return -1
			}
			return 1
		})
	}
	var shown []clientlib.Consumed
	for len(shown) < q.want {
		first := int32(-1)
		for _, p := range partitions {
			if len(by[p]) > 0 && (first < 0 || sooner(&by[p][0], &by[first][0])) {
				first = p
			}
		}
		if first < 0 {
			break
		}
		shown, by[first] = append(shown, by[first][0]), by[first][1:]
	}
	for _, p := range partitions {
		rest = append(rest, by[p]...)
	}
	q.found = shown
	return rest
}

// take looks at a record, unless the budget is spent.
func (q *search) take(r *clientlib.Consumed) verdict {
	if q.bytes >= searchBytes || q.decoder.spent > searchTime {
		q.over = true
		return stop
	}
	q.looked++
	stored := r
	r = new(q.decoder.record(*r))
	q.bytes += int64(len(r.Key) + len(r.Value))
	if q.oldest.IsZero() || r.Timestamp.Before(q.oldest) {
		q.oldest = r.Timestamp
	}
	if r.Timestamp.After(q.latest) {
		q.latest = r.Timestamp
	}
	if q.filter.matches(r) {
		if q.stored {
			r = stored
		}
		q.found, q.bytes = append(q.found, *r), q.bytes+foundBytes
		for _, h := range r.Headers {
			q.bytes += int64(len(h.Key) + len(h.Value))
		}
	}
	return goOn
}

// positions are offsets of partitions as an address has them: 0:17,1:9.
type positions map[int32]int64

func (p positions) String() string {
	var out []string
	for _, partition := range slices.Sorted(maps.Keys(p)) {
		out = append(out, strconv.Itoa(int(partition))+":"+strconv.FormatInt(p[partition], 10))
	}
	return strings.Join(out, ",")
}

func parsePositions(text string) (positions, error) {
	out := positions{}
	for part := range strings.SplitSeq(text, ",") {
		partition, offset, ok := strings.Cut(part, ":")
		p, err1 := strconv.ParseInt(partition, 10, 32)
		o, err2 := strconv.ParseInt(offset, 10, 64)
		if !ok || errors.Join(err1, err2) != nil || p < 0 || o < 0 {
			return nil, wrong("invalid positions %q: expected PARTITION:OFFSET,...", text)
		}
		out[int32(p)] = o
	}
	return out, nil
}
