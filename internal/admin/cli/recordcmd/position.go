// Package recordcmd implements the commands that work on ranges of records: odradek topic export, import, offsets and
// delete-records.
package recordcmd

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/clientlib"
	"odradek/internal/admin/cli/subcommand"
	"odradek/internal/base/input/quantity"
)

type positionKind int

const (
	atStart positionKind = iota
	atEnd
	atOffset
	beforeEnd
	atTime
)

// position is a place in each partition of a topic. docs/reference/units.md describes the syntax.
type position struct {
	kind  positionKind
	value int64 // an offset, a distance from the end, or Unix milliseconds
}

// parsePosition parses the argument of a flag. Commands that delete records pass a nil zone, which rejects ambiguous
// input: a time must include its zone, and Unix milliseconds must start with @.
func parsePosition(flag, text string, zone *time.Location) (position, error) {
	text = strings.TrimSpace(text)
	n, err := strconv.ParseInt(text, 10, 64)
	switch word := strings.ToLower(text); {
	case slices.Contains([]string{"earliest", "start", "beginning"}, word):
		return position{kind: atStart}, nil
	case word == "latest" || word == "end":
		return position{kind: atEnd}, nil
	case err == nil && strings.HasPrefix(text, "-") && -n >= 0:
		return position{beforeEnd, -n}, nil
	case err == nil && n >= 0 && (n < quantity.MinBareMillis || zone == nil):
		return position{atOffset, n}, nil
	}
	at, _, err := quantity.ParseTime(text, time.Now(), zone)
	if err != nil {
		return position{}, subcommand.Usagef("invalid --%s %s: %w; you can also use earliest, latest, an offset, or "+
			"-N for N offsets before the end", flag, text, err)
	}
	// Kafka gives negative timestamps other meanings.
	return position{atTime, max(at.UnixMilli(), 0)}, nil
}

// offsetRange is a range of offsets in a partition. It includes start and excludes end.
type offsetRange struct {
	clientlib.TopicPartition
	start, end int64
}

// logRanges returns the range of each log, sorted by topic and partition. With committed, a log ends at its last
// stable offset.
func logRanges(ctx context.Context, admin *clientlib.Admin, committed bool, partitions []clientlib.TopicPartition) (
	[]offsetRange, error) {
	starts, err := admin.Offsets(ctx, clientlib.OffsetEarliest, false, partitions...)
	if err != nil {
		return nil, err
	}
	logs := make([]offsetRange, len(starts))
	for i, start := range starts {
		logs[i] = offsetRange{TopicPartition: start.TopicPartition, start: start.Offset}
	}
	ends, err := offsetsOf(ctx, admin, clientlib.OffsetLatest, committed, logs)
	for i, end := range ends {
		logs[i].end = max(end, logs[i].start)
	}
	return logs, err
}

// offsetsOf returns one offset for each log, in the same order.
func offsetsOf(ctx context.Context, admin *clientlib.Admin, spec clientlib.OffsetSpec, committed bool,
	logs []offsetRange) (
	[]int64, error) {
	partitions := make([]clientlib.TopicPartition, len(logs))
	for i, log := range logs {
		partitions[i] = log.TopicPartition
	}
	listed, err := admin.Offsets(ctx, spec, committed, partitions...)
	if err != nil {
		return nil, err
	}
	if len(listed) != len(logs) {
		return nil, errors.New("the ListOffsets response does not match the requested partitions")
	}
	offsets := make([]int64, len(logs))
	for i, o := range listed {
		offsets[i] = o.Offset
	}
	return offsets, nil
}

// resolve returns the offset of the position in each log. Only an explicit offset can be outside its log.
func (p position) resolve(
	ctx context.Context, admin *clientlib.Admin, logs []offsetRange,
) (offsets []int64, err error) {
	offsets = make([]int64, len(logs))
	if p.kind == atTime {
		if offsets, err = offsetsOf(ctx, admin, clientlib.OffsetSpec(p.value), false, logs); err != nil {
			return nil, err
		}
	}
	for i, log := range logs {
		switch {
		case p.kind == atStart:
			offsets[i] = log.start
		case p.kind == atOffset:
			offsets[i] = p.value
		case p.kind == beforeEnd:
			offsets[i] = max(log.end-p.value, log.start)
		case p.kind == atEnd || offsets[i] < 0: // all records are older
			offsets[i] = log.end
		default:
			offsets[i] = min(max(offsets[i], log.start), log.end)
		}
	}
	return offsets, nil
}
