package jobs

import (
	"bytes"
	"slices"

	"odradek/disk/object"
	"odradek/disk/segment"
	"odradek/disk/segment/formats"
)

// pack uploads a pack. If the batches fit into one chunk, they go into the same object as the index. Otherwise pack
// first uploads them as separate parts, because the size of the index is unknown until all transaction markers have
// been read.
func (t *task) pack() error {
	index := &object.Pack{Cuts: make([]object.PackedCut, len(t.job.Cuts))}
	for i, c := range t.job.Cuts {
		index.Cuts[i].Cut = c
	}
	slices.SortFunc(index.Cuts, func(a, b object.PackedCut) int { return formats.CompareIDs(a.Stream, b.Stream) })
	var pieces []*piece
	for i := range index.Cuts {
		c := &index.Cuts[i]
		if c.From >= c.End {
			continue
		}
		r := object.Range{From: c.From, To: c.End}
		if err := t.withView(c.Stream, r, func(v *segment.View) error {
			more, err := t.pieces(v, c.Stream, r)
			pieces = append(pieces, more...)
			return err
		}); err != nil {
			return err
		}
	}
	if t.result.Bytes = totalBytes(pieces); t.result.Bytes > t.Limits.Bytes(chunkBytes) {
		if err := t.putParts(index, pieces); err != nil {
			return err
		}
		pieces = nil
	}
	return t.putIndex(index, pieces)
}

func (t *task) putParts(index *object.Pack, pieces []*piece) error {
	for len(pieces) > 0 {
		n, size := 1, pieces[0].bytes()
		for ; n < len(pieces) && size+pieces[n].bytes() <= t.Limits.Bytes(partBytes); n++ {
			size += pieces[n].bytes()
		}
		part, err := object.Part{ID: t.random(len(index.Parts))}, error(nil)
		part.Header, part.Size, err = t.uploadPieces(t.root.PartKey(t.job.Pack, part.ID), object.KindPart, pieces[:n],
			func() []byte { return nil })
		if err != nil {
			return err
		}
		index.Parts = append(index.Parts, part)
		addRuns(index, pieces[:n], len(index.Parts))
		pieces = pieces[n:]
	}
	return nil
}

// addRuns adds pieces to the index after they have been read.
func addRuns(index *object.Pack, pieces []*piece, part int) {
	for _, p := range pieces {
		c := index.Cut(p.stream)
		c.Runs = append(c.Runs, object.Run{Range: p.offsets(), Part: part, Chunks: p.chunks})
		c.Markers = append(c.Markers, p.markers...)
	}
}

// putIndex uploads the pack itself: the chunks of pieces, the links and the index.
func (t *task) putIndex(index *object.Pack, pieces []*piece) error {
	body := t.Keys.NewPackBody()
	for _, p := range pieces {
		if err := t.addChunks(body, p); err != nil {
			return err
		}
	}
	addRuns(index, pieces, 0)
	summary, directory, err := t.addLinks(body, index)
	if err != nil {
		return err
	}
	data, err := body.Finish(summary, index, t.Random)
	if err != nil {
		return err
	}
	key := t.root.PackKey(t.job.Pack)
	t.bucket.Cache.Forget(key)
	t.cacheDirectory(t.job.Pack, directory)
	return t.Store.Put(t.ctx, key, bytes.NewReader(data), int64(len(data)))
}

// addChunks reads a piece into the body of a pack.
func (t *task) addChunks(body *object.PackBody, p *piece) error {
	return t.withView(p.stream, p.offsets(), func(v *segment.View) error {
		file, err := v.Open(&p.Part)
		for i, pos := 0, p.Pos; err == nil && i < len(p.chunks); i++ {
			w := fileWindow{file: file, pos: pos}
			if err = p.readChunk(&w, i); err == nil {
				p.chunks[i].Pos, pos = body.Add(w.data).Pos, pos+int64(len(w.data))
			}
		}
		return err
	})
}
