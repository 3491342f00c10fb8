package plan

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/object/points"
)

// The properties of a broker that DeletionWarnings needs.
const (
	retentionMs      = "log.retention.ms"
	retentionMinutes = "log.retention.minutes"
	retentionHours   = "log.retention.hours"
	retentionBytes   = "log.retention.bytes"
	cleanupPolicy    = "log.cleanup.policy"
	offsetsRetention = "offsets.retention.minutes"
)

// DefaultKeys returns the broker properties that Defaults should have.
func DefaultKeys() []string {
	return []string{retentionMs, retentionMinutes, retentionHours, retentionBytes, cleanupPolicy, offsetsRetention}
}

// Defaults are the values of DefaultKeys that a broker of the target has once the plan's settings are restored.
type Defaults map[string]string

const (
	minuteMs = 60_000
	hourMs   = 60 * minuteMs
	// warningHorizonMs is how far in the future a deletion can be and still cause a warning. It gives an operator time
	// to notice the warning.
	warningHorizonMs = 24 * hourMs
)

// parseNumber returns a property's value, or -1.
func parseNumber(value string) int64 {
	n, err := strconv.ParseInt(strings.TrimSpace(value), 10, 64)
	if err != nil {
		return -1
	}
	return n
}

// retention returns the default of retention.ms, and the property that sets it.
func (d Defaults) retention() (ms int64, key string) {
	switch {
	case d[retentionMs] != "":
		return parseNumber(d[retentionMs]), retentionMs
	case d[retentionMinutes] != "":
		return parseNumber(d[retentionMinutes]) * minuteMs, retentionMinutes
	}
	return parseNumber(d[retentionHours]) * hourMs, retentionHours
}

// Ages is the part of a points.Point that DeletionWarnings reads.
type Ages interface {
	Partition(stream.ID) (points.Partition, bool)
	Oldest(context.Context, stream.ID) (record.UnixMillis, error)
}

// DeletionWarnings returns a warning wherever the target cluster will delete restored records or offsets immediately or
// within a day. A backup does not contain the defaults from the source cluster's configuration files, so the source
// cluster may have retained the data for longer.
func (p *Plan) DeletionWarnings(ctx context.Context, point Ages, d Defaults, now record.UnixMillis) ([]string, error) {
	var warnings []string
	for i := range p.Topics {
		t := &p.Topics[i]
		oldest, largest := now, int64(0)
		for _, id := range t.Streams {
			at, err := point.Oldest(ctx, id)
			if err != nil && !points.IsDamaged(err) {
				return nil, err
			}
			if part, _ := point.Partition(id); part.LogStart < part.End {
				largest = max(largest, part.Bytes, 1)
			}
			if err == nil && at >= 0 {
				oldest = min(oldest, at)
			}
		}
		if largest > 0 {
			warnings = append(warnings, t.deletionWarnings(d, int64(now-oldest), largest)...)
		}
	}
	if minutes := parseNumber(d[offsetsRetention]); len(p.Groups) > 0 && minutes > 0 &&
		minutes*minuteMs <= warningHorizonMs {
		warnings = append(warnings, fmt.Sprintf("the target deletes the restored offsets of a group that has no "+
			"members after %s (%s=%d): start the consumers in time, or raise that retention first",
			formatDuration(minutes*minuteMs), offsetsRetention, minutes))
	}
	return warnings, nil
}

func (t *Topic) config(key string) (value string, own bool) {
	i := slices.IndexFunc(t.Configs, func(c image.ConfigEntry) bool { return c.Name == key })
	if i < 0 {
		return "", false
	}
	return t.Configs[i].Value, true
}

// deletionWarnings returns the warnings for one topic, given the age of its oldest records and the size of its largest
// partition.
func (t *Topic) deletionWarnings(d Defaults, ageMs, bytes int64) (warnings []string) {
	warn := func(format string, args ...any) {
		warnings = append(warnings, "topic "+t.Name+" "+fmt.Sprintf(format, args...))
	}
	policy, own := t.config("cleanup.policy")
	if !own {
		if policy = d[cleanupPolicy]; strings.Contains(policy, "compact") {
			warn("has no cleanup.policy, so the target's %s=%s compacts it and keeps only the last record of each "+
				"key: if the source did not compact it, add -c cleanup.policy=delete", cleanupPolicy, policy)
		}
	}
	if !strings.Contains(policy, "delete") {
		return warnings
	}
	limit, key := d.retention()
	// Older records show that the source had a longer default.
	if _, own := t.config("retention.ms"); !own && limit >= 0 && ageMs+warningHorizonMs > limit {
		warn("has records that are %s old, and the target's default retention (%s) deletes them %s after the "+
			"restore: to keep them, add -c retention.ms=-1", formatDuration(ageMs), key, formatDuration(limit))
	}
	value, own := t.config("retention.bytes")
	if key = "its retention.bytes"; !own {
		value, key = d[retentionBytes], "the target's default "+retentionBytes
	}
	if limit = parseNumber(value); limit >= 0 && bytes > limit {
		warn("has a partition of %d bytes, and %s=%d deletes its oldest records when the restore ends: to keep them, "+
			"add -c retention.bytes=-1", bytes, key, limit)
	}
	return warnings
}

// formatDuration formats milliseconds in the largest unit that gives a value of at least two.
func formatDuration(ms int64) string {
	for _, unit := range []struct {
		ms   int64
		name string
	}{{24 * hourMs, "days"}, {hourMs, "hours"}, {minuteMs, "minutes"}, {1000, "seconds"}} {
		if ms >= 2*unit.ms {
			return fmt.Sprintf("%d %s", ms/unit.ms, unit.name)
		}
	}
	return fmt.Sprintf("%d ms", ms)
}
