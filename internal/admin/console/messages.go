package console

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	"odradek/clientlib"
)

// messagesPage holds a search form, its results and the link to the next page.
type messagesPage struct {
	Topic      string
	Partitions int
	Partition  string // the selected partition; empty for all
	From       string // newest, start, offset, time
	Value      string // offset or time
	Filter     string
	Committed  bool // show only what read_committed consumers get
	Raw        bool // do not decode with schemas
	Decoder    decoder
	Rows       []messageRow
	Looked     int
	Over       bool      // the search budget is exhausted
	Reached    time.Time // the timestamp that the search reached
	Next       string    // URL of the next page; empty if there is none
	Bars       []bar
	First      time.Time // First and Last are the range of the timeline
	Last       time.Time
	Missing    []missingPartitions
	Wrong      string // the error message for invalid input
	flags      []string
	stable     url.Values // URL parameters with relative times and offsets resolved
}

// To returns the URL of this page with some parameters changed. changes holds name and value pairs.
func (p *messagesPage) To(changes ...string) string {
	q := url.Values{"topic": {p.Topic}}
	set := func(key, value string) {
		if q.Del(key); value != "" {
			q.Set(key, value)
		}
	}
	set("partition", p.Partition)
	set("filter", p.Filter)
	if p.Committed {
		set("committed", "1")
	}
	if p.Raw {
		set("raw", "1")
	}
	for i := 0; i < len(changes); i += 2 {
		set(changes[i], changes[i+1])
	}
	return "/messages?" + q.Encode()
}

// Meant returns a suggested correction for a filter that matched nothing.
func (p *messagesPage) Meant() string { return suggestFilter(p.Filter) }

// Stable returns a permanent link, which still shows the same records later.
func (p *messagesPage) Stable() string { return "/messages?" + p.stable.Encode() }

// initStable initializes the permanent link from the request's parameters.
func (p *messagesPage) initStable(q url.Values) {
	p.stable = url.Values{}
	for _, key := range []string{"topic", "partition", "filter", "committed", "raw", "at"} {
		if value := q.Get(key); value != "" {
			p.stable.Set(key, value)
		}
	}
	if p.From == "newest" {
		return
	}
	p.stable.Set("from", p.From)
	if p.Value != "" {
		p.stable.Set("value", p.Value)
	}
}

// Record returns the URL of one record. It preserves the search, for the links to the next match and back.
func (p *messagesPage) Record(m messageRow) string {
	q := url.Values{"topic": {p.Topic}, "partition": {strconv.Itoa(int(m.Partition))}, "offset": {strconv.FormatInt(m.Offset, 10)}}
	for _, key := range searchKeys {
		if value := p.stable.Get(key); value != "" {
			q.Set(key, value)
		}
	}
	if p.Partition == "" && (p.Filter != "" || p.From != "newest") {
		q.Set("all", "1")
	}
	return "/record?" + q.Encode()
}

// searchKeys are the search parameters that a record's URL preserves.
var searchKeys = []string{"filter", "committed", "raw", "from", "value"}

func (p *messagesPage) command() command {
	return odradek("consume", p.Topic).with(p.flags...).with(p.Decoder.flags()...)
}

// messages serves the page that searches the records of a topic.
func (c *Console) messages(w http.ResponseWriter, r *http.Request, s *session) error {
	q := r.URL.Query()
	t, err := s.findTopic(r.Context(), q.Get("topic"))
	if err != nil {
		return err
	}
	page := &messagesPage{Topic: t.Name, Partitions: len(t.Partitions), Partition: q.Get("partition"), From: q.Get("from"), Value: strings.TrimSpace(q.Get("value")), Filter: q.Get("filter"), Committed: q.Has("committed")}
	page.inferStart()
	scan := &search{topic: t.Name, want: shownMax, decoder: &page.Decoder}
	page.Raw, page.Decoder = q.Has("raw"), s.decoder(r)
	if scan.filter, err = parseFilter(page.Filter); err != nil {
		return c.showInvalidInput(w, r, s, page, err)
	}
	parts := partitionsOf(t)
	if page.Partition != "" {
		n, err := strconv.Atoi(page.Partition)
		if err != nil || n < 0 || n >= len(parts) {
			return c.showInvalidInput(w, r, s, page,
				badRequest("topic %s has no partition %q: its partition count is %d, numbered from 0", t.Name,
					page.Partition, len(parts)))
		}
		parts, page.flags = parts[n:n+1], []string{"-p", strconv.Itoa(n)}
	}
	parts, leaderless := withLeader(t, parts)
	if leaderless.Partitions != nil {
		page.Missing = append(page.Missing, leaderless)
	}
	if len(parts) == 0 {
		return c.show(w, r, s, "messages", t.Name, page)
	}
	done, err := c.acquireSearch(r.Context(), s)
	if err != nil {
		return err
	}
	defer done()
	if q.Has("download") {
		return s.download(w, r, page, scan, t, parts)
	}
	timelineDone := make(chan struct{})
	go func() { // concurrently with the search
		defer close(timelineDone)
		s.timeline(r.Context(), page, parts)
	}()
	err = s.searchPage(r.Context(), page, scan, parts, q)
	<-timelineDone
	if err != nil {
		return c.showInvalidInput(w, r, s, page, err)
	}
	if rest := unresponsive(t, parts, scan.to); rest.Partitions != nil {
		page.Missing = append(page.Missing, rest)
	}
	return c.show(w, r, s, "messages", t.Name, page)
}

// acquireSearch waits for a search slot. Each user has one, and the console has a few in total. The caller must call
// done.
func (c *Console) acquireSearch(ctx context.Context, s *session) (done func(), err error) {
	var held []chan struct{}
	done = func() {
		for _, slots := range held {
			<-slots
		}
	}
	for _, slots := range []chan struct{}{s.search, c.searches} {
		if slots == nil {
			continue
		}
		select {
		case slots <- struct{}{}:
			held = append(held, slots)
		case <-ctx.Done():
			done()
			return nil, &httpError{http.StatusServiceUnavailable, "too many searches are running: try again later"}
		}
	}
	return done, nil
}

// inferStart infers the kind of start position from the value, so that a number or a time is enough.
func (p *messagesPage) inferStart() {
	p.Value = strings.Map(func(r rune) rune {
		if r == '\u202f' || r == '\u00a0' { // digit separators in a number copied from a page
			return -1
		}
		return r
	}, p.Value)
	if p.From == "" {
		p.From = "newest"
	}
	if p.Value == "" || p.From == "offset" || p.From == "time" {
		return
	}
	if _, err := strconv.ParseInt(p.Value, 10, 64); err == nil && p.Value[0] != '-' {
		p.From = "offset"
	} else { // an invalid time is reported, not ignored
		p.From = "time"
	}
}

// showInvalidInput shows the form again with the user's input and the error. It does the same if the user may not read
// the topic, so that the tabs of the topic remain. It returns other errors, which get an error page.
func (c *Console) showInvalidInput(
	w http.ResponseWriter, r *http.Request, s *session, page *messagesPage, err error,
) error {
	var own *httpError
	invalid := errors.As(err, &own) && own.status == http.StatusBadRequest
	if !invalid && statusOf(err) != http.StatusForbidden {
		return err
	}
	page.Wrong = err.Error()
	c.render(w, r, s, statusOf(err), "messages", page.Topic, page)
	return nil
}

// setSearchRange sets the search range to the start and end offsets of the logs. It omits partitions whose leaders do
// not respond.
func (s *session) setSearchRange(
	ctx context.Context, scan *search, parts []clientlib.TopicPartition, committed bool,
) (err error) {
	if scan.from, scan.to, err = s.bounds(ctx, parts); err != nil || !committed {
		return err
	}
	stable, _ := s.admin().Impatient(measureTimeout).Offsets(ctx, clientlib.OffsetLatest, true, parts...)
	for _, o := range stable {
		if end, known := scan.to[o.Partition]; known && o.Offset < end {
			scan.to[o.Partition], scan.blocked = o.Offset, true
		}
	}
	return nil
}

// bounds returns the start and end offsets of the partitions whose leaders respond in time. It sends both requests
// concurrently, so that a hung broker costs only one timeout.
func (s *session) bounds(ctx context.Context, parts []clientlib.TopicPartition) (from, to map[int32]int64, err error) {
	ctx, cancel := s.admin().WithTimeout(ctx, brokerTimeout)
	defer cancel()
	var startErr error
	var wg sync.WaitGroup
	wg.Go(func() { from, startErr = s.offsets(ctx, clientlib.OffsetEarliest, parts) })
	to, err = s.offsets(ctx, clientlib.OffsetLatest, parts)
	wg.Wait()
	return from, to, errors.Join(err, startErr)
}

// searchPage runs the search from the position that the URL specifies, and fills in the page.
func (s *session) searchPage(
	ctx context.Context, page *messagesPage, scan *search, parts []clientlib.TopicPartition, q url.Values,
) (err error) {
	if err := s.setSearchRange(ctx, scan, parts, page.Committed); err != nil {
		return err
	}
	backwards := page.From == "newest"
	page.initStable(q)
	switch page.From {
	case "newest":
		page.flags = append(page.flags, "--from", strconv.Itoa(-shownMax))
	case "start":
		page.flags = append(page.flags, "--from", "earliest")
	case "offset":
		n, err := strconv.ParseInt(page.Value, 10, 64)
		if err != nil || n < 0 {
			return badRequest("invalid offset %q: expected a number such as 100", page.Value)
		}
		for partition, start := range scan.from {
			scan.from[partition] = min(max(start, n), scan.to[partition])
		}
		page.flags = append(page.flags, "--from", page.Value)
	case "time":
		at, err := parseTime(page.Value)
		if err != nil {
			return err
		}
		page.stable.Set("value", formatTime(at))
		first, err := s.offsets(ctx, clientlib.OffsetAt(at), parts)
		if err != nil {
			return err
		}
		for partition, offset := range first {
			if offset < 0 { // no record is that recent
				offset = scan.to[partition]
			}
			scan.from[partition] = offset
		}
		page.flags = append(page.flags, "--from", at.UTC().Format(commandTime))
	default:
		return badRequest("invalid URL parameter from=%s: expected newest, start, offset or time", page.From)
	}
	if at := q.Get("at"); at != "" { // continue from an earlier page
		given, err := parsePositions(at)
		if err != nil {
			return err
		}
		limit := scan.from
		if backwards {
			limit = scan.to
		}
		for partition, offset := range given {
			if _, ok := limit[partition]; ok {
				limit[partition] = min(max(offset, scan.from[partition]), scan.to[partition])
			}
		}
	}
	if backwards && page.stable.Get("at") == "" {
		page.stable.Set("at", positions(scan.to).String())
	}
	return s.run(ctx, page, scan, backwards)
}

func (s *session) run(ctx context.Context, page *messagesPage, scan *search, backwards bool) error {
	k, err := s.reader(ctx, fetchBytes, page.Committed)
	if err != nil {
		return err
	}
	defer k.client.Close()
	var next map[int32]int64
	end := scan.to
	if backwards {
		next, err = scan.newest(ctx, k)
		end = scan.from
	} else {
		next, err = scan.forward(ctx, k)
	}
	if err != nil {
		return err
	}
	page.Looked, page.Over, page.Reached = scan.scanned, scan.exhausted, scan.latest
	if backwards {
		page.Reached = scan.oldest
	}
	for i := range scan.found {
		page.Rows = append(page.Rows, messageRow{Consumed: &scan.found[i]})
	}
	if !page.Committed {
		s.markTxnStates(ctx, page)
	}
	if !maps.Equal(next, end) {
		more := maps.Clone(page.stable)
		more.Set("at", positions(next).String())
		page.Next = "?" + more.Encode()
	}
	return nil
}

// offsets lists one offset for each partition. It omits partitions that fail, and returns an error only if all fail.
func (s *session) offsets(ctx context.Context, spec clientlib.OffsetSpec, parts []clientlib.TopicPartition) (map[int32]int64, error) {
	list, err := s.admin().Impatient(measureTimeout).Offsets(ctx, spec, false, parts...)
	if err != nil && len(list) == 0 {
		return nil, err
	}
	out := map[int32]int64{}
	for _, o := range list {
		out[o.Partition] = o.Offset
	}
	return out, nil
}

// recordLocation parses the topic, partition and offset of a record from the URL.
func (s *session) recordLocation(r *http.Request) (p clientlib.TopicPartition, offset int64, err error) {
	q := r.URL.Query()
	partition, err1 := strconv.ParseInt(q.Get("partition"), 10, 32)
	offset, err2 := strconv.ParseInt(q.Get("offset"), 10, 64)
	if err := errors.Join(err1, err2); err != nil || partition < 0 || offset < 0 {
		return p, 0, badRequest("no record specified: the URL needs a topic, a partition and an offset")
	}
	t, err := s.findTopic(r.Context(), q.Get("topic"))
	if err != nil {
		return p, 0, err
	}
	return clientlib.TopicPartition{Topic: t.Name, Partition: int32(partition)}, offset, nil
}

// readRecord reads the record at the URL's offset, or the next one if that offset does not exist. It also returns the
// end offset of the partition.
func (s *session) readRecord(r *http.Request) (found *clientlib.Consumed, end int64, err error) {
	p, offset, err := s.recordLocation(r)
	if err != nil {
		return nil, 0, err
	}
	ends, err := s.offsets(r.Context(), clientlib.OffsetLatest, []clientlib.TopicPartition{p})
	if err != nil {
		return nil, 0, err
	}
	k, err := s.reader(r.Context(), oneBatch, false)
	if err != nil {
		return nil, 0, err
	}
	defer k.client.Close()
	ctx, cancel := k.client.WithTimeout(r.Context(), searchTime)
	defer cancel()
	_, err = k.read(ctx, p.Topic, map[int32]int64{p.Partition: offset}, ends, func(r *clientlib.Consumed) readAction {
		if r.Offset < offset {
			return proceed
		}
		found = r
		return stop
	})
	if err != nil {
		return nil, 0, err
	}
	if found == nil && ctx.Err() != nil {
		return nil, 0, &httpError{http.StatusGatewayTimeout, "the record did not arrive in time, because the link " +
			"or the broker is slow: reload the page, or read it with odradek consume"}
	}
	if found == nil {
		return nil, 0, &httpError{http.StatusNotFound, p.Topic + "-" + strconv.Itoa(int(p.Partition)) +
			" has no record at offset " + strconv.FormatInt(offset, 10) + " or later"}
	}
	return found, ends[p.Partition], nil
}
