package console

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"odradek/clientlib"
	"odradek/internal/admin/validate"
	"odradek/internal/base/input/quantity"
)

type resetRow struct {
	clientlib.TopicPartition
	Before int64 // -1 if no offset was committed
	After  int64
	Skips  int64 // records skipped; negative if records are reread
}

// Value encodes the row for the form.
func (r resetRow) Value() string {
	return fmt.Sprintf("%d:%d:%d:%s", r.Partition, r.Before, r.After, r.Topic)
}

type resetPage struct {
	Group, Topic, To, Value string
	Members                 []clientlib.DescribedMember
	Rows                    []resetRow
	equivalent              command
}

func (p *resetPage) command() command { return p.equivalent }

// previewReset shows the new offsets of a reset without applying them.
func (c *Console) previewReset(w http.ResponseWriter, r *http.Request, s *session) error {
	ctx, q := r.Context(), r.URL.Query()
	page := &resetPage{Group: q.Get("id"), Topic: q.Get("topic"), To: q.Get("to"), Value: strings.TrimSpace(q.Get("value"))}
	g, err := s.describe(ctx, page.Group)
	if err != nil {
		return err
	}
	page.Members = g.Members
	committed, err := s.offsetsOf(g).Read(ctx)
	if err != nil {
		return err
	}
	before := map[clientlib.TopicPartition]int64{}
	var parts []clientlib.TopicPartition
	for _, o := range committed {
		if before[o.TopicPartition] = o.Offset; page.Topic == "" || o.Topic == page.Topic {
			parts = append(parts, o.TopicPartition)
		}
	}
	if page.Topic != "" { // include partitions without a committed offset
		t, err := s.findTopic(ctx, page.Topic)
		if err != nil {
			return err
		}
		parts = partitionsOf(t)
	}
	after, flag, err := s.resetTo(ctx, page.To, page.Value, parts, before)
	if err != nil {
		return err
	}
	for _, o := range after {
		row := resetRow{TopicPartition: o.TopicPartition, Before: -1, After: o.Offset}
		if was, ok := before[o.TopicPartition]; ok {
			row.Before, row.Skips = was, o.Offset-was
		}
		page.Rows = append(page.Rows, row)
	}
	page.equivalent = odradek("group reset-offsets", page.Group).with(strings.Fields(flag)...).with("--execute").
		withValue("--topic", page.Topic)
	if page.Topic == "" {
		page.equivalent = page.equivalent.with("--all-topics")
	}
	return c.show(w, r, s, "reset", "Reset offsets of "+g.ID, page)
}

// resetTo computes the new offsets, limited to the range of each log. It also returns the equivalent flag of odradek
// group reset-offsets.
func (s *session) resetTo(ctx context.Context, to, value string, parts []clientlib.TopicPartition, before map[clientlib.TopicPartition]int64) (out []clientlib.ListedOffset, flag string, err error) {
	starts, err := s.admin().Offsets(ctx, clientlib.OffsetEarliest, false, parts...)
	if err != nil {
		return nil, "", err
	}
	list, err := s.admin().Offsets(ctx, clientlib.OffsetLatest, false, parts...)
	if err != nil {
		return nil, "", err
	}
	ends := map[clientlib.TopicPartition]int64{}
	for _, e := range list {
		ends[e.TopicPartition] = e.Offset
	}
	target := func(clientlib.TopicPartition) int64 { return 0 }
	switch to {
	case "earliest":
		flag = "--to-earliest"
	case "latest":
		flag, target = "--to-latest", func(tp clientlib.TopicPartition) int64 { return ends[tp] }
	case "time":
		at, err := parseTime(value)
		if err != nil {
			return nil, "", err
		}
		found, err := s.admin().Offsets(ctx, clientlib.OffsetAt(at), false, parts...)
		if err != nil {
			return nil, "", err
		}
		first := map[clientlib.TopicPartition]int64{}
		for _, o := range found {
			first[o.TopicPartition] = o.Offset
		}
		flag, target = "--to-datetime "+at.UTC().Format("2006-01-02T15:04:05.000Z"), func(tp clientlib.TopicPartition) int64 {
			if first[tp] < 0 { // no record is that recent
				return ends[tp]
			}
			return first[tp]
		}
	case "offset", "shift":
		n, err := strconv.ParseInt(value, 10, 64)
		if err != nil || to == "offset" && validate.Offset(n) != nil {
			return nil, "",
				badRequest("%q is not a valid %s: expected a number such as 100; only a shift can be negative",
					value, to)
		}
		flag, target = "--to-offset "+value, func(clientlib.TopicPartition) int64 { return n }
		if to == "shift" {
			flag = "--shift-by " + value
			target = func(tp clientlib.TopicPartition) int64 { return validate.Shifted(before[tp], n) }
		}
	default:
		return nil, "", badRequest("invalid reset target: expected earliest, latest, time, offset or shift")
	}
	for _, start := range starts {
		tp := start.TopicPartition
		if was, ok := before[tp]; to == "shift" && (!ok || was < 0) {
			continue // no committed offset to shift
		}
		start.Offset = min(max(target(tp), start.Offset), ends[tp])
		out = append(out, start)
	}
	return out, flag, nil
}

// reset applies exactly the offsets from the preview, and does not recompute them.
func (c *Console) reset(w http.ResponseWriter, r *http.Request, s *session) error {
	g, err := s.describe(r.Context(), r.FormValue("id"))
	if err != nil {
		return err
	}
	if len(g.Members) > 0 {
		var names []string
		for _, m := range g.Members {
			names = append(names, m.ClientID+" at "+m.Host)
		}
		return &httpError{http.StatusConflict,
			"the offsets were not reset because the group has active members. Stop these consumers first: " +
				strings.Join(names, ", ")}
	}
	committed, err := s.offsetsOf(g).Read(r.Context())
	if err != nil {
		return err
	}
	before := map[clientlib.TopicPartition]int64{}
	for _, o := range committed {
		before[o.TopicPartition] = o.Offset
	}
	var to []clientlib.CommitOffset
	for _, text := range r.Form["set"] {
		fields := strings.SplitN(text, ":", 4)
		if len(fields) != 4 {
			return badRequest("invalid partition offset %q in the form: preview the reset again", text)
		}
		partition, err1 := strconv.ParseInt(fields[0], 10, 32)
		was, err2 := strconv.ParseInt(fields[1], 10, 64)
		offset, err3 := strconv.ParseInt(fields[2], 10, 64)
		if err1 != nil || err2 != nil || err3 != nil || offset < 0 {
			return badRequest("invalid partition offset %q in the form: preview the reset again", text)
		}
		tp := clientlib.TopicPartition{Topic: fields[3], Partition: int32(partition)}
		now, ok := before[tp]
		if !ok {
			now = -1
		}
		if now != was {
			return &httpError{http.StatusConflict, fmt.Sprintf("the offsets were not reset because the committed "+
				"offset of %s-%d changed from %d to %d after the preview. Preview the reset again", tp.Topic,
				tp.Partition, was, now)}
		}
		to = append(to, clientlib.CommitOffset{TopicPartition: tp, Offset: offset, LeaderEpoch: -1})
	}
	if len(to) == 0 {
		return badRequest("there are no offsets to reset")
	}
	if err := s.offsetsOf(g).Alter(r.Context(), to...); err != nil {
		return err
	}
	return redirectAfterChange(w, r, "/group", "reset", "id", g.ID)
}

// parseTime parses a time, which is in UTC unless it has a zone.
func parseTime(text string) (time.Time, error) {
	at, _, err := quantity.ParseTime(text, time.Now().UTC(), time.UTC)
	if err != nil {
		return time.Time{}, badRequest("invalid time %q: %v", text, err)
	}
	return at, nil
}

// Means describes the effect of the reset on the group.
func (r resetRow) Means() string {
	switch {
	case r.Before < 0:
		return "first committed offset"
	case r.Skips == 0:
		return "no change"
	case r.Skips < 0:
		return "rereads " + formatRecordCount(-r.Skips)
	}
	return "skips " + formatRecordCount(r.Skips)
}

func formatRecordCount(n int64) string {
	if n == 1 {
		return "1 record"
	}
	return formatNumber(n) + " records"
}
