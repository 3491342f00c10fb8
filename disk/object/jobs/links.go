package jobs

import (
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/disk/object"
)

// addLinks appends the links and the directory of a pack to its body, and returns the summary and the directory.
func (t *task) addLinks(body *object.PackBody, index *object.Pack) (*object.PackSummary, *object.Directory, error) {
	summary, directory := &object.PackSummary{Parts: index.Parts}, new(object.Directory)
	for i := range index.Cuts {
		if previous := index.Cuts[i].Previous; previous.Point > summary.Previous.Point {
			summary.Previous = previous
		}
	}
	earlier, err := t.directory(summary.Previous)
	if err != nil {
		return nil, nil, err
	}
	for i := range index.Cuts {
		c := &index.Cuts[i]
		head, known := earlier.Head(c.Stream, c.Previous.Point)
		if c.From < c.End {
			link := object.LinkOf(c)
			if link.Before = head.Link; !known {
				head.Oldest = record.NoTimestamp
			}
			head = object.Head{Stream: c.Stream, Point: t.job.Pack.Point, Link: body.Add(object.Block(c.Stream, link)),
				Oldest: object.OldestOf(c.Runs, head.Oldest)}
		}
		if known || c.From < c.End {
			directory.Heads = append(directory.Heads, head)
		}
	}
	summary.Directory = body.Add(object.Block(stream.ID{}, directory))
	return summary, directory, nil
}

func (t *task) directoryKey(pack tier.Pack) string { return t.root.PackKey(pack) + "#directory" }

func (t *task) cacheDirectory(pack tier.Pack, d *object.Directory) {
	const headBytes = 56
	t.bucket.Cache.Put(t.directoryKey(pack), d, int64(len(d.Heads))*headBytes)
}

// directory returns the directory of an earlier pack. The result is empty if that pack has no directory or is damaged.
// In that case the new pack does not reference the earlier links, and a restore has to look them up itself.
func (t *task) directory(pack tier.Pack) (*object.Directory, error) {
	d, cached := t.bucket.Cache.Get(t.directoryKey(pack)).(*object.Directory)
	if cached {
		return d, nil
	} else if d = new(object.Directory); pack == (tier.Pack{}) {
		return d, nil
	}
	key := t.root.PackKey(pack)
	envelope, err := t.bucket.Header(t.ctx, key, object.KindPack, object.Range{})
	if err == nil && envelope.Header.Linked() {
		var summary *object.PackSummary
		if summary, err = t.bucket.PackSummary(t.ctx, key, envelope); err == nil {
			d, err = object.ReadBlock[object.Directory](t.ctx, t.bucket, key, envelope, summary.Directory, stream.ID{})
		}
	}
	if object.IsMissing(err) || object.IsUnknownKey(err) {
		return new(object.Directory), nil
	} else if err == nil {
		t.cacheDirectory(pack, d)
	}
	return d, err
}
