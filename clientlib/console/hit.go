package console

import (
	"context"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"odradek/clientlib"
)

// The ways from a record to the next one that the search finds. They stay in its partition, where the order is certain.
const (
	hitAfter  = "after"
	hitBefore = "before"
)

// miss is how far a search has looked in vain.
type miss struct {
	Looked  int
	Reached time.Time
	More    string // address that goes on; nothing: the partition is over
}

// kept is what a record's address has of the search that found it.
func kept(q url.Values) url.Values {
	out := url.Values{}
	for _, key := range append([]string{"all"}, searchKeys...) {
		if value := q.Get(key); value != "" {
			out.Set(key, value)
		}
	}
	return out
}

// hit finds the next record on or back that the filter chooses, and returns its address; or how far it looked.
func (c *Console) hit(r *http.Request, s *session, way string) (to string, nothing *miss, err error) {
	q := r.URL.Query()
	p, offset, err := s.place(r)
	if err != nil {
		return "", nil, err
	}
	if way != hitAfter && way != hitBefore {
		return "", nil, wrong("invalid URL parameter hit=%s: expected %s or %s", way, hitAfter, hitBefore)
	}
	look := &search{topic: p.Topic, want: 1, decoder: new(s.decoder(r))}
	if look.filter, err = parseFilter(q.Get("filter")); err != nil {
		return "", nil, err
	}
	done, err := c.searching(r.Context(), s)
	if err != nil {
		return "", nil, err
	}
	defer done()
	committed := q.Has("committed")
	if err := s.measureLogs(r.Context(), look, []clientlib.TopicPartition{p}, committed); err != nil {
		return "", nil, err
	}
	if _, known := look.to[p.Partition]; !known {
		return "", nil, &problem{http.StatusServiceUnavailable, "partition " + strconv.Itoa(int(p.Partition)) +
			" cannot be searched: it has no leader, or its leader does not respond"}
	}
	first, last := look.from[p.Partition], look.to[p.Partition]
	border := offset + 1 // where the search begins; a search that goes on begins further off
	if way == hitBefore {
		border = offset
	}
	if n, err := strconv.ParseInt(q.Get("past"), 10, 64); err == nil {
		border = n
	}
	border = min(max(border, first), last)
	reached, err := s.seek(r.Context(), look, p.Partition, border, way, committed)
	if err != nil {
		return "", nil, err
	}
	state := kept(q)
	state.Set("topic", p.Topic)
	state.Set("partition", strconv.Itoa(int(p.Partition)))
	if len(look.found) > 0 {
		state.Set("offset", strconv.FormatInt(look.found[0].Offset, 10))
		return "/record?" + state.Encode(), nil, nil
	}
	nothing = &miss{Looked: look.looked, Reached: look.latest}
	end := last
	if way == hitBefore {
		nothing.Reached, end = look.oldest, first
	}
	if reached != end {
		state.Set("offset", strconv.FormatInt(offset, 10))
		state.Set("hit", way)
		state.Set("past", strconv.FormatInt(reached, 10))
		nothing.More = "/record?" + state.Encode()
	}
	return "", nothing, nil
}

// seek looks in a partition from a border on, or back from it, and returns how far it came.
func (s *session) seek(ctx context.Context, look *search, partition int32, border int64, way string, committed bool) (int64, error) {
	k, err := s.reader(fetchBytes, committed)
	if err != nil {
		return 0, err
	}
	defer k.client.Close()
	if way == hitBefore {
		look.to = map[int32]int64{partition: border}
		next, err := look.newest(ctx, k)
		return next[partition], err
	}
	look.from = map[int32]int64{partition: border}
	next, err := look.forward(ctx, k)
	return next[partition], err
}

// Filter is that of the search which found the record; nothing: there was none.
func (p *recordPage) Filter() string { return p.kept.Get("filter") }

// Hit is the address of the next record that the search finds.
func (p *recordPage) Hit(way string) string { return p.address("/record", p.Offset, "hit", way) }

// Messages is the way back: the search as it was, or the record's partition.
func (p *recordPage) Messages() string {
	q := url.Values{"topic": {p.Topic}}
	for _, key := range searchKeys {
		if value := p.kept.Get(key); value != "" {
			q.Set(key, value)
		}
	}
	if !p.kept.Has("all") {
		q.Set("partition", strconv.Itoa(int(p.Partition)))
	}
	return "/messages?" + q.Encode()
}
