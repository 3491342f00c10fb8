// Package points reads the restore points of a backup, and never writes to the store. Start reading at Reader, and see
// design record 72. An error for which object.IsMissing is true means that the backup is damaged or incomplete, and
// names what it lacks.
package points

import (
	"context"
	"fmt"
	"math"
	"path"

	"odradek/core/base/limit"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/disk/object"
)

// Reader reads the points below one prefix. It is safe for concurrent use, and so are its points.
type Reader struct {
	Bucket *object.Bucket
	Prefix string // empty, or it ends with a slash

	// Cache holds pack indexes and read plans. If it is nil, the reader uses the cache of Bucket.
	Cache *object.Cache
	// Limits scales how much one Read returns.
	Limits limit.Scale
	// Decompress is needed only for compressed messages of formats 0 and 1.
	Decompress record.Decompress
}

// New returns a Reader with a cache of its own.
func New(store object.Store, prefix string, keys object.Keyring) *Reader {
	return &Reader{Bucket: object.NewBucket(store, keys), Prefix: prefix, Cache: object.NewCache(CacheBytes)}
}

// Stores returns the IDs of the stores below the prefix.
func (r *Reader) Stores(ctx context.Context) (ids []record.UUID, err error) {
	err = r.Bucket.Each(ctx, r.Prefix, true, func(info object.Info) (bool, error) {
		id, err := record.ParseUUID(path.Base(info.Key))
		if err == nil && info.Key == (object.Root{Prefix: r.Prefix, Store: id}).Key() {
			ids = append(ids, id)
		}
		return true, nil
	})
	return ids, err
}

// List returns all points of a store, as History.Describe does.
func (r *Reader) List(ctx context.Context, store record.UUID) ([]tier.Stored, error) {
	h, err := r.History(ctx, store)
	if err != nil {
		return nil, err
	}
	return h.Describe(ctx, math.MaxInt64, nil)
}

// Point is one restore point.
type Point struct {
	tier.Stored
	Root object.Root

	reader  *Reader
	content *object.Point
	salvage bool // see ForSalvage
}

// Open reads a point object. If the point does not exist, the error wraps object.ErrNotFound.
func (r *Reader) Open(ctx context.Context, store record.UUID, number int64) (*Point, error) {
	root := object.Root{Prefix: r.Prefix, Store: store}
	key := root.PointKey(number)
	content, err := object.Load[object.Point](ctx, r.Bucket, key)
	if err == nil && content.Number != number {
		err = &object.Missing{Key: key, Err: object.Corrupt(fmt.Sprintf("it describes point %d", content.Number))}
	}
	if err != nil {
		return nil, fmt.Errorf("cannot open restore point %d: %w", number, err)
	}
	return &Point{Stored: content.Stored, Root: root, reader: r, content: content}, nil
}

// Partition describes one partition of a restore point. It contains the offsets from LogStart up to, but not including,
// End.
type Partition struct {
	LogStart, End record.Offset
	Pointer       tier.Pointer
	Epoch         record.Epoch // the leader epoch at the cut
	Bytes         int64        // an estimate, including Pointer.Bytes
	Carried       bool         // the partition's data was carried over from an earlier restore point
}

// Streams returns the partitions of the restore point, sorted by topic ID and index.
func (p *Point) Streams() []stream.ID {
	ids := make([]stream.ID, len(p.content.Cuts))
	for i := range ids {
		ids[i] = p.content.Cuts[i].Stream
	}
	return ids
}

// Partition describes a partition. A partial point may lack some partitions of the topics in its catalog.
func (p *Point) Partition(id stream.ID) (Partition, bool) {
	c := p.content.Cut(id)
	if c == nil {
		return Partition{}, false
	}
	return Partition{LogStart: c.LogStart, End: c.End, Pointer: c.Pointer, Epoch: c.Epoch,
		Bytes: c.Pointer.Bytes + c.Bytes, Carried: c.Pack.Point != p.Number}, true
}

func (p *Point) cut(id stream.ID) (*object.PointCut, error) {
	if c := p.content.Cut(id); c != nil {
		return c, nil
	}
	return nil, &object.Missing{Key: "its cut", Err: object.ErrNotFound}
}

// wrapError adds the restore point and the partition to an error.
func (p *Point) wrapError(id stream.ID, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("restore point %d, partition %d of the topic with ID %s: %w", p.Number, id.Partition, id.Topic,
		err)
}
