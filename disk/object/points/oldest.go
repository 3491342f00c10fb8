package points

import (
	"context"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/object"
)

// Oldest returns the approximate time from which retention measures the age of a partition's first records. It returns
// NoTimestamp if the partition is empty or its records have no timestamps.
func (p *Point) Oldest(ctx context.Context, id stream.ID) (record.UnixMillis, error) {
	c, err := p.cut(id)
	switch {
	case err != nil || c.LogStart >= c.End:
		return record.NoTimestamp, err
	case objectsEnd(&c.Pointer, c.LogStart, c.End) > c.LogStart:
		return c.Pointer.Oldest.Time, nil
	}
	head, err := p.head(ctx, c.Pack, id, newestPack(c).Point)
	if err != nil || head != (object.Head{}) {
		return head.Oldest, err
	}
	t, err := p.tail(ctx, c)
	if err != nil {
		return record.NoTimestamp, err
	}
	return t.oldest, nil
}
