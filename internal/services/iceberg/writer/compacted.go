package writer

import (
	"context"
	"math"
	"slices"

	"odradek/internal/services/iceberg/rows"
)

// checkPredecessors handles the partitions of a compacted log that lack the table's last record. Compaction may have
// removed it, but a replaced log may also have a marker there. The newest record before it must therefore have a row.
func (v *view) checkPredecessors(ctx context.Context, absent []Position) error {
	wanted, err := v.findPredecessors(ctx, absent)
	if err != nil {
		return err
	}
	lowest := int64(math.MaxInt64)
	for i, r := range wanted {
		if r == nil || v.progress.mayHaveDropped(r) {
			wanted[i] = nil
		} else {
			lowest = min(lowest, r.Offset)
		}
	}
	if lowest == math.MaxInt64 {
		return nil
	}
	scan := &tableScan{view: v}
	err = scan.run(ctx, lowest, func(row rows.Row) error {
		if uint(row.Partition) >= uint(len(wanted)) {
			return nil
		}
		// The values are not compared, because a writer in raw mode has no registry for older rows.
		r := wanted[row.Partition]
		if r != nil && r.Offset == row.Offset && (r.Timestamp == row.Timestamp || row.Timestamp == -1) {
			wanted[row.Partition] = nil
		}
		return nil
	})
	i := slices.IndexFunc(wanted, func(r *rows.Record) bool { return r != nil })
	switch {
	case err != nil || i < 0:
		return err
	case scan.damage != nil:
		return scan.damage
	}
	return v.differs(int32(i), wanted[i].Offset)
}

// findPredecessors returns, by partition, the offset and timestamp of the newest record before each position, or nil.
// It reads backward in growing steps.
func (v *view) findPredecessors(ctx context.Context, from []Position) ([]*rows.Record, error) {
	found := make([]*rows.Record, len(v.topic.Partitions))
	for step := int64(lookBehind); len(from) > 0; step *= 2 {
		for i, at := range from {
			first := max(v.topic.Partitions[at.Partition].Start, v.progress.Partitions[at.Partition].First)
			from[i].Offset, from[i].Until = max(at.Offset-step, first), at.Offset
		}
		err := readAll(ctx, v.Log, from, func(r *rows.Record) error {
			found[r.Partition] = &rows.Record{Offset: r.Offset, Timestamp: r.Timestamp}
			return nil
		})
		if err != nil {
			return nil, err
		}
		from = slices.DeleteFunc(unfinished(from), func(at Position) bool { return found[at.Partition] != nil })
	}
	return found, nil
}
