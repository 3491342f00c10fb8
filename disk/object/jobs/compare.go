package jobs

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"hash"
	"slices"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/object"
	"odradek/disk/segment"
)

// Two histories of a log can use the same offsets and even the same leader epochs, so the functions in this file
// compare the batches themselves. A comparison with an unreadable object always reports a difference.

// isUnreadable reports whether an error means that an object is missing, corrupt or encrypted with an unknown key. A
// retry does not fix such an error.
func isUnreadable(err error) bool { return object.IsMissing(err) || object.IsUnknownKey(err) }

// sameEpochs reports whether two lists of leader epochs agree within a range, wherever both are known.
func sameEpochs(a, b []stream.EpochStart, r object.Range) bool {
	first, second := stream.NewEpochs(a), stream.NewEpochs(b)
	return !slices.ContainsFunc(slices.Concat(a, b), func(e stream.EpochStart) bool {
		at := max(e.Start, r.From)
		x, y := first.At(at), second.At(at)
		return at < r.To && x != y && x != record.NoEpoch && y != record.NoEpoch
	})
}

// digest summarizes the batches that end within a range.
type digest struct {
	hash.Hash
	object.Range
}

func newDigest(r object.Range) digest { return digest{sha256.New(), r} }

func (d digest) add(batches []byte) {
	var scratch [16]byte
	for it := record.StoredBatches(batches); it.Next(); {
		if b := &it.Batch; d.From <= b.LastOffset() && b.LastOffset() < d.To {
			binary.BigEndian.PutUint64(scratch[:], uint64(b.BaseOffset))
			binary.BigEndian.PutUint32(scratch[8:], uint32(b.LeaderEpoch))
			binary.BigEndian.PutUint32(scratch[12:], b.CRC)
			d.Write(scratch[:])
		}
	}
}

func (d digest) equal(other digest) bool { return slices.Equal(d.Sum(nil), other.Sum(nil)) }

// storedDigest downloads the chunks of some objects that overlap a range.
func (t *task) storedDigest(entries []object.Entry, r object.Range) (digest, error) {
	d, buffer := newDigest(r), t.buffers.Get().(*[]byte)
	defer t.buffers.Put(buffer)
	for i := range entries {
		if entries[i].End <= r.From || entries[i].Base >= r.To {
			continue
		}
		o, err := t.bucket.Segment(t.ctx, t.partition, &entries[i])
		for j := 0; err == nil && j < len(o.Footer.Chunks); j++ {
			if c := &o.Footer.Chunks[j]; c.Next > r.From && c.Base < r.To {
				if err = t.download(o, c, buffer); err == nil {
					d.add(*buffer)
				}
			}
		}
		if err != nil {
			return d, err
		}
	}
	return d, nil
}

func (t *task) localDigest(r object.Range) (digest, error) {
	d := newDigest(r)
	return d, t.readLocal(r, d.add)
}

// endOfRecords returns the offset from which a range of the local log has only transaction markers.
func (t *task) endOfRecords(r object.Range) (end record.Offset, err error) {
	if end = r.From; r.From >= r.To {
		return r.To, nil
	}
	err = t.readLocal(r, func(batches []byte) {
		for it := record.StoredBatches(batches); it.Next(); {
			if !it.Batch.Control() {
				end = it.Batch.NextOffset()
			}
		}
	})
	if local, ok := errors.AsType[*localError](err); ok && local.damage != nil {
		return r.To, nil
	}
	return end, err
}

// readLocal calls visit for a range of the local log, one chunk at a time.
func (t *task) readLocal(r object.Range, visit func(batches []byte)) error {
	var pieces []*piece
	err := t.withView(t.job.Stream, r, func(v *segment.View) (err error) {
		pieces, err = t.pieces(v, t.job.Stream, r)
		return err
	})
	for _, p := range pieces {
		w := fileWindow{pos: p.Pos}
		for i := 0; err == nil && i < len(p.chunks); i++ {
			err = t.withView(p.stream, p.offsets(), func(v *segment.View) (err error) {
				if w.file, err = v.Open(&p.Part); err != nil {
					return err
				}
				return p.readChunk(&w, i)
			})
			visit(w.data)
			w.pos, w.data = w.pos+int64(len(w.data)), w.data[:0]
		}
	}
	return err
}

// sameInStore reports whether e and the other objects contain the same batches in a range.
func (t *task) sameInStore(e *object.Entry, others []object.Entry, r object.Range) (bool, error) {
	return t.matchesDigest(e, r, func() (digest, error) { return t.storedDigest(others, r) })
}

// sameInLog reports whether e and the local log contain the same batches in a range.
func (t *task) sameInLog(e *object.Entry, r object.Range) (bool, error) {
	return t.matchesDigest(e, r, func() (digest, error) { return t.localDigest(r) })
}

func (t *task) matchesDigest(e *object.Entry, r object.Range, other func() (digest, error)) (bool, error) {
	if r.From >= r.To {
		return true, nil
	}
	var second digest
	first, err := t.storedDigest([]object.Entry{*e}, r)
	if err == nil {
		second, err = other()
	}
	if local, ok := errors.AsType[*localError](err); isUnreadable(err) || ok && local.damage != nil {
		return false, nil
	}
	return err == nil && first.equal(second), err
}
