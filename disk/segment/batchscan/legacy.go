package batchscan

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"math"

	"odradek/core/record"
)

// parseLegacy is like ParseHeader, but for a message of format 0 or 1.
func parseLegacy(h []byte, left int64) (record.Batch, error) {
	b, err := record.ParseStored(h[:min(int64(len(h)), left, record.HeaderSize)])
	switch b.Data = nil; {
	case err != nil:
		return record.Batch{}, Flaw(err.Error())
	case int64(b.Size) > left:
		return record.Batch{}, Flaw(fmt.Sprintf("invalid batch length %d, with %d bytes left in the file", b.Size,
			left))
	case b.BaseOffset < 0 || b.BaseOffset > math.MaxInt64-math.MaxInt32-1:
		return b, Flaw(fmt.Sprintf("invalid message offset %d", b.BaseOffset))
	}
	return b, nil
}

// checksum computes the CRC of the batch at pos, whose header is b.
func (s *Scanner) checksum(pos int64, b *record.Batch) (uint32, error) {
	if b.Legacy {
		return s.sum(crc32.IEEETable, pos+record.LegacyCRCFrom, pos+int64(b.Size))
	}
	return s.sum(Castagnoli, pos+CRCFrom, pos+int64(b.Size))
}

// Checksum computes the CRC of a whole batch, whose header is b.
func Checksum(data []byte, b *record.Batch) uint32 {
	if b.Legacy {
		return crc32.ChecksumIEEE(data[record.LegacyCRCFrom:b.Size])
	}
	return record.Checksum(data[CRCFrom:b.Size])
}

// MagicAt is the position of the magic byte in every format.
const MagicAt = 16

// IndexHeader returns the first position in w at which the magic byte suggests a batch or a legacy
// message, or -1.
func IndexHeader(w []byte) int {
	first, end := bytes.IndexByte(w[MagicAt:], record.Magic), len(w)-MagicAt
	if first >= 0 {
		end = first
	}
	for at := range end {
		if record.StartsLegacy(w[at:]) {
			return at
		}
	}
	return first
}
