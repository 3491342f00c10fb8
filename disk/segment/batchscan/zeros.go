package batchscan

import (
	"bytes"
	"errors"
	"hash/crc32"

	"odradek/core/record"
)

// Sector is the unit in which a disk loses writes at a power failure.
const Sector = 512

// SectorEnd rounds a position up to a sector boundary.
func SectorEnd(pos int64) int64 { return (pos + Sector - 1) / Sector * Sector }

// Used returns the position at which the file's trailing zeros begin, but at least pos.
func (s *Scanner) Used(pos int64) (int64, error) {
	for end := s.End; end > pos; {
		from := max(pos, end-int64(len(s.Buf)))
		w, err := s.Window(from, int(end-from))
		if err != nil {
			return 0, err
		}
		if n := TrimZeros(w[:end-from]); n > 0 {
			return from + int64(n), nil
		}
		end = from
	}
	return pos, nil
}

// TrimZeros returns the length of p without its trailing zeros. It compares a page at a time, because zero-filled
// regions are long.
func TrimZeros(p []byte) int {
	const page = 4 << 10
	for len(p) >= page {
		last := p[len(p)-page:]
		if last[0] != 0 || !bytes.Equal(last[1:], last[:page-1]) {
			break
		}
		p = p[:len(p)-page]
	}
	return len(bytes.TrimRight(p, "\x00"))
}

// FilledEnd returns the size of the file without its trailing zeros, rounded up to a sector. It returns pos if the file
// has only zeros from pos on.
func (s *Scanner) FilledEnd(pos int64) (int64, error) {
	used, err := s.Used(pos)
	if used == pos {
		return pos, err
	}
	return min(SectorEnd(used), s.End), err
}

// maxTrailingZeros is the largest number of trailing zeros that WholeBut considers part of the last batch.
const maxTrailingZeros = 64 << 10

// WholeBut reports whether the bytes from pos on form a batch with the given CRC, regardless of its length field, and
// returns the end of that batch. The batch must end at the start of the file's trailing zeros or within them.
func (s *Scanner) WholeBut(pos int64, crc uint32) (bool, int64, error) {
	end, err := s.Used(pos + record.HeaderSize)
	if err != nil {
		return false, 0, err
	}
	sum, err := s.sum(Castagnoli, pos+CRCFrom, end)
	if err != nil {
		return false, 0, err
	}
	for last := min(s.End, end+maxTrailingZeros); sum != crc && end < last; end++ {
		sum = crc32.Update(sum, Castagnoli, []byte{0})
	}
	return sum == crc, end, nil
}

// LacksLastByte reports whether the bytes from pos to end are a batch that is intact but for a last byte of zero.
func (s *Scanner) LacksLastByte(pos, end int64) (bool, error) {
	b, err := s.Header(pos)
	var flaw Flaw
	if errors.As(err, &flaw) || err == nil && pos+int64(b.Size) != end {
		return false, nil
	} else if err != nil {
		return false, err
	}
	sum, err := s.sum(Castagnoli, pos+CRCFrom, end-1)
	for last := byte(1); last != 0 && err == nil; last++ {
		if crc32.Update(sum, Castagnoli, []byte{last}) == b.CRC {
			return true, nil
		}
	}
	return false, err
}
