package record

import (
	"encoding/binary"
	"fmt"
	"slices"
)

// Filter removes records from batches, for compaction. A batch keeps its offsets, leader epoch, producer, sequence and
// codec. A Filter reuses its buffers, so it is not safe for concurrent use.
type Filter struct {
	Codec   Codec
	scratch []byte // uncompressed records
	kept    []byte // the retained records, if any are removed
}

// Horizon returns the time after which the batch's tombstones and markers may be removed. If attribute bit 6 is set,
// the base timestamp holds that time.
func (b *Batch) Horizon() (at UnixMillis, ok bool) {
	return b.BaseTimestamp, b.Attributes&AttrDeleteHorizon != 0
}

// Raw returns the uncompressed records of a batch. The result is valid until the next call.
func (f *Filter) Raw(b *Batch) ([]byte, error) {
	raw, err := b.RawRecords(f.Codec, f.scratch)
	if err == nil && b.Attributes.Codec() != CodecNone && cap(raw) <= maxScratch {
		f.scratch = raw
	}
	return raw, err
}

// Append appends a batch to dst with only the records for which keep returns true, and returns their number. If none
// remain, dst is unchanged. If a tombstone remains and the batch has no delete horizon, it gets the given one.
func (f *Filter) Append(
	dst []byte, b *Batch, horizon UnixMillis, keep func(*KeyIter) bool,
) (out []byte, left int32, err error) {
	raw, err := f.Raw(b)
	if err != nil {
		return dst, 0, err
	}
	return f.AppendRaw(dst, b, raw, horizon, keep)
}

// AppendRaw is like Append for a caller that has already called Raw.
func (f *Filter) AppendRaw(
	dst []byte, b *Batch, raw []byte, horizon UnixMillis, keep func(*KeyIter) bool,
) (out []byte, left int32, err error) {
	f.kept = f.kept[:0]
	from, tombstones, highest := 0, false, NoTimestamp // raw[from:] has not been copied to kept yet
	it := Keys(raw, b.Count)
	for it.Next() {
		if !keep(&it) {
			f.kept = append(f.kept, raw[from:it.Start]...)
			from = it.End
			continue
		}
		left++
		tombstones = tombstones || !it.HasValue
		highest = max(highest, b.BaseTimestamp+UnixMillis(it.TimestampDelta))
	}
	if err := it.Err(); err != nil || left == 0 {
		return dst, 0, err
	}
	_, has := b.Horizon()
	setsHorizon := tombstones && !has
	if left == b.Count && !setsHorizon {
		return append(dst, b.Data...), left, nil
	}
	records := raw
	if left < b.Count {
		f.kept = append(f.kept, raw[from:]...)
		records = f.kept
	}
	n := *b
	n.Count = left
	if b.Attributes&AttrLogAppendTime == 0 {
		n.MaxTimestamp = highest
	}
	if setsHorizon {
		records = n.setHorizon(records, horizon)
	}
	out, err = n.appendTo(dst, records, f.Codec)
	return out, left, err
}

// Marked appends a control batch to dst with the given delete horizon.
func (b *Batch) Marked(dst []byte, horizon UnixMillis) ([]byte, error) {
	n := *b
	records := n.setHorizon(b.Data[HeaderSize:], horizon)
	return n.appendTo(dst, records, nil)
}

// Emptied appends only the header of a batch to dst. The header preserves the offset range, the leader epoch and the
// producer's last sequence.
func (b *Batch) Emptied(dst []byte) []byte {
	n := *b
	n.Count, n.Attributes = 0, b.Attributes&(AttrLogAppendTime|AttrTransactional|AttrControl)
	n.BaseTimestamp = NoTimestamp
	out, err := n.appendTo(dst, nil, nil)
	if err != nil {
		panic("invariant: cannot build an empty batch: " + err.Error())
	}
	return out
}

// Gap returns an empty batch that covers the offsets from base up to, but not including, next. It covers at most the
// maximum offset range of a batch.
func Gap(base, next Offset, epoch Epoch) Batch {
	b := Batch{BaseOffset: base, LastOffsetDelta: int32(min(next-base, 1<<31-1) - 1), LeaderEpoch: epoch, BaseTimestamp: NoTimestamp, MaxTimestamp: NoTimestamp,
		ProducerID: NoProducer, ProducerEpoch: NoProducerEpoch, BaseSequence: NoSequence}
	b.Data = make([]byte, HeaderSize)
	b.Stamp()
	b.seal()
	return b
}

// setHorizon makes horizon the base timestamp of b, and returns the records with adjusted timestamp deltas.
func (b *Batch) setHorizon(records []byte, horizon UnixMillis) []byte {
	shift := int64(b.BaseTimestamp - horizon)
	b.BaseTimestamp, b.Attributes = horizon, b.Attributes|AttrDeleteHorizon
	out := make([]byte, 0, len(records)+int(b.Count)*9)
	for pos := 0; pos < len(records); {
		length, n := binary.Varint(records[pos:])
		body := records[pos+n : pos+n+int(length)]
		delta, m := binary.Varint(body[1:])
		out = binary.AppendVarint(out, length+int64(varlongSize(delta+shift)-m))
		out = binary.AppendVarint(append(out, body[0]), delta+shift)
		out = append(out, body[1+m:]...)
		pos += n + int(length)
	}
	return out
}

// appendTo appends b with the given records to dst, and computes its CRC.
func (b *Batch) appendTo(dst, records []byte, codec Codec) ([]byte, error) {
	at := len(dst)
	out := append(slices.Grow(dst, HeaderSize+len(records)), make([]byte, HeaderSize)...)
	if id := b.Attributes.Codec(); id == CodecNone {
		out = append(out, records...)
	} else {
		if codec == nil {
			return dst, errNoCodec
		}
		packed, err := codec.Compress(nil, records, id, DefaultLevel)
		if err != nil {
			return dst, fmt.Errorf("compress with %s: %w", id, err)
		}
		out = append(out, packed...)
	}
	b.Data, b.Legacy = out[at:], false
	b.Stamp()
	b.seal()
	return out, nil
}
