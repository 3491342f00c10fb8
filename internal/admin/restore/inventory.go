package restore

import (
	"context"
	"errors"
	"slices"
	"time"

	"odradek/clientlib"
	"odradek/disk/object"
)

// sizingTime is how long ReadInventory lists the objects of topics before it reports a lower bound.
const sizingTime = 3 * time.Second

// Inventory describes the size of a backup, and some of its restore points.
type Inventory struct {
	Points []SizedPoint // newest first
	Count  int          // the number of all restore points
	More   bool         // there are restore points before those in Points

	Bytes     int64 // the size of the objects of all restore points and topics
	Truncated bool  // the listing took too long, so Bytes is a lower bound
}

// SizedPoint is a restore point with its sizes.
type SizedPoint struct {
	clientlib.RestorePoint
	Unreadable bool  // the point is corrupt or needs another key, so its time and DataBytes are unknown
	DataBytes  int64 // an estimate of the record batches that a full restore reads
	OwnBytes   int64 // the size of the objects that were written for this point, without closed segments

	TopicBytes map[[16]byte]int64 // DataBytes by topic ID; set only for the first point of an Inventory
}

// ReadInventory measures a backup, and describes up to count of its newest restore points with numbers below before.
func ReadInventory(ctx context.Context, from Source, before int64, count int) (*Inventory, error) {
	b, err := from.parse()
	if err == nil {
		err = b.connect()
	}
	if err != nil {
		return nil, err
	}
	history, err := b.history(ctx, "")
	if err != nil {
		return nil, err
	}
	end, _ := slices.BinarySearch(history.Numbers, before)
	out := &Inventory{Count: len(history.Numbers), More: end > count}
	for _, number := range slices.Backward(history.Numbers[max(end-count, 0):end]) {
		point, err := b.sizePoint(ctx, number)
		if errors.Is(err, object.ErrNotFound) { // it has just expired
			continue
		}
		point.Unreadable = object.IsMissing(err) || object.IsUnknownKey(err)
		if err != nil && !point.Unreadable {
			return nil, err
		}
		point.Number, point.Abandoned = number, history.Abandoned(number)
		point.Damaged = slices.Contains(history.Damaged, number)
		if len(out.Points) > 0 {
			point.TopicBytes = nil
		}
		out.Points = append(out.Points, point)
	}
	if err := b.sizeObjects(ctx, out); err != nil {
		return nil, err
	}
	return out, nil
}

func (b *backup) sizePoint(ctx context.Context, number int64) (SizedPoint, error) {
	point, err := b.reader.Open(ctx, b.store, number)
	if err != nil {
		return SizedPoint{}, err
	}
	out := SizedPoint{RestorePoint: pointOf(point.Stored), TopicBytes: map[[16]byte]int64{}}
	for _, id := range point.Streams() {
		partition, _ := point.Partition(id)
		out.DataBytes += partition.Bytes
		out.TopicBytes[id.Topic] += partition.Bytes
	}
	return out, nil
}

func (b *backup) sizeObjects(ctx context.Context, out *Inventory) error {
	root := object.Root{Prefix: b.reader.Prefix, Store: b.store}
	err := b.reader.Bucket.Each(ctx, root.PointsKey(), false, func(info object.Info) (bool, error) {
		out.Bytes += info.Size
		number, _, _ := root.ParsePointKey(info.Key)
		if i := slices.IndexFunc(out.Points, func(p SizedPoint) bool { return p.Number == number }); i >= 0 {
			out.Points[i].OwnBytes += info.Size
		}
		return true, nil
	})
	if err != nil {
		return err
	}
	deadline := time.Now().Add(sizingTime)
	return b.reader.Bucket.Each(ctx, root.TopicsKey(), false, func(info object.Info) (bool, error) {
		out.Bytes += info.Size
		out.Truncated = time.Now().After(deadline)
		return !out.Truncated, nil
	})
}
