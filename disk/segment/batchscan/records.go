package batchscan

import (
	"encoding/binary"
	"fmt"

	"odradek/core/record"
)

// FirstAt returns the first record of a batch whose offset and timestamp are at least from and at,
// or NoOffset. Every error is a Flaw.
func FirstAt(data []byte, from record.Offset, at record.UnixMillis,
	decompress record.Decompress) (record.Offset, record.UnixMillis, error) {
	if err := CheckAll(data); err != nil {
		return record.NoOffset, 0, err
	}
	b, err := record.ParseStored(data)
	if err == nil {
		data, err = record.Plain(&b, decompress)
	}
	if err == nil {
		b, err = record.ParseHeader(data)
	}
	if err != nil {
		return record.NoOffset, 0, Flaw(err.Error())
	}
	records := data[record.HeaderSize:]
	for range b.Count {
		tsDelta, offsetDelta, rest, ok := nextRecord(records)
		if !ok {
			return record.NoOffset, 0, Flaw("a record is malformed")
		}
		records = rest
		ts, offset := b.Timestamp(&record.Record{TimestampDelta: tsDelta}), b.BaseOffset+record.Offset(offsetDelta)
		if ts >= at && offset >= from {
			return offset, ts, nil
		}
	}
	return record.NoOffset, 0, nil
}

// nextRecord reads the two deltas of the first record in p.
func nextRecord(p []byte) (tsDelta, offsetDelta int64, rest []byte, ok bool) {
	size, n := binary.Varint(p)
	if n <= 0 || size < 0 || size > int64(len(p)-n) {
		return 0, 0, nil, false
	}
	body, rest := p[n:n+int(size)], p[n+int(size):]
	if len(body) < 1 {
		return 0, 0, nil, false
	}
	body = body[1:] // attributes, always 0
	tsDelta, n = binary.Varint(body)
	if n <= 0 {
		return 0, 0, nil, false
	}
	offsetDelta, n = binary.Varint(body[n:])
	return tsDelta, offsetDelta, rest, n > 0
}

// CheckAll verifies the header and the CRC of each batch in a sequence of consecutive batches.
func CheckAll(bytes []byte) error {
	for len(bytes) > 0 {
		b, err := ParseHeader(bytes[:min(len(bytes), record.HeaderSize)], int64(len(bytes)))
		if err != nil {
			return err
		}
		if sum := Checksum(bytes, &b); sum != b.CRC {
			return Flaw(fmt.Sprintf("the batch at offset %d has CRC %08x, but its header specifies %08x",
				b.BaseOffset,
				sum, b.CRC))
		}
		bytes = bytes[b.Size:]
	}
	return nil
}
