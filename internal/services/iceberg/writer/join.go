package writer

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"

	"odradek/internal/services/iceberg/rows"
)

// lookBehind is how many offsets a join reads before a row, to cover the markers between two chunks.
const lookBehind = 16

// join pairs the table's rows with the log's records. It sorts a bounded chunk of rows at a time, and reads the parts
// of the log that the chunk covers. For files in arrival order, it reads the table and the log about once.
type join struct {
	*view
	matcher *rows.Matcher
	ranges  []joinRange // by partition
	pending int         // rows in all ranges
	// pair receives each row with its record, which is nil if the log has no committed record at that offset.
	pair func(row rows.Row, r *rows.Record, equal bool)
	// empty receives offsets at which the log has no committed record.
	empty func(partition int32, from, to int64)
}

// joinRange is the part of a partition to compare. from rises if retention deletes records meanwhile.
type joinRange struct {
	from, to int64
	rows     []rows.Row
}

func (v *view) newJoin() *join {
	return &join{view: v, matcher: rows.NewMatcher(v.rowsConfig(), v.metadata.EarlierSchemas()...),
		ranges: make([]joinRange, len(v.topic.Partitions)), empty: func(int32, int64, int64) {}}
}

// covers reports whether a row belongs to a partition of the topic. Rows that other engines inserted may not.
func (j *join) covers(row rows.Row) bool {
	return row.Partition >= 0 && int(row.Partition) < len(j.ranges)
}

// lowestOffset returns the start of the lowest range that is not empty.
func (j *join) lowestOffset() int64 {
	lowest := int64(math.MaxInt64)
	for _, r := range j.ranges {
		if r.from < r.to {
			lowest = min(lowest, r.from)
		}
	}
	return lowest
}

func (j *join) add(ctx context.Context, row rows.Row) error {
	if r := &j.ranges[row.Partition]; row.Offset >= r.from && row.Offset < r.to {
		r.rows = append(r.rows, row)
		j.pending++
	}
	if j.pending < j.Limits.CompareRows {
		return nil
	}
	return j.flush(ctx)
}

// flush pairs the pending rows.
func (j *join) flush(ctx context.Context) error {
	j.pending = 0
	for _, r := range j.ranges {
		slices.SortStableFunc(r.rows, func(a, b rows.Row) int { return cmp.Compare(a.Offset, b.Offset) })
	}
	return j.read(ctx, func(partition int32, reached int64) (from, until int64) {
		r := j.passRows(partition, reached)
		if len(r.rows) == 0 {
			r.rows = nil
			return 0, 0
		}
		return max(reached, r.rows[0].Offset-lookBehind), r.rows[len(r.rows)-1].Offset + 1
	}, func(record *rows.Record) error {
		r := j.passRows(record.Partition, record.Offset)
		for ; len(r.rows) > 0 && r.rows[0].Offset == record.Offset; r.rows = r.rows[1:] {
			equal, err := j.matcher.Matches(ctx, record, r.rows[0])
			if err != nil {
				return err
			}
			j.pair(r.rows[0], record, equal)
		}
		return nil
	})
}

// passRows reports the pending rows below an offset as having no record.
func (j *join) passRows(partition int32, offset int64) *joinRange {
	r := &j.ranges[partition]
	for ; len(r.rows) > 0 && r.rows[0].Offset < offset; r.rows = r.rows[1:] {
		if r.rows[0].Offset >= r.from {
			j.pair(r.rows[0], nil, false)
		}
	}
	return r
}

// read reads the log forward. Before each round, wanted selects each partition's next offsets, at or above reached.
func (j *join) read(ctx context.Context, wanted func(partition int32, reached int64) (from, until int64),
	each func(*rows.Record) error) error {
	reached := make([]int64, len(j.ranges))
	for {
		var positions []Position
		for i := range j.ranges {
			if from, until := wanted(int32(i), max(reached[i], j.ranges[i].from)); from < until {
				positions, reached[i] = append(positions, Position{int32(i), from, until, -1}), from
			}
		}
		if len(positions) == 0 {
			return nil
		}
		next, err := readRound(ctx, j.Log, positions, func(r *rows.Record) error {
			j.empty(r.Partition, reached[r.Partition], r.Offset)
			reached[r.Partition] = r.Offset + 1
			return each(r)
		})
		if err != nil && (!errors.Is(err, ErrOutOfRange) || !j.followLogStart(ctx)) {
			return err
		}
		for _, at := range next {
			j.empty(at.Partition, reached[at.Partition], at.Offset)
			reached[at.Partition] = at.Offset
		}
	}
}

// followLogStart reports whether it has shortened a range.
func (j *join) followLogStart(ctx context.Context) (moved bool) {
	topic, err := j.Log.Describe(ctx)
	if err != nil || topic.ID != j.topic.ID || len(topic.Partitions) < len(j.ranges) {
		return false
	}
	for i := range j.ranges {
		if start := topic.Partitions[i].Start; start > j.ranges[i].from {
			j.ranges[i].from, moved = start, true
		}
	}
	return moved
}
