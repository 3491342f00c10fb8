package points

import (
	"context"
	"fmt"
	"path"
	"slices"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/disk/object"
	"odradek/disk/segment/formats"
)

// CacheBytes is the size of Reader.Cache. It is large enough for the indexes of 360 packs without links that have 2,000
// active partitions each, and for the plans of the partitions that are being read.
const CacheBytes = 128 << 20

// cache returns the cache for pack indexes and read plans.
func (r *Reader) cache() *object.Cache {
	if r.Cache != nil {
		return r.Cache
	}
	return r.Bucket.Cache
}

// cached returns an item from the reader's cache. On a cache miss it calls load, which returns the item and its size.
func cached[T any](r *Reader, key string, load func() (*T, int, error)) (*T, error) {
	cache := r.cache()
	if v, ok := cache.Get(key).(*T); ok {
		return v, nil
	}
	defer cache.Lock(key)()
	if v, ok := cache.Get(key).(*T); ok {
		return v, nil
	}
	v, size, err := load()
	if err != nil {
		return nil, err
	}
	cache.Put(key, v, int64(size))
	return v, nil
}

// IsDamaged reports whether an error means that an object is missing, corrupt, or encrypted with an unknown key.
func IsDamaged(err error) bool { return object.IsMissing(err) || object.IsUnknownKey(err) }

// file is a pack or one of its parts.
type file struct {
	key    string
	size   int64
	header object.Header
}

// pack is a pack whose header has been read.
type pack struct {
	name     tier.Pack
	key      string
	envelope *object.Envelope
	summary  *object.PackSummary // nil if the pack has no links, or its summary is corrupt
	files    []file              // by Run.Part; nil without summary
}

func (p *Point) filesOf(k *pack, size int64, parts []object.Part) []file {
	files := []file{{k.key, size, k.envelope.Header}}
	for _, part := range parts {
		files = append(files, file{p.Root.PartKey(k.name, part.ID), part.Size, part.Header})
	}
	return files
}

func (p *Point) pack(ctx context.Context, name tier.Pack) (*pack, error) {
	const packBytes, fileBytes = 1500, 250
	key := p.Root.PackKey(name)
	return cached(p.reader, key+"#header", func() (k *pack, _ int, err error) {
		k = &pack{name: name, key: key}
		if k.envelope, err = p.reader.Bucket.Header(ctx, key, object.KindPack, object.Range{}); err != nil ||
			!k.envelope.Header.Linked() {
			return k, packBytes, err
		}
		summary, err := p.reader.Bucket.PackSummary(ctx, key, k.envelope)
		if err == nil {
			k.summary, k.files = summary, p.filesOf(k, k.envelope.Header.Tail()+summary.TailSize, summary.Parts)
		} else if object.IsMissing(err) {
			err = nil
		}
		return k, packBytes + len(k.files)*fileBytes, err
	})
}

// head looks up a partition in the directory of a pack. The entry must reference a link in the pack of the given
// restore point. head returns the zero value if the pack has no such entry or is damaged.
func (p *Point) head(ctx context.Context, name tier.Pack, id stream.ID, point int64) (object.Head, error) {
	const headBytes = 56
	d, err := cached(p.reader, p.Root.PackKey(name)+"#directory", func() (d *object.Directory, _ int, err error) {
		k, err := p.pack(ctx, name)
		if d = new(object.Directory); err == nil && k.summary != nil {
			d, err = object.ReadBlock[object.Directory](ctx, p.reader.Bucket, k.key, k.envelope, k.summary.Directory,
				stream.ID{})
		}
		if IsDamaged(err) {
			return new(object.Directory), 0, nil
		} else if err != nil {
			return nil, 0, err
		}
		return d, len(d.Heads) * headBytes, nil
	})
	if err != nil {
		return object.Head{}, err
	}
	head, _ := d.Head(id, point)
	return head, nil
}

// index lists the partitions that have batches in a pack. It keeps their links encoded, which takes a fifth of the
// memory.
type index struct {
	files   []file
	entries []indexEntry // by stream.ID
	links   []byte
}

type indexEntry struct {
	stream   stream.ID
	from, to int32 // in links
	oldest   record.UnixMillis
}

func (p *Point) index(ctx context.Context, k *pack) (*index, error) {
	const entryBytes = 40
	return cached(p.reader, k.key+"#index", func() (*index, int, error) {
		decoded, size, err := p.reader.Bucket.PackIndex(ctx, k.key, k.envelope)
		if err != nil {
			return nil, 0, err
		}
		x := &index{files: p.filesOf(k, size, decoded.Parts)}
		for i := range decoded.Cuts {
			if c, from := &decoded.Cuts[i], int32(len(x.links)); c.From < c.End {
				x.links = append(x.links, object.Encode(object.LinkOf(c))...)
				x.entries = append(x.entries, indexEntry{c.Stream, from, int32(len(x.links)),
					object.OldestOf(c.Runs, record.NoTimestamp)})
			}
		}
		return x, cap(x.links) + cap(x.entries)*entryBytes, nil
	})
}

// resolvedLink is a partition's link together with the objects that its runs reference.
type resolvedLink struct {
	*object.Link
	files  []file
	oldest record.UnixMillis // NoTimestamp unless the link comes from an index
}

// link returns the description of a partition's batches in a pack. at is the position of the link, or zero if that is
// unknown. If the link does not exist or is corrupt, link reads the pack's index instead.
func (p *Point) link(ctx context.Context, name tier.Pack, id stream.ID, at object.Span) (resolvedLink, error) {
	k, err := p.pack(ctx, name)
	if err == nil && k.summary != nil && at == (object.Span{}) {
		var head object.Head
		head, err = p.head(ctx, name, id, name.Point)
		at = head.Link
	}
	if err != nil {
		return resolvedLink{}, err
	}
	if k.summary != nil && at != (object.Span{}) {
		link, err := object.ReadBlock[object.Link](ctx, p.reader.Bucket, k.key, k.envelope, at, id)
		if !object.IsMissing(err) {
			return resolvedLink{link, k.files, record.NoTimestamp}, err
		}
	}
	x, err := p.index(ctx, k)
	if err != nil {
		return resolvedLink{}, err
	}
	i, ok := slices.BinarySearchFunc(x.entries, id, func(e indexEntry, id stream.ID) int {
		return formats.CompareIDs(e.stream, id)
	})
	if !ok {
		return resolvedLink{}, &object.Missing{Key: k.key, Err: object.Corrupt("it lacks these offsets")}
	}
	e, link := &x.entries[i], new(object.Link)
	return resolvedLink{link, x.files, e.oldest}, object.Decode(x.links[e.from:e.to], link)
}

// listing holds the packs and catalogs of a store, oldest first.
type listing struct {
	packs    []tier.Pack
	catalogs []string
}

func (p *Point) listing(ctx context.Context) (*listing, error) {
	const packBytes, keyBytes = 24, 150
	return cached(p.reader, p.Root.PointKey(p.Number)+"#listing", func() (*listing, int, error) {
		l := new(listing)
		err := p.reader.Bucket.Each(ctx, p.Root.PointsKey(), false, func(info object.Info) (bool, error) {
			switch number, kind, _ := p.Root.ParsePointKey(info.Key); kind {
			case object.KindCatalog:
				l.catalogs = append(l.catalogs, info.Key)
			case object.KindPack:
				name := tier.Pack{Point: number}
				_, err := fmt.Sscanf(path.Base(info.Key), "%d-%16x", &name.Broker, &name.Random)
				if err == nil && p.Root.PackKey(name) == info.Key {
					l.packs = append(l.packs, name)
				}
			}
			return true, nil
		})
		return l, len(l.packs)*packBytes + len(l.catalogs)*keyBytes, err
	})
}
