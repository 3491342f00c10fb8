package jobs

import (
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/object"
	"odradek/disk/segment"
)

func (t *task) upload() error {
	e, err := t.edit()
	if err != nil {
		return err
	}
	if t.job.All {
		if err := e.restart(); err != nil {
			return err
		}
	}
	from := e.pointer.End
	for i, r := range t.job.Ranges {
		if i == 0 && r.From > from {
			e.damaged, from = append(e.damaged, object.Range{From: from, To: r.From}), r.From
		}
		if r.To <= from {
			continue
		}
		entry, err := t.putSegment(object.Range{From: from, To: r.To})
		if err != nil {
			return err
		}
		e.entries, from = append(e.entries, entry), r.To
		t.result.Bytes += entry.Bytes
	}
	e.extend(from, t.job.Epochs)
	return e.commit()
}

// restart drops all objects, and begins the log with the job's first range.
func (e *edit) restart() error {
	if err := e.dropAll(); err != nil {
		return err
	}
	p := &e.pointer
	if ranges := e.job.Ranges; len(ranges) > 0 && (!p.Tiered || ranges[0].From > p.LogStart) {
		p.LogStart = ranges[0].From
	}
	p.End, p.LastEpoch, e.epochs, e.damaged = p.LogStart, record.NoEpoch, stream.Epochs{}, nil
	return nil
}

// extend advances the end of the tiered log, and copies the leader epochs of the new offsets from the local log.
func (e *edit) extend(end record.Offset, local []stream.EpochStart) {
	known := e.pointer.End
	if e.epochs.Latest() == record.NoEpoch {
		known = record.NoOffset
	}
	for i, x := range local {
		if x.Start < end && known < end && (i+1 == len(local) || local[i+1].Start > known) {
			e.epochs.Assign(x.Epoch, max(x.Start, known))
		}
	}
	if end > e.pointer.End {
		e.pointer.End, e.pointer.LastEpoch = end, record.NoEpoch
	}
}

// putSegment uploads a range of the local log as one object.
func (t *task) putSegment(r object.Range) (object.Entry, error) {
	epochs := stream.NewEpochs(t.job.Epochs)
	epochs.TruncateTo(r.To)
	epochs.StartAt(r.From)
	f := object.Footer{Stream: t.job.Stream, Sequence: t.job.Pointer.Sequence + 1, Uploaded: t.job.Now, Base: r.From,
		End: r.To, Epochs: epochs.Entries()}
	var pieces []*piece
	if err := t.withView(f.Stream, r, func(v *segment.View) (err error) {
		if pieces, err = t.pieces(v, f.Stream, r); err != nil {
			return err
		}
		if f.Aborted, err = v.Aborted(r.From, r.To); err != nil {
			return err
		}
		f.Producers, err = producerSnapshot(v, r.To, t.job.Alone)
		return err
	}); err != nil {
		return object.Entry{}, err
	}
	name := object.Name{Kind: object.KindSegment, Epoch: t.job.Epoch, Number: int64(r.From), Random: t.random(0)}
	header, size, err := t.uploadPieces(t.partition.Key(name), object.KindSegment, pieces, func() []byte {
		f.Chunks = f.Chunks[:0]
		for _, p := range pieces {
			f.Chunks = append(f.Chunks, p.chunks...)
		}
		return object.Encode(&f)
	})
	return f.Entry(name, header.Tail(), size), err
}
