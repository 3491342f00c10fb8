package record

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"math/bits"
)

// Decompress has the signature of Codec.Decompress.
type Decompress = func(dst, src []byte, id CodecID, max int) ([]byte, error)

// legacyRecord is an uncompressed legacy message.
type legacyRecord struct {
	offset     Offset
	timestamp  UnixMillis
	key, value []byte
}

// Resolve sets the base offset and the record count of a legacy wrapper, which are only available in its compressed
// content. Other batches do not change.
func (b *Batch) Resolve(codec Codec) error {
	if !b.Legacy || b.Attributes.Codec() == CodecNone {
		return nil
	}
	records, err := b.legacyRecords(decompressor(codec))
	if err == nil {
		b.setRangeFrom(records)
	}
	return err
}

func (b *Batch) setRangeFrom(records []legacyRecord) {
	b.ExtendBack(records[0].offset)
	b.Count, b.BaseTimestamp = int32(len(records)), records[0].timestamp
}

func decompressor(codec Codec) Decompress {
	if codec == nil {
		return func([]byte, []byte, CodecID, int) ([]byte, error) { return nil, errNoCodec }
	}
	return codec.Decompress
}

// legacyRaw appends the records of a legacy message to dst in format 2, and returns their number.
// Their deltas are relative to b, so offset deltas are negative in a wrapper that is not resolved.
func (b *Batch) legacyRaw(dst []byte, codec Codec) ([]byte, int32, error) {
	records, err := b.legacyRecords(decompressor(codec))
	return b.appendLegacy(dst, records), int32(len(records)), err
}

func (b *Batch) appendLegacy(dst []byte, records []legacyRecord) []byte {
	for _, r := range records {
		dst = appendRecord(dst, int64(r.timestamp-b.BaseTimestamp), int32(r.offset-b.BaseOffset), r.key, r.value, nil)
	}
	return dst
}

// toFormat2 returns a legacy message as an uncompressed batch of format 2.
func (b *Batch) toFormat2(decompress Decompress) ([]byte, error) {
	records, err := b.legacyRecords(decompress)
	if err != nil {
		return nil, err
	}
	n := *b
	n.setRangeFrom(records)
	n.Attributes &= AttrLogAppendTime
	return n.appendTo(nil, n.appendLegacy(nil, records), nil)
}

// legacyRecords returns the records of a legacy message: at least one, with ascending offsets.
func (b *Batch) legacyRecords(decompress Decompress) ([]legacyRecord, error) {
	outer, err := b.legacyRecord()
	if err != nil {
		return nil, err
	}
	id, magic := b.Attributes.Codec(), b.Data[posMagic]
	if id == CodecNone {
		return []legacyRecord{outer}, nil
	}
	if id == CodecLZ4 && magic == 0 {
		outer.value = repairLZ4Header(outer.value)
	}
	inner, err := decompress(nil, outer.value, id, MaxDecompressed)
	if err != nil {
		return nil, err
	}
	records, err := unwrap(inner, magic)
	if err != nil {
		return nil, err
	}
	shift := outer.offset - records[len(records)-1].offset // format 1 stores relative offsets
	if magic == 0 && shift != 0 {
		return nil, fmt.Errorf("%w: the wrapper has offset %d, but its last message has offset %d", ErrRecord,
			outer.offset, outer.offset-shift)
	}
	for i := range records {
		if records[i].offset += shift; b.Attributes&AttrLogAppendTime != 0 {
			records[i].timestamp = outer.timestamp
		}
	}
	if records[0].offset < 0 || records[0].offset > outer.offset {
		return nil, fmt.Errorf("%w: the wrapper at offset %d begins before offset 0", ErrRecord, outer.offset)
	}
	return records, nil
}

// unwrap reads the decompressed value of a wrapper. The wrapper's CRC covers these messages.
func unwrap(inner []byte, magic byte) (records []legacyRecord, err error) {
	it := StoredBatches(inner)
	for it.Next() {
		m := &it.Batch
		if m.Data[posMagic] != magic || m.Attributes.Codec() != CodecNone {
			return nil, fmt.Errorf("%w: a wrapper contains a compressed message, or one of another format", ErrRecord)
		}
		r, err := m.legacyRecord()
		if err != nil {
			return nil, err
		}
		n := len(records)
		if r.offset < 0 || n > 0 && (r.offset <= records[n-1].offset || r.offset-records[0].offset >= math.MaxInt32) {
			return nil, fmt.Errorf("%w: offset %d is out of order in a wrapper", ErrRecord, r.offset)
		}
		records = append(records, r)
	}
	if it.Rest() > 0 || len(records) == 0 {
		return nil, fmt.Errorf("%w: a wrapper is empty, or ends with %d bytes that are not a message", ErrRecord,
			it.Rest())
	}
	return records, nil
}

// legacyRecord reads the message itself, without looking into a wrapper.
func (b *Batch) legacyRecord() (legacyRecord, error) {
	if b.Data == nil {
		return legacyRecord{}, ErrShort
	}
	if !legacyLengthsFit(b.Data, len(b.Data)) {
		return legacyRecord{}, fmt.Errorf("%w: the key and the value do not fill the message", ErrRecord)
	}
	r := legacyRecord{offset: b.LastOffset(), timestamp: legacyTimestamp(b.Data)}
	rest := b.Data[LegacyKeyAt(b.Data[posMagic]):]
	for _, field := range []*[]byte{&r.key, &r.value} {
		length := int32(binary.BigEndian.Uint32(rest))
		if rest = rest[4:]; length >= 0 {
			*field, rest = rest[:length:length], rest[length:]
		}
	}
	return r, nil
}

// repairLZ4Header returns a copy of an LZ4 frame with a correct header checksum. In format 0,
// Kafka includes the frame's magic number in that checksum (KAFKA-3160).
func repairLZ4Header(frame []byte) []byte {
	const descriptorAt, hasContentSize = 4, 1 << 3
	end := descriptorAt + 2
	if len(frame) > end && frame[descriptorAt]&hasContentSize != 0 {
		end += 8
	}
	if len(frame) <= end {
		return frame
	}
	frame = bytes.Clone(frame)
	frame[end] = byte(shortXXH32(frame[descriptorAt:end]) >> 8)
	return frame
}

// shortXXH32 is xxHash32 with seed 0, for fewer than 16 bytes.
func shortXXH32(p []byte) uint32 {
	const prime1, prime2, prime3, prime4, prime5 = 2654435761, 2246822519, 3266489917, 668265263, 374761393
	h := prime5 + uint32(len(p))
	for ; len(p) >= 4; p = p[4:] {
		h = bits.RotateLeft32(h+binary.LittleEndian.Uint32(p)*prime3, 17) * prime4
	}
	for _, c := range p {
		h = bits.RotateLeft32(h+uint32(c)*prime5, 11) * prime1
	}
	h = (h ^ h>>15) * prime2
	h = (h ^ h>>13) * prime3
	return h ^ h>>16
}
