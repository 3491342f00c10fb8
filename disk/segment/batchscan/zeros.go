package batchscan

import (
	"bytes"
	"hash/crc32"

	"odradek/core/record"
)

// Sector is the unit in which a disk loses writes at a power failure.
const Sector = 512

// Used returns where the zeros begin with which the file ends, or pos if that is later.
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

// TrimZeros returns the length of p without the zeros at its end: a page at a time, since steps are long.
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

// FilledEnd is the end of the file as it would be without such zeros: they are left out from the next sector
// on. It is pos if nothing else is there.
func (s *Scanner) FilledEnd(pos int64) (int64, error) {
	used, err := s.Used(pos)
	if used == pos {
		return pos, err
	}
	return min((used+Sector-1)/Sector*Sector, s.End), err
}

// endZeros is how many zeros the last batch is taken to end with, at most, by wholeBut.
const endZeros = 64 << 10

// WholeBut reports whether the bytes from pos on, up to the zeros at the file's end or to some place among
// them, are a batch of this CRC, and where it ends.
func (s *Scanner) WholeBut(pos int64, crc uint32) (bool, int64, error) {
	end, err := s.Used(pos + record.HeaderSize)
	if err != nil {
		return false, 0, err
	}
	sum, err := s.sum(Castagnoli, pos+CRCFrom, end)
	if err != nil {
		return false, 0, err
	}
	for last := min(s.End, end+endZeros); sum != crc && end < last; end++ {
		sum = crc32.Update(sum, Castagnoli, []byte{0})
	}
	return sum == crc, end, nil
}
