package batchscan

import (
	"encoding/binary"
	"hash/crc32"
	"slices"

	"odradek/core/record"
)

const (
	// markerSize is the size of a transaction marker's batch.
	markerSize = 78
	// The CRC of a batch is stored from crcAt to crcEnd, and covers everything after it.
	crcAt, crcEnd = 17, 21
)

// Identify reports whether the corrupt batch at pos is known to be either data or a particular transaction marker. It
// returns the header of a data batch, or the corrected marker. The base offset and leader epoch are unreliable.
func (s *Scanner) Identify(pos int64) (b record.Batch, ok bool, err error) {
	if s.End-pos < record.HeaderSize {
		return b, false, nil
	}
	w, err := s.Window(pos, markerSize)
	if err != nil {
		return b, false, err
	}
	// Corruption would have to change both the size and the attributes of a marker to make it look like this.
	if b, err = ParseHeader(w, s.End-pos); err == nil && b.Size != markerSize && isData(&b) {
		return b, true, nil
	}
	if len(w) < markerSize {
		return b, false, nil
	}
	p := slices.Clone(w[:markerSize])
	clear(p[:crcAt])
	binary.BigEndian.PutUint32(p[8:], markerSize-record.LogOverhead)
	if p[MagicAt] = record.Magic; !correctOneByte(p) {
		return b, false, nil
	}
	if b, err = ParseHeader(p, markerSize); err != nil {
		return b, false, nil
	}
	b.Data = p
	_, isMarker := b.Marker()
	return b, isMarker && b.Idempotent() || isData(&b), nil
}

func isData(b *record.Batch) bool { return !b.Legacy && !b.Control() && b.Count == b.LastOffsetDelta+1 }

// correctOneByte changes at most one byte of a small batch so that its CRC matches, and reports whether it could. At
// the size of a marker, no two such changes give the same CRC.
func correctOneByte(p []byte) bool {
	table := crc32.MakeTable(crc32.Castagnoli)
	for i := crcAt; i < len(p); i++ {
		for range 256 { // ends with the original value
			if crc32.Checksum(p[crcEnd:], table) == binary.BigEndian.Uint32(p[crcAt:]) {
				return true
			}
			p[i]++
		}
	}
	return false
}
