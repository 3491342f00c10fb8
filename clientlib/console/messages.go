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

// messagesPage is what was found, and where it goes on.
type messagesPage struct {
	Topic      string
	Partitions int
	Partition  string // that was chosen; nothing: all
	From       string // newest, start, offset, time
	Value      string // offset or time
	Filter     string
	Committed  bool // only what consumers with read_committed get
	Raw        bool // do not decode with schemas
	Decoder    decoder
	Rows       []messageRow
	Looked     int
	Over       bool      // the budget is spent
	Reached    time.Time // how far it was looked
	Next       string    // address that goes on; nothing: there is no more
	Bars       []bar
	First      time.Time // of the time line
	Last       time.Time
	Missing    []missing
	Wrong      string // what was typed, and why it is not understood
	flags      []string
	stable     url.Values // the address of what is shown, with times and offsets as they are now
}

// To is the address of the page with other choices, given by their names.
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

// Meant is the filter that may have been meant by one that has found nothing.
func (p *messagesPage) Meant() string { return meant(p.Filter) }

// Stable is an address that shows the same records tomorrow.
func (p *messagesPage) Stable() string { return "/messages?" + p.stable.Encode() }

// keep begins Stable with what was chosen.
func (p *messagesPage) keep(q url.Values) {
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

// Record is the address of one of the records. It keeps the search, for the next hit and the way back.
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

// searchKeys are what the address of a record keeps of the search that found it.
var searchKeys = []string{"filter", "committed", "raw", "from", "value"}

func (p *messagesPage) command() command {
	return odradek("consume", p.Topic).with(p.flags...).with(p.Decoder.flags()...)
}

// messages shows what an address says of a topic's records.
func (c *Console) messages(w http.ResponseWriter, r *http.Request, s *session) error {
	q := r.URL.Query()
	t, err := s.named(r.Context(), q.Get("topic"))
	if err != nil {
		return err
	}
	page := &messagesPage{Topic: t.Name, Partitions: len(t.Partitions), Partition: q.Get("partition"), From: q.Get("from"), Value: strings.TrimSpace(q.Get("value")), Filter: q.Get("filter"), Committed: q.Has("committed")}
	page.begin()
	look := &search{topic: t.Name, want: shownMax, decoder: &page.Decoder}
	page.Raw, page.Decoder = q.Has("raw"), s.decoder(r)
	if look.filter, err = parseFilter(page.Filter); err != nil {
		return c.mistyped(w, r, s, page, err)
	}
	parts := partitionsOf(t)
	if page.Partition != "" {
		n, err := strconv.Atoi(page.Partition)
		if err != nil || n < 0 || n >= len(parts) {
			return c.mistyped(w, r, s, page,
				wrong("topic %s has no partition %q: its partition count is %d, numbered from 0", t.Name,
					page.Partition, len(parts)))
		}
		parts, page.flags = parts[n:n+1], []string{"-p", strconv.Itoa(n)}
	}
	parts, leaderless := led(t, parts)
	if leaderless.Partitions != nil {
		page.Missing = append(page.Missing, leaderless)
	}
	if len(parts) == 0 {
		return c.show(w, r, s, "messages", t.Name, page)
	}
	done, err := c.searching(r.Context(), s)
	if err != nil {
		return err
	}
	defer done()
	if q.Has("download") {
		return s.download(w, r, page, look, t, parts)
	}
	line := make(chan struct{})
	go func() { // beside the search
		defer close(line)
		s.timeline(r.Context(), page, parts)
	}()
	err = s.look(r.Context(), page, look, parts, q)
	<-line
	if err != nil {
		return c.mistyped(w, r, s, page, err)
	}
	if rest := silent(t, parts, look.to); rest.Partitions != nil {
		page.Missing = append(page.Missing, rest)
	}
	return c.show(w, r, s, "messages", t.Name, page)
}

// searching waits until a search may begin: one of a user at a time, and a few of all.
func (c *Console) searching(ctx context.Context, s *session) (done func(), err error) {
	var held []chan struct{}
	done = func() {
		for _, places := range held {
			<-places
		}
	}
	for _, places := range []chan struct{}{s.search, c.searches} {
		if places == nil {
			continue
		}
		select {
		case places <- struct{}{}:
			held = append(held, places)
		case <-ctx.Done():
			done()
			return nil, &problem{http.StatusServiceUnavailable, "too many searches are running: try again later"}
		}
	}
	return done, nil
}

// begin finds out where to begin: a number or a time in the field is enough.
func (p *messagesPage) begin() {
	p.Value = strings.Map(func(r rune) rune {
		if r == '\u202f' || r == '\u00a0' { // of a number that was copied from a page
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
	} else if _, err := parseTime(p.Value); err == nil {
		p.From = "time"
	}
}

// mistyped shows the form again, with all that was typed and what is wrong with it. Other errors have
// a page of their own.
func (c *Console) mistyped(w http.ResponseWriter, r *http.Request, s *session, page *messagesPage, err error) error {
	var own *problem
	if !errors.As(err, &own) || own.status != http.StatusBadRequest {
		return err
	}
	page.Wrong = own.text
	c.render(w, r, s, own.status, "messages", page.Topic, page)
	return nil
}

// measureLogs finds out where the logs begin and end. Partitions whose leaders do not say so are left out.
func (s *session) measureLogs(ctx context.Context, look *search, parts []clientlib.TopicPartition, committed bool) (err error) {
	if look.from, look.to, err = s.bounds(ctx, parts); err != nil || !committed {
		return err
	}
	stable, _ := s.admin().Impatient(measurePatience).Offsets(ctx, clientlib.OffsetLatest, true, parts...)
	for _, o := range stable {
		if end, known := look.to[o.Partition]; known {
			look.to[o.Partition] = min(end, o.Offset)
		}
	}
	return nil
}

// bounds are where logs begin and end, as far as their leaders say so in time. They are asked for both at once: one that hangs is waited for once.
func (s *session) bounds(ctx context.Context, parts []clientlib.TopicPartition) (from, to map[int32]int64, err error) {
	ctx, cancel := context.WithTimeout(ctx, brokerPatience)
	defer cancel()
	var wrong error
	var asking sync.WaitGroup
	asking.Go(func() { from, wrong = s.offsets(ctx, clientlib.OffsetEarliest, parts) })
	to, err = s.offsets(ctx, clientlib.OffsetLatest, parts)
	asking.Wait()
	return from, to, errors.Join(err, wrong)
}

// look searches from where the address says, and fills the page.
func (s *session) look(ctx context.Context, page *messagesPage, look *search, parts []clientlib.TopicPartition, q url.Values) (err error) {
	if err := s.measureLogs(ctx, look, parts, page.Committed); err != nil {
		return err
	}
	backwards := page.From == "newest"
	page.keep(q)
	switch page.From {
	case "newest":
		page.flags = append(page.flags, "--from", strconv.Itoa(-shownMax))
	case "start":
		page.flags = append(page.flags, "--from", "earliest")
	case "offset":
		n, err := strconv.ParseInt(page.Value, 10, 64)
		if err != nil || n < 0 {
			return wrong("invalid offset %q: expected a number such as 100", page.Value)
		}
		for partition, start := range look.from {
			look.from[partition] = min(max(start, n), look.to[partition])
		}
		page.flags = append(page.flags, "--from", page.Value)
	case "time":
		at, err := parseTime(page.Value)
		if err != nil {
			return err
		}
		page.stable.Set("value", when(at))
		first, err := s.offsets(ctx, clientlib.OffsetAt(at), parts)
		if err != nil {
			return err
		}
		for partition, offset := range first {
			if offset < 0 { // nothing is that new
				offset = look.to[partition]
			}
			look.from[partition] = offset
		}
		page.flags = append(page.flags, "--from", at.UTC().Format(commandTime))
	default:
		return wrong("invalid URL parameter from=%s: expected newest, start, offset or time", page.From)
	}
	if at := q.Get("at"); at != "" { // an earlier page goes on here
		given, err := parsePositions(at)
		if err != nil {
			return err
		}
		limit := look.from
		if backwards {
			limit = look.to
		}
		for partition, offset := range given {
			if _, ok := limit[partition]; ok {
				limit[partition] = min(max(offset, look.from[partition]), look.to[partition])
			}
		}
	}
	if backwards && page.stable.Get("at") == "" {
		page.stable.Set("at", positions(look.to).String())
	}
	return s.run(ctx, page, look, backwards)
}

func (s *session) run(ctx context.Context, page *messagesPage, look *search, backwards bool) error {
	k, err := s.reader(fetchBytes, page.Committed)
	if err != nil {
		return err
	}
	defer k.client.Close()
	var next map[int32]int64
	end := look.to
	if backwards {
		next, err = look.newest(ctx, k)
		end = look.from
	} else {
		next, err = look.forward(ctx, k)
	}
	if err != nil {
		return err
	}
	page.Looked, page.Over, page.Reached = look.looked, look.over, look.latest
	if backwards {
		page.Reached = look.oldest
	}
	for i := range look.found {
		page.Rows = append(page.Rows, messageRow{Consumed: &look.found[i]})
	}
	if !page.Committed && look.want <= shownMax { // a download has no column for them
		s.fates(ctx, page)
	}
	if !maps.Equal(next, end) {
		more := maps.Clone(page.stable)
		more.Set("at", positions(next).String())
		page.Next = "?" + more.Encode()
	}
	return nil
}

// offsets asks for one offset of each partition. A partition that nobody leads has the others shown without it.
func (s *session) offsets(ctx context.Context, spec clientlib.OffsetSpec, parts []clientlib.TopicPartition) (map[int32]int64, error) {
	list, err := s.admin().Impatient(measurePatience).Offsets(ctx, spec, false, parts...)
	if err != nil && len(list) == 0 {
		return nil, err
	}
	out := map[int32]int64{}
	for _, o := range list {
		out[o.Partition] = o.Offset
	}
	return out, nil
}

// place is what an address says of a record.
func (s *session) place(r *http.Request) (p clientlib.TopicPartition, offset int64, err error) {
	q := r.URL.Query()
	partition, err1 := strconv.ParseInt(q.Get("partition"), 10, 32)
	offset, err2 := strconv.ParseInt(q.Get("offset"), 10, 64)
	if err := errors.Join(err1, err2); err != nil || partition < 0 || offset < 0 {
		return p, 0, wrong("no record specified: the URL needs a topic, a partition and an offset")
	}
	t, err := s.named(r.Context(), q.Get("topic"))
	if err != nil {
		return p, 0, err
	}
	return clientlib.TopicPartition{Topic: t.Name, Partition: int32(partition)}, offset, nil
}

// one reads the record at an offset, or the next one that there is. end is where its partition ends.
func (s *session) one(r *http.Request) (found *clientlib.Consumed, end int64, err error) {
	p, offset, err := s.place(r)
	if err != nil {
		return nil, 0, err
	}
	ends, err := s.offsets(r.Context(), clientlib.OffsetLatest, []clientlib.TopicPartition{p})
	if err != nil {
		return nil, 0, err
	}
	k, err := s.reader(oneBatch, false)
	if err != nil {
		return nil, 0, err
	}
	defer k.client.Close()
	ctx, cancel := context.WithTimeout(r.Context(), searchTime)
	defer cancel()
	_, err = k.read(ctx, p.Topic, map[int32]int64{p.Partition: offset}, ends, func(r *clientlib.Consumed) verdict {
		if r.Offset < offset {
			return goOn
		}
		found = r
		return stop
	})
	if err != nil {
		return nil, 0, err
	}
	if found == nil {
		return nil, 0, &problem{http.StatusNotFound, p.Topic + "-" + strconv.Itoa(int(p.Partition)) +
			" has no record at offset " + strconv.FormatInt(offset, 10) + " or later"}
	}
	return found, ends[p.Partition], nil
}
