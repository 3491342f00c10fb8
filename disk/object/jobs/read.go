package jobs

import (
	"fmt"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/object"
	"odradek/disk/segment/batchscan"
	"odradek/disk/segment/formats"
)

// segmentAt returns the object that holds an offset.
func (t *task) segmentAt(index *object.Index, offset record.Offset) (*object.Entry, *object.Opened[object.Footer],
	error) {
	entry, err := index.Find(t.ctx, offset)
	if err != nil {
		return nil, nil, err
	}
	o, err := t.bucket.Segment(t.ctx, t.partition, entry)
	return entry, o, err
}

// download reads a chunk of a segment object into a buffer.
func (t *task) download(o *object.Opened[object.Footer], c *object.Chunk, buffer *[]byte) (err error) {
	lost := object.Range{From: o.Footer.Base, To: o.Footer.End}
	*buffer, err = t.bucket.Chunk(t.ctx, o.Key, o.Envelope, c, lost, *buffer)
	return err
}

func (t *task) read() error {
	offset := t.job.Offset
	index, err := t.index()
	if err == nil {
		err = index.Intact(object.Range{From: offset, To: offset + 1})
	}
	if err != nil {
		return err
	}
	_, o, err := t.segmentAt(index, offset)
	if err != nil {
		return err
	}
	buffer := t.buffers.Get().(*[]byte)
	defer t.buffers.Put(buffer)
	c := &o.Footer.Chunks[object.FindChunk(o.Footer.Chunks, offset)]
	if err := t.download(o, c, buffer); err != nil {
		return err
	}
	f := &cacheFile{stream: t.job.Stream, number: t.job.File, base: c.Base, next: c.Next,
		aborted: o.Footer.AbortedIn(c)}
	epochs := stream.NewEpochs(o.Footer.Epochs)
	gap := object.AppendGap(nil, object.Range{From: f.index(*buffer), To: c.Next}, epochs.At(c.Next-1))
	if err := t.files.add(f, *buffer, gap); err != nil {
		return &localError{error: fmt.Errorf("cannot write to the read cache: %w", err), stream: t.job.Stream}
	}
	t.result.Chunk = contract.Chunk{Base: c.Base, Next: c.Next, Bytes: f.size}
	return nil
}

func (t *task) evict() error {
	if err := t.files.remove(t.job.File); err != nil {
		return &localError{error: fmt.Errorf("cannot remove a file of the read cache: %w", err), stream: t.job.Stream}
	}
	return nil
}

// findTime finds the first record at or after a timestamp. It fails if the search reaches damaged offsets that may
// contain the record.
func (t *task) findTime() error {
	t.result.Found = emptyLocateResult(0)
	index, err := t.index()
	if err != nil {
		return err
	}
	at, end := t.job.Pointer.LogStart, min(t.job.Offset, t.job.Pointer.End)
	for at < end && t.result.Found.Offset == record.NoOffset {
		for i := range index.Pages {
			p := &index.Pages[i]
			if p.Base <= at && at < p.End && p.MaxTimestamp < t.job.Before &&
				index.Intact(object.Range{From: at, To: p.End}) == nil {
				at = p.End
			}
		}
		if at >= end {
			break
		}
		entry, err := index.Find(t.ctx, at)
		if err == nil && entry.MaxTimestamp >= t.job.Before {
			err = t.findTimeIn(index, object.Range{From: at, To: min(end, entry.End)})
		}
		if err != nil {
			return err
		}
		at = entry.End
	}
	return nil
}

// findTimeIn searches a range of offsets within one object.
func (t *task) findTimeIn(index *object.Index, r object.Range) error {
	if err := index.Intact(r); err != nil {
		return err
	}
	entry, o, err := t.segmentAt(index, r.From)
	if err != nil {
		return err
	}
	buffer := t.buffers.Get().(*[]byte)
	defer t.buffers.Put(buffer)
	for i := range o.Footer.Chunks {
		c := &o.Footer.Chunks[i]
		if c.Next <= r.From || c.Base >= r.To || c.MaxTimestamp < t.job.Before {
			continue
		}
		if err := t.download(o, c, buffer); err != nil {
			return err
		}
		for it := record.StoredBatches(*buffer); it.Next(); {
			b := &it.Batch
			if b.MaxTimestamp < t.job.Before || b.LastOffset() < r.From {
				continue
			}
			offset, timestamp, err := batchscan.FirstAt(b.Data, r.From, t.job.Before, t.decompress)
			if err != nil {
				return &object.Missing{Key: o.Key, Lost: entry.Range(), Err: err}
			}
			if offset >= r.To {
				return nil
			} else if offset != record.NoOffset {
				t.result.Found = contract.LocatedPartition{Offset: offset, Timestamp: timestamp, Epoch: b.LeaderEpoch}
				return nil
			}
		}
	}
	return nil
}

func (t *task) loadState() error {
	index, err := t.index()
	if err != nil {
		return err
	}
	state, epochs, end := new(contract.LogState), stream.NewEpochs(index.Epochs), t.job.Pointer.End
	if !t.job.All {
		entry, err := index.Find(t.ctx, t.job.Offset)
		if err != nil {
			return err
		}
		if end = entry.End; !entry.Restored {
			o, err := t.bucket.Segment(t.ctx, t.partition, entry)
			if err != nil {
				return err
			}
			if state.Producers, err = formats.ParseSnapshot(o.Footer.Producers); err != nil {
				return &object.Missing{Key: o.Key, Lost: entry.Range(), Err: err}
			}
		}
	}
	if epochs.TruncateTo(end); index.End >= end {
		epochs.StartAt(min(t.job.Pointer.LogStart, end))
		state.Epochs = epochs.Entries()
	}
	t.result.State, t.result.Offset = state, end
	return nil
}
