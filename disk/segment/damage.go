package segment

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/batchscan"
)

// A crafted tail could make each of its bytes look like the header of a long batch. So many bytes are checksummed in search of a valid one, then
// the search gives up and the tail counts as damage, which is the answer that destroys nothing.
const behindBytesMax = 256 << 20

// lengthEnd is where the length of a batch ends, behind its offset. It is not zero.
const lengthEnd = 12

// mend ends the log at a flaw in the last segment taken in, if an interrupted write can have left it, and cuts it there; else it enters the offsets as lost and goes
// on behind the damage. more is true if batches follow in this segment. next is the base of the segment behind it, or NoOffset.
func (r *recovery) mend(sc *batchscan.Scanner, why error, next record.Offset) (more bool, err error) {
	l, s := r.log, r.log.last()
	pos := int64(s.size)
	found, err := r.damaged(sc, pos, next)
	if err != nil {
		return false, err
	}
	if found == "" {
		end, err := sc.FilledEnd(pos)
		if err != nil {
			return false, err
		}
		if end == pos {
			return false, r.keepZeros(sc.End)
		}
		if err := r.keepBehindHole(sc, pos, end); err != nil {
			return false, err
		}
		r.cut += end - pos
		return false, r.writer.cutLast(l, s.size)
	}
	story := fmt.Sprintf("corrupt data in segment file %s at byte %d: %v; this is not an interrupted write, because "+
		"%s", sc.Path, pos, why, found)
	at, b, err := r.behind(sc, pos)
	if err != nil {
		return false, err
	}
	if b != nil && (next == record.NoOffset || b.BaseOffset < next) {
		if err := r.loseBatches(sc, pos, at, b.BaseOffset, story); err != nil {
			return false, err
		}
		s.size, s.next = stream.Pos(at), l.next
		s.leaps = append(s.leaps, leap{offset: b.BaseOffset, pos: s.size, from: stream.Pos(pos)})
		r.closes = r.closes || next == record.NoOffset
		return true, nil
	}
	if next != record.NoOffset {
		return false, r.loseBatches(sc, pos, 0, max(next, l.next), story)
	}
	span, err := r.span(sc, pos)
	if err != nil {
		return false, err
	}
	r.closes = true
	return false, r.loseBatches(sc, pos, 0, max(r.floor, min(l.next+span, r.unsealedAbove(l.next))), story)
}

// deletedUnsynced reports whether what the log lacks up to its floor was deleted, maybe before it was durable: a start that deleted records have moved to a relaxed log's end counts as
// durable, and committed, as if they had been. Only where nothing follows: what does may lie behind the start.
func (r *recovery) deletedUnsynced(sc *batchscan.Scanner, pos int64) (bool, error) {
	if r.log.next < r.point || r.floor > r.start {
		return false, nil
	}
	budget := int64(behindBytesMax)
	_, b, err := r.search(sc, pos+1, &budget)
	return b == nil && budget >= 0, err
}

// span returns how many offsets the damaged batches at the log's end had, by what is left of their headers: as many as either number of each says, and one for each byte
// from where no header can be read, so that none of them is given out again.
func (r *recovery) span(sc *batchscan.Scanner, pos int64) (record.Offset, error) {
	end, err := sc.FilledEnd(pos)
	if err != nil {
		return 0, err
	}
	defer func(whole int64) { sc.End = whole }(sc.End)
	sc.End = end // a step of zeros behind them says nothing
	total := record.Offset(0)
	for {
		w, err := sc.Window(pos, record.HeaderSize)
		if b, err := batchscan.ParseHeader(w, sc.End-pos); err == nil && b.Legacy { // it has only its last offset
			total, pos = total+min(max(1, b.NextOffset()-r.log.next-total), math.MaxInt32), pos+int64(b.Size)
			continue
		}
		if err != nil || len(w) < record.HeaderSize {
			return max(1, total), err
		}
		be := binary.BigEndian
		n := max(1, record.Offset(int32(be.Uint32(w[23:])))+1, record.Offset(int32(be.Uint32(w[57:]))))
		b, err := batchscan.ParseHeader(w, sc.End-pos)
		if err != nil {
			end, _ := batchscan.Extent(w, pos, sc.End)
			if unwritten, err := r.zeroSector(sc, pos, end); unwritten || err != nil {
				return total + n, err // most of it, at least, was never written
			}
			return total + max(n, record.Offset(sc.End-pos)), nil
		}
		total += n
		pos += int64(b.Size)
	}
}

// lose enters offsets from the log's end up to but not including to as lost. The log goes on there.
func (r *recovery) lose(to record.Offset, why string) {
	l := r.log
	if s := l.last(); s != nil && to > l.next {
		s.lost = append(s.lost, contract.OffsetRange{From: l.next, To: to, Why: why})
	}
	if n := len(r.lost); n > 0 && r.lost[n-1].To == l.next && !r.lost[n-1].Gap {
		r.lost[n-1].To = to
	} else if to > l.next {
		r.lost = append(r.lost, contract.OffsetRange{From: l.next, To: to, Why: why})
	}
	l.next = to
	if s := l.last(); s != nil && s.next < to && s.base <= to {
		s.next = to
	}
}

// goOn begins a segment at the log's end, durably, behind one that is damaged: nothing is written over it, and whoever reads it again knows that no write of it was interrupted, though
// the recovery point, which no lost range is below, says so no more. What it holds is made durable first (see seal).
func (r *recovery) goOn() error {
	l := r.log
	s := l.last()
	if s.base == l.next {
		return nil
	}
	if err := errors.Join(l.trim(), s.file.SyncData(), r.writer.fs.SyncDir(l.folder)); err != nil {
		return err
	}
	file, err := r.writer.createNew(l.path(l.next))
	if err != nil {
		return err
	}
	l.segs = append(l.segs, newSegment(l.next, file))
	r.kept = append(r.kept, keptIndex{})
	// Only this snapshot keeps the producers once the earlier segments are deleted.
	if err := r.renewSnapshot(l.next); err != nil {
		return err
	}
	return r.writer.fs.SyncDir(l.folder)
}

// damaged decides whether the flaw at pos in the last segment taken in is damage, in words, or "" for the trace of an interrupted write, which may be
// cut. Where a segment follows it is damage: it was begun when everything before was durable (see seal). Below the floor it is damage, for that was durable
// once (but see deletedUnsynced). Else an interrupted write leaves one of two things: a file that ends inside a batch, or zeros, because files only grow, so that a sector which was never
// written back reads as zeros from where its last write that was ended. Bit rot leaves neither. (A batch whose own payload has a sector of zeros and that rots
// could be taken for a lost write; but only above the floor.)
func (r *recovery) damaged(sc *batchscan.Scanner, pos int64, next record.Offset) (string, error) {
	if next != record.NoOffset {
		return fmt.Sprintf("the segment is not the last one: %s follows it", r.log.path(next)), nil
	}
	if r.log.next < r.floor {
		if deleted, err := r.deletedUnsynced(sc, pos); !deleted || err != nil {
			return fmt.Sprintf("offsets below %d had been synced to disk", r.floor), err
		}
	}
	if sc.IsUnreadable(pos) {
		return "the disk cannot read the batch", nil
	}
	if used, err := sc.Used(pos); used == pos || err != nil {
		return "", err
	}
	if b, err := sc.Batch(pos); err == nil {
		// No CRC covers its offset. If a sector ends within the length behind it, the write of just that sector may be lost.
		if edge := (pos/batchscan.Sector + 1) * batchscan.Sector; edge-pos < lengthEnd {
			if lost, err := r.zeroSector(sc, pos, edge); lost || err != nil {
				return "", err
			}
		}
		return fmt.Sprintf("the batch with base offset %d and leader epoch %d is complete", b.BaseOffset,
			b.LeaderEpoch), nil
	}
	budget := int64(behindBytesMax)
	at, b, err := r.search(sc, pos+1, &budget)
	if err != nil {
		return "", err
	}
	var found string
	switch {
	case b != nil:
		found = fmt.Sprintf("a valid batch with offset %d follows (%s at byte %d)", b.BaseOffset, sc.Path, at)
		if flawed, err := sc.Header(pos); err == nil { // A lost write behind its sectors does not explain the flaw.
			at = min(at, batchscan.SectorEnd(pos+int64(flawed.Size)))
		}
	case budget < 0:
		found = fmt.Sprintf("a valid batch may follow: the search reached its limit (%s at byte %d)", sc.Path, at)
	default:
		found = "the file contains the whole batch"
		short, end, err := r.endsInside(sc, pos)
		if short || err != nil {
			return "", err
		}
		at = end
	}
	lost, err := r.zeroSector(sc, pos, at)
	if lost || err != nil {
		return "", err
	}
	return found, nil
}

// endsInside reports whether the file ends before the batch at pos does, and else where the batch ends. If the bytes up to the file's end, or up to some place in the
// zeros before it, have the CRC of its header, they are the batch, and the length is what is wrong: it may end behind the file's end, or within zeros that no batch has.
func (r *recovery) endsInside(sc *batchscan.Scanner, pos int64) (short bool, end int64, err error) {
	w, err := sc.Window(pos, record.HeaderSize)
	if b, err := batchscan.ParseHeader(w, sc.End-pos); err == nil && b.Legacy {
		return false, pos + int64(b.Size), nil
	}
	if err != nil || sc.End-pos < record.HeaderSize {
		return true, 0, err
	}
	end, fits := batchscan.Extent(w, pos, sc.End)
	whole, at, err := sc.WholeBut(pos, binary.BigEndian.Uint32(w[17:]))
	if whole || err != nil {
		return false, at, err
	}
	return !fits, end, nil
}

// zeroSector reports whether some sector's part of [from, to) is all zeros though it was not written so: a batch of the offset that is due begins with zeros itself,
// and may end with one.
func (r *recovery) zeroSector(sc *batchscan.Scanner, from, to int64) (bool, error) {
	due := binary.BigEndian.AppendUint64(nil, uint64(r.log.next))
	for at := from; at < to; {
		end := min(to, (at/batchscan.Sector+1)*batchscan.Sector)
		w, err := sc.Window(at, int(end-at))
		if err != nil {
			return false, err
		}
		begins := at == from && end-at < lengthEnd && zeros(due[:min(end-at, 8)])
		switch {
		case begins || !zeros(w[:end-at]):
		case end == to && end-at == 1: // A record without headers ends with a zero.
			return sc.LacksLastByte(from, to)
		default:
			return true, nil
		}
		at = end
	}
	return false, nil
}

func zeros(p []byte) bool { return len(bytes.Trim(p, "\x00")) == 0 }

// behind finds the batch with which the log goes on behind the flaw at pos: the one where the batch at pos would end, if its length is to be believed, else the
// first valid one that another or the end of the file follows. A payload may hold what looks like a batch: what a log has is a chain of them. nil if none.
func (r *recovery) behind(sc *batchscan.Scanner, pos int64) (int64, *record.Batch, error) {
	if b, err := sc.Header(pos); err == nil {
		at := pos + int64(b.Size)
		next, err := r.candidate(sc, at)
		if err != nil {
			return at, nil, err
		}
		if next != nil {
			return r.passedOver(sc, pos, at, &b, next)
		}
	}
	budget := int64(behindBytesMax)
	first, firstBatch, err := r.search(sc, pos+1, &budget)
	used, usedErr := sc.Used(pos)
	err = errors.Join(err, usedErr)
	for at, b := first, firstBatch; b != nil && err == nil; at, b, err = r.search(sc, at+1, &budget) {
		end := at + int64(b.Size)
		if end >= used {
			return at, b, nil
		}
		if next, err := r.candidate(sc, end); next != nil || err != nil {
			return at, b, err
		}
		// Between two damaged batches a good one is no chain. What is left of the one behind it says whether it follows.
		if follows, err := batchscan.StartsAt(sc, end, b.NextOffset()); follows || err != nil {
			return at, b, err
		}
		if torn, err := batchscan.BeforeLostWrite(sc, end); torn || err != nil {
			return at, b, err
		}
	}
	return first, firstBatch, err
}

// candidate returns the batch at pos if it is valid and may continue the log, else nil.
func (r *recovery) candidate(sc *batchscan.Scanner, pos int64) (*record.Batch, error) {
	b, err := sc.Batch(pos)
	var f batchscan.Flaw
	if errors.As(err, &f) || err == io.EOF {
		return nil, nil
	}
	if err != nil || b.BaseOffset < r.log.next || b.LastOffset()-r.log.last().base > 1<<31-1 ||
		b.BaseOffset >= r.from && b.LeaderEpoch < r.epoch && !b.Legacy {
		return nil, err
	}
	return &b, nil
}

// search tries every position from pos on for a valid batch that could continue the log. A batch counts if its CRC holds and its offset lies not before the
// log's end. budget falls below zero if the search gave up, at the position returned.
func (r *recovery) search(sc *batchscan.Scanner, pos int64, budget *int64) (int64, *record.Batch, error) {
	for sc.End-pos >= record.MinLegacySize {
		w, err := sc.Window(pos, record.HeaderSize)
		if err != nil {
			return pos, nil, err
		}
		skip := batchscan.IndexHeader(w)
		if skip < 0 {
			pos += int64(len(w) - batchscan.MagicAt)
			continue
		}
		if skip > 0 {
			pos += int64(skip)
			continue // the window again, from there on: the header must lie in it whole
		}
		if r.plausible(w, sc.End-pos) {
			b, err := sc.Batch(pos)
			var f batchscan.Flaw
			if err == nil && !batchscan.HasZeroedOffset(sc, pos, &b, r.log.next) {
				return pos, &b, nil
			}
			if err != nil && !errors.As(err, &f) {
				return pos, nil, err
			}
			if *budget -= int64(b.Size); *budget < 0 {
				return pos, nil, nil
			}
		}
		pos++
	}
	return pos, nil, nil
}

// plausible reports whether a header could be that of a batch which continues the log; it is cheap and says nothing of the CRC.
func (r *recovery) plausible(h []byte, left int64) bool {
	size := int64(int32(binary.BigEndian.Uint32(h[8:]))) + record.LogOverhead
	base := record.Offset(binary.BigEndian.Uint64(h))
	long := size >= record.HeaderSize || record.StartsLegacy(h)
	return long && size <= left && base >= r.log.next && base-r.log.last().base < 1<<31
}

// cutLast cuts the last segment's file at size, durably.
func (w *fileWriter) cutLast(l *logFiles, size stream.Pos) error {
	s := l.last()
	s.filled, s.room = 0, 0
	if err := s.file.Truncate(int64(size)); err != nil {
		return err
	}
	return s.file.SyncData()
}
