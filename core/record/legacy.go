package record

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math"
)

// A legacy message has format 0 or 1, which Kafka wrote before version 0.11:
//
//	offset 8 | length 4 | CRC-32 4 | magic 1 | attributes 1 | timestamp 8 (format 1) | key | value
//
// The key and the value each begin with a length of 4 bytes, where -1 is null. A compressed message
// is a wrapper whose value holds other messages, and whose offset is that of the last one.
const (
	// MinLegacySize is the size of the smallest legacy message, which is also the smallest possible entry of a log.
	MinLegacySize = 26
	// LegacyCRCFrom is the position from which the CRC of a legacy message is computed.
	LegacyCRCFrom = posMagic

	posLegacyCRC        = 12
	posLegacyAttributes = 17
	posLegacyTimestamp  = 18
)

// StartsLegacy reports whether data has the magic byte and a plausible length of a legacy message. Checking only the
// magic byte is not enough, because zero-filled data has magic 0 too.
func StartsLegacy(data []byte) bool {
	if len(data) <= posMagic || data[posMagic] >= Magic {
		return false
	}
	size := int64(binary.BigEndian.Uint32(data[posLength:])) + LogOverhead
	return size >= MinLegacySize && size <= maxBatchSize
}

// LegacyKeyAt returns the position of the key's length in a legacy message of a format.
func LegacyKeyAt(magic byte) int { return posLegacyTimestamp + 8*int(magic) }

// ParseStored is like ParseHeader, but also accepts the legacy messages that a partition's log can contain. It returns
// a legacy message as a batch of one record without a producer or a leader epoch. For a wrapper, only the last offset
// is correct. The earlier records appear as an offset gap until Resolve has counted them.
func ParseStored(data []byte) (Batch, error) {
	if !StartsLegacy(data) {
		return ParseHeader(data)
	}
	size := int(binary.BigEndian.Uint32(data[posLength:])) + LogOverhead
	if len(data) < min(size, HeaderSize) {
		return Batch{}, fmt.Errorf("%w: only %d of the message's %d bytes are present", ErrShort, len(data), size)
	}
	magic, attributes := data[posMagic], Attributes(data[posLegacyAttributes])
	known := 3 | AttrLogAppendTime*Attributes(magic) // Zstandard needs format 2
	if attributes&^known != 0 || !legacyLengthsFit(data[:min(size, HeaderSize)], size) {
		return Batch{}, fmt.Errorf("%w: version %d, but it is not a valid message of that version", ErrMagic, magic)
	}
	b := Batch{BaseOffset: Offset(binary.BigEndian.Uint64(data)), LeaderEpoch: NoEpoch, Count: 1,
		Attributes: attributes, Legacy: true, BaseTimestamp: legacyTimestamp(data), ProducerID: NoProducer,
		ProducerEpoch: NoProducerEpoch, BaseSequence: NoSequence, CRC: binary.BigEndian.Uint32(data[posLegacyCRC:]),
		Size: int32(size)}
	b.MaxTimestamp = b.BaseTimestamp
	if len(data) >= size {
		b.Data = data[:size:size]
	}
	return b, nil
}

// StoredBatches is like Batches, but uses ParseStored, so it also accepts legacy messages.
func StoredBatches(data []byte) BatchIter { return BatchIter{rest: data, stored: true} }

// legacyLengthsFit checks the lengths of the key and the value, as far as head contains them.
func legacyLengthsFit(head []byte, size int) bool {
	at := int64(LegacyKeyAt(head[posMagic]))
	for range 2 {
		if at+4 > int64(len(head)) {
			return at+4 <= int64(size)
		}
		length := int64(int32(binary.BigEndian.Uint32(head[at:])))
		if length < -1 {
			return false
		}
		at += 4 + max(length, 0)
	}
	return at == int64(size)
}

func legacyTimestamp(message []byte) UnixMillis {
	if message[posMagic] == 0 {
		return NoTimestamp
	}
	return UnixMillis(binary.BigEndian.Uint64(message[posLegacyTimestamp:]))
}

func (b *Batch) checkLegacyCRC() error {
	if b.Data == nil {
		return ErrShort
	}
	if got := crc32.ChecksumIEEE(b.Data[LegacyCRCFrom:]); got != b.CRC {
		return fmt.Errorf("%w: computed %08x, but the message specifies %08x", ErrCRC, got, b.CRC)
	}
	return nil
}

// MinSize returns the smallest valid size of a batch in b's format.
func (b *Batch) MinSize() int32 {
	if b.Legacy {
		return MinLegacySize
	}
	return HeaderSize
}

// ExtendBack extends the offset range of a legacy message down to base, the offset after the previous batch. The added
// offsets are either inside a wrapper or were removed by compaction. Other batches do not change.
func (b *Batch) ExtendBack(base Offset) {
	if last := b.LastOffset(); b.Legacy && base <= last && last-base < math.MaxInt32 {
		b.BaseOffset, b.LastOffsetDelta = base, int32(last-base)
	}
}
