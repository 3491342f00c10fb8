package jobs

import (
	"slices"

	"odradek/core/tier"
	"odradek/disk/object"
)

// checkPoint verifies the objects of a stored restore point that partition leaders do not audit: the point object, the
// catalog and the packs.
func (t *task) checkPoint() error {
	p, _, err := object.Fetch[object.Point](t.ctx, t.bucket, t.root.PointKey(t.job.Point))
	var packs []tier.Pack
	if err == nil {
		packs, err = t.neededPacks(p)
	}
	if err == nil && t.job.Purged == 0 {
		if _, _, err = object.Fetch[object.Catalog](t.ctx, t.bucket, t.root.CatalogKey(p.CatalogRef())); err == nil {
			err = t.checkPacks(packs)
		}
	}
	if err != nil || !t.job.All {
		return err
	}
	packs = slices.DeleteFunc(packs, func(pack tier.Pack) bool { return pack.Point < t.job.Purged })
	for i, pack := range packs {
		enough := i >= objectsPerJob || t.result.Bytes >= t.Limits.Bytes(bytesPerJob)
		if enough && i > 0 && pack.Point != packs[i-1].Point {
			t.result.Purged = pack.Point
			break
		}
		if err := t.readPack(pack); err != nil {
			return err
		}
	}
	return nil
}

// readPack verifies the index and all batches of a pack.
func (t *task) readPack(pack tier.Pack) error {
	o, err := object.Probe[object.Pack](t.ctx, t.bucket, t.root.PackKey(pack))
	if err != nil {
		return err
	}
	chunks := make([][]object.Chunk, len(o.Footer.Parts)+1)
	for i := range o.Footer.Cuts {
		for _, r := range o.Footer.Cuts[i].Runs {
			chunks[r.Part] = append(chunks[r.Part], r.Chunks...)
		}
	}
	t.result.Bytes += o.Size
	err = t.readChunks(o.Key, o.Envelope, chunks[0])
	for i := 0; err == nil && i < len(o.Footer.Parts); i++ {
		part := &o.Footer.Parts[i]
		var envelope *object.Envelope
		if envelope, err = t.Keys.Envelope(part.Header); err == nil {
			err = t.readChunks(t.root.PartKey(pack, part.ID), envelope, chunks[i+1])
		}
		t.result.Bytes += part.Size
	}
	return err
}

// readChunks verifies chunks, which must be sorted by position. It reads several small chunks with one request.
func (t *task) readChunks(key string, e *object.Envelope, chunks []object.Chunk) error {
	buffer := t.buffers.Get().(*[]byte)
	defer t.buffers.Put(buffer)
	end := func(c *object.Chunk) int64 { return c.Pos + c.Bytes + e.Overhead() }
	for len(chunks) > 0 {
		from, n := chunks[0].Pos, 1
		for n < len(chunks) && chunks[n].Pos >= end(&chunks[n-1]) && end(&chunks[n])-from <= chunkBytes {
			n++
		}
		data, err := t.Store.Get(t.ctx, key, from, max(end(&chunks[n-1])-from, 1), (*buffer)[:0])
		if *buffer = data; ignoreNotFound(err) != nil {
			return err
		}
		for i := range chunks[:n] {
			c, size := &chunks[i], int64(len(data))
			if _, err := e.OpenChunk(data[min(c.Pos-from, size):min(end(c)-from, size)], c); err == nil {
				continue
			}
			// Download the chunk again, because the corruption may have happened in transit.
			if _, err := t.bucket.Chunk(t.ctx, key, e, c, object.Range{}, nil); err != nil {
				return err
			}
		}
		chunks = chunks[n:]
	}
	return nil
}
