package console

import (
	"context"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"odradek/clientlib"
)

// The directions from a record to the next search match. They stay within the record's partition, where the order is
// well defined.
const (
	hitAfter  = "after"
	hitBefore = "before"
)

// searchMiss describes a search that found no further match.
type searchMiss struct {
	Looked  int
	Reached time.Time
	More    string // URL that continues the search; empty at the end of the partition
}

// searchParams returns the search parameters that a record's URL preserves.
func searchParams(q url.Values) url.Values {
	out := url.Values{}
	for _, key := range append([]string{"all"}, searchKeys...) {
		if value := q.Get(key); value != "" {
			out.Set(key, value)
		}
	}
	return out
}

// nextMatch finds the next or previous record that matches the filter, and returns its URL. If there is none, it
// returns how far it searched.
func (c *Console) nextMatch(r *http.Request, s *session, direction string) (to string, missed *searchMiss, err error) {
	q := r.URL.Query()
	p, offset, err := s.recordLocation(r)
	if err != nil {
		return "", nil, err
	}
	if direction != hitAfter && direction != hitBefore {
		return "", nil, badRequest("invalid URL parameter hit=%s: expected %s or %s", direction, hitAfter, hitBefore)
	}
	scan := &search{topic: p.Topic, want: 1, decoder: new(s.decoder(r))}
	if scan.filter, err = parseFilter(q.Get("filter")); err != nil {
		return "", nil, err
	}
	done, err := c.acquireSearch(r.Context(), s)
	if err != nil {
		return "", nil, err
	}
	defer done()
	committed := q.Has("committed")
	if err := s.setSearchRange(r.Context(), scan, []clientlib.TopicPartition{p}, committed); err != nil {
		return "", nil, err
	}
	if _, known := scan.to[p.Partition]; !known {
		return "", nil, &httpError{http.StatusServiceUnavailable, "partition " + strconv.Itoa(int(p.Partition)) +
			" cannot be searched: it has no leader, or its leader does not respond"}
	}
	first, last := scan.from[p.Partition], scan.to[p.Partition]
	start := offset + 1 // the URL parameter "past" overrides this start offset
	if direction == hitBefore {
		start = offset
	}
	if n, err := strconv.ParseInt(q.Get("past"), 10, 64); err == nil {
		start = n
	}
	start = min(max(start, first), last)
	reached, err := s.seek(r.Context(), scan, p.Partition, start, direction, committed)
	if err != nil {
		return "", nil, err
	}
	state := searchParams(q)
	state.Set("topic", p.Topic)
	state.Set("partition", strconv.Itoa(int(p.Partition)))
	if len(scan.found) > 0 {
		state.Set("offset", strconv.FormatInt(scan.found[0].Offset, 10))
		return "/record?" + state.Encode(), nil, nil
	}
	missed = &searchMiss{Looked: scan.scanned, Reached: scan.latest}
	end := last
	if direction == hitBefore {
		missed.Reached, end = scan.oldest, first
	}
	if reached != end {
		state.Set("offset", strconv.FormatInt(offset, 10))
		state.Set("hit", direction)
		state.Set("past", strconv.FormatInt(reached, 10))
		missed.More = "/record?" + state.Encode()
	}
	return "", missed, nil
}

// seek searches one partition forward or backward from an offset, and returns the offset that it reached.
func (s *session) seek(
	ctx context.Context, scan *search, partition int32, start int64, direction string, committed bool,
) (int64, error) {
	k, err := s.reader(ctx, fetchBytes, committed)
	if err != nil {
		return 0, err
	}
	defer k.client.Close()
	if direction == hitBefore {
		scan.to = map[int32]int64{partition: start}
		next, err := scan.newest(ctx, k)
		return next[partition], err
	}
	scan.from = map[int32]int64{partition: start}
	next, err := scan.forward(ctx, k)
	return next[partition], err
}

// Filter returns the filter of the search that found the record, or "" if there was none.
func (p *recordPage) Filter() string { return p.params.Get("filter") }

// Hit returns the URL of the next match in the given direction.
func (p *recordPage) Hit(direction string) string {
	return p.address("/record", p.Offset, "hit", direction)
}

// Messages returns the URL of the original search, or of the record's partition.
func (p *recordPage) Messages() string {
	q := url.Values{"topic": {p.Topic}}
	for _, key := range searchKeys {
		if value := p.params.Get(key); value != "" {
			q.Set(key, value)
		}
	}
	if !p.params.Has("all") {
		q.Set("partition", strconv.Itoa(int(p.Partition)))
	}
	return "/messages?" + q.Encode()
}
