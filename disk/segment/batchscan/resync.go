package batchscan

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math"

	"odradek/core/record"
)

// BeforeLostWrite reports whether the rest of the sector at pos is zeros, where a header would stand: a
// power loss has taken that write, and the log ends there, whatever was written back of later ones.
func BeforeLostWrite(sc *Scanner, pos int64) (bool, error) {
	rest := int(Sector - pos%Sector)
	w, err := sc.Window(pos, rest)
	return err == nil && rest >= record.LogOverhead && len(w) >= rest &&
		len(bytes.TrimLeft(w[:rest], "\x00")) == 0, err
}

// StartsAt reports whether what stands at pos begins with the base offset next.
func StartsAt(sc *Scanner, pos int64, next record.Offset) (bool, error) {
	w, err := sc.Window(pos, record.HeaderSize)
	return err == nil && len(w) >= record.HeaderSize && record.Offset(binary.BigEndian.Uint64(w)) == next, err
}

// Chain walks from b, the valid batch at pos, over valid batches with ascending offsets. It returns the position and
// the offset that follow them.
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

// Place is a position in a file, and the last offset before it.
type Place struct {
	Pos  int64
	Last record.Offset
}

// Resync finds where the log continues after the invalid header at a place: at the first batch before end whose CRC is
// valid and which another follows, or else at end. It returns 0 if there is none and end.Pos is math.MaxInt64. Without
// it, one invalid header would hide all batches up to the next index entry. walked is the previous batch, or has the
// position -1: if its CRC fails, its length may be what is wrong.
func Resync(sc *Scanner, walked, at, end Place) (int64, error) {
	if walked.Pos >= 0 {
		var f Flaw
		if _, err := sc.Batch(walked.Pos); errors.As(err, &f) {
			at = walked
		} else if err != nil {
			return 0, err
		}
	}
	pos, last := at.Pos, at.Last
	known := int64(0)
	if end.Pos != math.MaxInt64 {
		known = end.Pos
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
		next := at + int64(b.Size)
		if next == known || next == sc.End {
			return at, nil
		}
		if follows, err := StartsAt(sc, next, b.NextOffset()); follows || err != nil {
			return at, err
		}
	}
	return known, nil
}

// resyncMax bounds the bytes that are searched behind a bad header.
const resyncMax = 4 << 20

// Extent returns where the batch at pos ends by the length in its header, or the end of the file if that length cannot
// be right. An interrupted write leaves the length or zeros. The bytes after the batch belong to another write.
func Extent(header []byte, pos, fileEnd int64) (end int64, fits bool) {
	size := int64(int32(binary.BigEndian.Uint32(header[8:]))) + record.LogOverhead
	if size < record.HeaderSize || size > fileEnd-pos {
		return fileEnd, false
	}
	return pos + size, true
}
