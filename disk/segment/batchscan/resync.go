package batchscan

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math"

	"odradek/core/record"
)

// BeforeLostWrite reports whether the sector is all zeros from pos, where a batch header is expected, to its end. That
// means that a power loss dropped the write. The log then ends at pos, even if later writes reached the disk.
func BeforeLostWrite(sc *Scanner, pos int64) (bool, error) {
	rest := int(Sector - pos%Sector)
	w, err := sc.Window(pos, rest)
	return err == nil && rest >= record.LogOverhead && len(w) >= rest &&
		len(bytes.TrimLeft(w[:rest], "\x00")) == 0, err
}

// StartsAt reports whether the batch header at pos has the base offset next.
func StartsAt(sc *Scanner, pos int64, next record.Offset) (bool, error) {
	w, err := sc.Window(pos, record.HeaderSize)
	return err == nil && len(w) >= record.HeaderSize && record.Offset(binary.BigEndian.Uint64(w)) == next, err
}

// Chain scans forward from b, the valid batch at pos, for as long as batches are valid and their offsets ascend. It
// returns the position and the offset after the last such batch.
func Chain(sc *Scanner, pos int64, b *record.Batch) (end int64, next record.Offset, err error) {
	end, next = pos+int64(b.Size), b.NextOffset()
	for end < sc.End {
		b, err := sc.Batch(end)
		var f Flaw
		if errors.As(err, &f) || err == nil && b.BaseOffset < next {
			break
		}
		if err != nil {
			return end, next, err
		}
		end, next = end+int64(b.Size), b.NextOffset()
	}
	return end, next, nil
}

// Place is a position in a file, together with the last offset before that position.
type Place struct {
	Pos  int64
	Last record.Offset
}

// Resync finds the position at which the log continues after the invalid header at the position at. That is the first
// batch before end that has a valid CRC and is followed by its successor, or else end itself. Resync returns 0 if there
// is no such batch and end.Pos is math.MaxInt64. Without this search, one invalid header would hide all batches up to
// the next index entry.
//
// previous is the location of the preceding batch, or has the position -1. If that batch fails its CRC check, its
// length field may be the corrupt part, so the search starts there.
func Resync(sc *Scanner, previous, at, end Place) (int64, error) {
	if previous.Pos >= 0 {
		var f Flaw
		if _, err := sc.Batch(previous.Pos); errors.As(err, &f) {
			at = previous
		} else if err != nil {
			return 0, err
		}
	}
	pos, last := at.Pos, at.Last
	knownEnd := int64(0)
	if end.Pos != math.MaxInt64 {
		knownEnd = end.Pos
	}
	limit := min(end.Pos, sc.End, pos+resyncMax)
	for at := pos + 1; limit-at >= record.HeaderSize; at++ {
		w, err := sc.Window(at, record.HeaderSize)
		if err != nil {
			return 0, err
		}
		if w[16] != 2 {
			continue
		}
		if b, err := ParseHeader(w, limit-at); err != nil || b.BaseOffset <= last ||
			b.LastOffset() > end.Last {
			continue
		}
		b, err := sc.Batch(at)
		var f Flaw
		if errors.As(err, &f) {
			continue
		}
		if err != nil {
			return 0, err
		}
		if HasZeroedOffset(sc, at, &b, last+1) {
			continue
		}
		next := at + int64(b.Size)
		if next == knownEnd || next == sc.End {
			return at, nil
		}
		if follows, err := StartsAt(sc, next, b.NextOffset()); follows || err != nil {
			return at, err
		}
		if after, err := sc.Batch(next); err == nil && after.BaseOffset > b.NextOffset() { // a gap of compaction
			return at, nil
		}
	}
	return knownEnd, nil
}

// HasZeroedOffset reports whether a sector of zeros may have changed the base offset of b, a batch with a valid CRC
// that follows corrupt bytes. lost is the first offset that those bytes had.
func HasZeroedOffset(sc *Scanner, pos int64, b *record.Batch, lost record.Offset) bool {
	edge := (pos/Sector + 1) * Sector
	if edge-pos >= record.LogOverhead {
		return false
	}
	const evidence = 2 * record.LogOverhead
	w, err := sc.Window(edge-evidence, evidence)
	if err != nil || len(bytes.TrimLeft(w[:evidence], "\x00")) > 0 {
		return false
	}
	successor, err := sc.Header(pos + int64(b.Size))
	return b.BaseOffset == lost || err == nil && successor.BaseOffset != b.NextOffset()
}

// resyncMax limits how many bytes Resync searches after an invalid header.
const resyncMax = 4 << 20

// Extent returns the end of the batch at pos according to the length in its header, or the end of the file if that
// length is impossible. An interrupted write leaves either the correct length or zeros, so the bytes after the batch
// belong to another write.
func Extent(header []byte, pos, fileEnd int64) (end int64, fits bool) {
	size := int64(int32(binary.BigEndian.Uint32(header[8:]))) + record.LogOverhead
	if size < record.HeaderSize || size > fileEnd-pos {
		return fileEnd, false
	}
	return pos + size, true
}
