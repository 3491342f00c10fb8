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
	"sync"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/record"
)

// The budget for one page of search results.
const (
	shownMax    = 50
	searchTime  = 5 * time.Second
	searchBytes = 64 << 20
	fetchBytes  = 1 << 20 // per fetch; small because the console may run inside the broker
	oneBatch    = 1       // fetch size that returns only the first batch
	firstChunk  = 50      // records per partition in the first step of a backward search
	maxChunk    = 50_000
	foundBytes  = 256 // the overhead of a match in addition to its data
)

// search is the state of a search through the records of a topic.
type search struct {
	topic  string
	filter filter
	want   int             // the number of matches wanted
	from   map[int32]int64 // the first offset to scan in each partition
	to     map[int32]int64 // the end offset, exclusive

	decoder *decoder
	stored  bool // keep the stored bytes in found, although the filter sees the decoded ones

	scanned   int
	bytes     int64
	oldest    time.Time // the timestamp range of the scanned records
	latest    time.Time
	found     []clientlib.Consumed
	exhausted bool
	blocked   bool // an open transaction has ended the range of a partition early
}

// reader reads offset ranges of partitions. It has its own client, because a client has only one consumer.
type reader struct {
	client   *clientlib.Client
	consumer *clientlib.Consumer
}

func (s *session) reader(ctx context.Context, bytes int32, committed bool) (*reader, error) {
	client, err := s.newClient(ctx)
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

// limitSearch ends a search after searchTime. Transfers and quotas extend that time only until advanced is called,
// because the next page can then continue from a new position.
func (k *reader) limitSearch(ctx context.Context) (_ context.Context, advanced func(), _ context.CancelFunc) {
	end := time.Now().Add(searchTime)
	ctx, cancel := k.client.WithTimeout(ctx, searchTime)
	return ctx, sync.OnceFunc(func() { time.AfterFunc(time.Until(end), cancel) }), cancel
}

// readAction specifies whether a reader continues after a callback has seen a record.
type readAction uint8

const (
	proceed       readAction = iota
	stopPartition            // skip the rest of this partition; the record counts as read
	stop                     // stop altogether; the record does not count as read
)

// read passes each record in the ranges to take, and returns the position reached in each partition. That is the end of
// its range, unless take or ctx stopped the read.
func (k *reader) read(
	ctx context.Context, topic string, from, to map[int32]int64, take func(*clientlib.Consumed) readAction,
) (map[int32]int64, error) {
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
		for partition := range open { // any order: independent
			k.consumer.Unassign(topic, partition)
		}
	}()
	for len(open) > 0 {
		f, err := k.consumer.PollPartition(ctx)
		if ctx.Err() != nil {
			for partition := range open { // include skipped records, such as aborted ones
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
		upTo, action := to[f.Partition], proceed
		for i := range f.Records {
			r := &f.Records[i]
			if r.Offset >= upTo {
				break
			}
			if action = take(r); action == stop {
				return at, nil
			}
			at[f.Partition] = r.Offset + 1
			if action == stopPartition {
				break
			}
		}
		if action == stopPartition {
			end(f.Partition)
			// The rest was compacted away or belongs to transactions.
		} else if position, _, _ := k.consumer.Position(topic, f.Partition); position >= upTo {
			at[f.Partition] = upTo
			end(f.Partition)
		}
	}
	return at, nil
}

// newest searches backward from q.to in growing chunks until it has enough matches. It returns the end offsets for the
// next page: the records before them were not scanned or not shown.
func (q *search) newest(ctx context.Context, k *reader) (next map[int32]int64, err error) {
	ctx, advanced, cancel := k.limitSearch(ctx)
	defer cancel()
	next = maps.Clone(q.to)
	for chunk := int64(firstChunk); !q.exhausted && len(q.found) < q.want; chunk = min(chunk*8, maxChunk) {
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
		at, err := k.read(ctx, q.topic, piece, upTo, q.visit)
		if err != nil {
			return nil, err
		}
		q.exhausted = q.exhausted || ctx.Err() != nil
		// Discard the matches of a partly read chunk. Its unread records are newer, so the next page must scan it
		// again.
		whole := slices.DeleteFunc(q.found[before:], func(r clientlib.Consumed) bool { return at[r.Partition] < upTo[r.Partition] })
		q.found = q.found[:before+len(whole)]
		for partition, start := range piece {
			if at[partition] >= upTo[partition] {
				next[partition] = start
				advanced()
			}
		}
	}
	if q.exhausted && q.scanned == 0 {
		return nil, &httpError{http.StatusGatewayTimeout,
			fmt.Sprintf("no records arrived within %.0f s: a broker is slow or not responding. See the Overview page",
				searchTime.Seconds())}
	}
	if q.exhausted && len(q.found) == 0 && maps.Equal(next, q.to) {
		return nil, badRequest(
			"the newest records are too large to search in one request: select a partition, or start " +
				"from an offset")
	}
	for _, r := range q.merge(func(a, b *clientlib.Consumed) bool { return a.Offset > b.Offset }, func(a, b *clientlib.Consumed) bool { return a.Timestamp.After(b.Timestamp) }) {
		next[r.Partition] = max(next[r.Partition], r.Offset+1) // they belong on the next page
	}
	return next, nil
}

// forward searches from q.from onward, and returns the start offsets for the next page.
func (q *search) forward(ctx context.Context, k *reader) (next map[int32]int64, err error) {
	ctx, advanced, cancel := k.limitSearch(ctx)
	defer cancel()
	matches := map[int32]int{}
	next, err = k.read(ctx, q.topic, q.from, q.to, func(r *clientlib.Consumed) readAction {
		before := len(q.found)
		action := q.visit(r)
		advanced()
		if matches[r.Partition] += len(q.found) - before; action == proceed && matches[r.Partition] >= q.want {
			return stopPartition // the page is full, but other partitions may have older matches
		}
		return action
	})
	if err != nil {
		return nil, err
	}
	q.exhausted = q.exhausted || ctx.Err() != nil
	for _, r := range q.merge(func(a, b *clientlib.Consumed) bool { return a.Offset < b.Offset }, func(a, b *clientlib.Consumed) bool { return a.Timestamp.Before(b.Timestamp) }) {
		next[r.Partition] = min(next[r.Partition], r.Offset)
	}
	return next, nil
}

// merge reduces q.found to one page, and returns the matches that did not fit. It interleaves partitions by timestamp,
// and keeps each partition in offset order.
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

// visit applies the filter to a record, unless the budget is exhausted.
func (q *search) visit(r *clientlib.Consumed) readAction {
	if q.bytes >= searchBytes || q.decoder.totalTime > searchTime {
		q.exhausted = true
		return stop
	}
	q.scanned++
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
	return proceed
}

// positions are partition offsets in the form that URLs use: 0:17,1:9.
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
			return nil, badRequest("invalid positions %q: expected PARTITION:OFFSET,...", text)
		}
		out[int32(p)] = o
	}
	return out, nil
}
