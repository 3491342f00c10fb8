package cli

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/record"
	"odradek/internal/base/input/quantity"
)

// parseFrom reads where to begin.
func parseFrom(text string, now time.Time) (start proto.Start, atEnd bool, err error) {
	given := text
	if text = strings.TrimSpace(text); isStart(text) {
		return proto.Earliest(), false, nil
	} else if isEnd(text) {
		return proto.Latest(0), true, nil
	}
	if ago, ok := strings.CutSuffix(text, " ago"); ok {
		text = "-" + strings.TrimPrefix(strings.TrimSpace(ago), "-")
	}
	if n, err := strconv.ParseInt(text, 10, 64); err == nil {
		if strings.HasPrefix(text, "-") {
			return proto.Latest(-n), false, nil
		}
		return proto.At(record.Offset(n)), false, nil
	}
	if at, _, err := quantity.ParseTime(text, now, time.Local); err == nil {
		return proto.AtTime(record.UnixMillis(clientlib.OffsetAt(at))), false, nil
	} else if errors.Is(err, quantity.ErrTimeUnit) {
		return start, false, usagef("invalid --from %s: %w", given, err)
	} else if err := quantity.CheckDuration(text); err != nil {
		return start, false, usagef("invalid --from %s: %w", given, err)
	}
	return start, false, usagef("invalid --from %s: expected earliest, latest, an offset, -N for the last N records, "+
		"a time such as 2026-01-31T12:00 or @MILLISECONDS, or -10m for ten minutes ago", given)
}

func isStart(text string) bool { return matchesAny([]string{"earliest", "start", "beginning"}, text) }

func isEnd(text string) bool { return matchesAny([]string{"latest", "end"}, text) }

// looksLikeMillis is from where on an offset that no partition reaches is taken for a time in milliseconds, as Kafka's tools want them: September 2001.
const looksLikeMillis = quantity.MinBareMillis

// reached looks at a --from that is an offset which no partition has come to. A time in milliseconds it reads as such; of another one it says why nothing will come. ends are those of the
// partitions with records; nil: not asked for yet.
func (s *session) reached(ctx context.Context, from string, start proto.Start, parts []clientlib.TopicPartition, ends map[clientlib.TopicPartition]int64) (proto.Start, error) {
	offset, err := strconv.ParseInt(from, 10, 64)
	if quantity.LooksLikeSeconds(offset) {
		s.say("odradek: warning: --from %d is an offset: for a time in Unix seconds, write @%[1]d000", offset)
	}
	if err != nil || offset < 0 || ends == nil && offset < looksLikeMillis {
		return start, nil
	}
	if ends == nil {
		if ends, err = s.ends(ctx, parts); err != nil {
			return start, err
		}
	}
	var longest clientlib.TopicPartition
	for tp, end := range ends { // any order: the longest, and of several the first
		if end >= offset {
			return start, nil
		}
		if most := ends[longest]; end > most || end == most && (tp.Topic < longest.Topic || tp.Topic == longest.Topic && tp.Partition < longest.Partition) {
			longest = tp
		}
	}
	switch {
	case offset >= looksLikeMillis:
		if _, _, err := quantity.ParseTime(from, time.Now(), time.UTC); err != nil {
			return start, usagef("invalid --from %s: %w", from, err)
		}
		at := time.UnixMilli(offset).UTC()
		s.say("odradek: offset %d is beyond the end of every partition; interpreting it as the timestamp %s "+
			"(--from @%d)", offset, at.Format(time.RFC3339), offset)
		return proto.AtTime(record.UnixMillis(offset)), nil
	case len(ends) > 0:
		s.say("odradek: offset %d is beyond the end of every partition; the longest, %s-%d, ends at %d", offset,
			longest.Topic, longest.Partition, ends[longest])
	}
	return start, nil
}
