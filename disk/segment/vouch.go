package segment

import (
	"errors"
	"fmt"
	"io"
	"sort"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/batchscan"
)

// No CRC covers an index file or leader-epoch-checkpoint, and what lies on a disk may rot. So what they say counts only where the log vouches for it: an entry of
// .index if a batch stands at its position that ends with its offset, one of .timeindex if the batch of its offset has its timestamp, an epoch if a batch of it
// begins where it does. Rot does not hit upon two numbers that fit. Readers look at those headers anyway.

// vouchTries is how many entries are tried before a segment is walked from its start: a sector has 64.
const vouchTries = 200

// vouched reports whether the log vouches for entry i.
func (x *index) vouched(sc *batchscan.Scanner, i int) (bool, error) {
	last, pos := x.entry(i)
	b, err := sc.Header(int64(pos))
	ok, err := there(err)
	return ok && b.LastOffset() == last, err
}

// there tells a header that cannot be read from an error of the file system.
func there(err error) (bool, error) {
	var f batchscan.Flaw
	if err == io.EOF || errors.As(err, &f) {
		return false, nil
	}
	return err == nil, err
}

// vouchedBefore returns a batch boundary at or before the batch that holds offset: the last that the index knows and the log vouches for, or 0. Entries that have
// rotted may lie in any order.
func (x *index) vouchedBefore(sc *batchscan.Scanner, offset record.Offset) (stream.Pos, error) {
	n := x.upTo(offset)
	for i := n - 1; i >= max(0, n-vouchTries); i-- {
		last, pos := x.entry(i)
		if last > offset {
			continue
		}
		if ok, err := x.vouched(sc, i); ok || err != nil {
			return pos, err
		}
	}
	return 0, nil
}

// vouchedEnd is end by the next entry that the log vouches for.
func (x *index) vouchedEnd(sc *batchscan.Scanner, pos stream.Pos, next record.Offset) (indexEnd, error) {
	n := sort.Search(x.count(), func(i int) bool { _, at := x.entry(i); return at > pos })
	for i := n; i < min(n+vouchTries, x.count()); i++ {
		if last, at := x.entry(i); at > pos {
			if ok, err := x.vouched(sc, i); ok || err != nil {
				return indexEnd{at, last}, err
			}
		}
	}
	return noEnd(next), nil
}

// byTime returns a batch boundary before which every timestamp is below at.
func (x *index) byTime(sc *batchscan.Scanner, at record.UnixMillis) (stream.Pos, error) {
	n := sort.Search(len(x.times)/timeEntry, func(i int) bool {
		ts, _ := x.timeEntry(i)
		return ts > at
	})
	for i := n - 1; i >= max(0, n-vouchTries); i-- {
		if ts, _ := x.timeEntry(i); ts > at {
			continue
		}
		if pos, ok, err := x.timeVouched(sc, i); ok || err != nil {
			return pos, err
		}
	}
	return 0, nil
}

// timeVouched reports whether the log vouches for time entry i, and returns a batch boundary at or before the batch that it names.
func (x *index) timeVouched(sc *batchscan.Scanner, i int) (stream.Pos, bool, error) {
	ts, offset := x.timeEntry(i)
	from, b, err := x.holding(sc, offset)
	ok, err := there(err)
	return from, ok && b.LastOffset() == offset && b.MaxTimestamp == ts, err
}

// timesReach reports whether the log vouches for the last time entry, and no batch from there to the one at pos has a larger timestamp.
func (x *index) timesReach(sc *batchscan.Scanner, pos int64) (bool, error) {
	n := len(x.times)/timeEntry - 1
	at, ok, err := x.timeVouched(sc, n)
	ts, offset := x.timeEntry(n)
	for ok && err == nil && int64(at) <= pos {
		var b record.Batch
		if b, err = sc.Header(int64(at)); err == nil {
			ok = b.LastOffset() < offset || b.MaxTimestamp <= ts
			at += stream.Pos(b.Size)
		}
	}
	there, err := there(err)
	return ok && there, err
}

// timesComplete reports whether the last time entry of a closed segment has the segment's largest timestamp. The caller
// checks the batches from the last offset entry on, which are all that follow that time entry if timestamps rise.
//
// Releases up to 0.5.0 rebuild the file in place, so a crash can leave it empty or cut at a sector boundary. A file of
// whole sectors is compared with all later batches. For any other file, the search is limited, because a start would
// otherwise read every segment whose timestamps are constant or absent.
func (x *index) timesComplete(sc *batchscan.Scanner) (bool, error) {
	const sectorBytes, searchBytes = 512, 64 << 10
	pos, end := int64(0), int64(x.indexed())
	if n := len(x.times) / timeEntry; n > 0 {
		from, ok, err := x.timeVouched(sc, n-1)
		if !ok || err != nil {
			return false, err
		}
		pos = int64(from)
	}
	if len(x.times) == 0 || len(x.times)%sectorBytes != 0 {
		end = min(end, pos+searchBytes)
	}
	for pos < end {
		b, err := sc.Header(pos)
		if ok, err := there(err); !ok {
			return err == nil, err // a corrupt batch is no evidence against the index
		}
		if b.MaxTimestamp > x.lastTime() {
			return false, nil
		}
		pos += int64(b.Size)
	}
	return true, nil
}

// holding walks to the first batch that does not end before offset, and returns the boundary from which it walked, too.
func (x *index) holding(sc *batchscan.Scanner, offset record.Offset) (from stream.Pos, b record.Batch, err error) {
	if from, err = x.vouchedBefore(sc, offset); err != nil {
		return from, b, err
	}
	for pos := int64(from); ; pos += int64(b.Size) {
		if b, err = sc.Header(pos); err != nil || b.LastOffset() >= offset {
			return from, b, err
		}
	}
}

// errState says that the log does not vouch for the file of epochs, or for an index of aborted transactions: the whole log is read.
var errState = errors.New("the log does not match its leader epoch checkpoint or transaction index")

// vouch demands that the log vouches for what its files say of the segment taken in last, up to but not including end.
func (r *recovery) vouch(sc *batchscan.Scanner, end record.Offset) error {
	if err := r.vouchEpochs(sc, &r.log.last().index, end); err != nil {
		return err
	}
	return r.verifyLastAborted(sc)
}

// vouchEpochs demands that the batches of the segment taken in last have the epochs that the file says, up to but not including end: that one of it begins where
// an epoch does, and that those before it and at the end have the one before.
func (r *recovery) vouchEpochs(sc *batchscan.Scanner, x *index, end record.Offset) error {
	first := max(r.log.segs[0].base, r.start) // of an epoch that begins before it the batches were deleted
	small := batchscan.New(sc.File, sc.Path, sc.End, batchscan.ReaderChunk)
	offsets := []record.Offset{max(first, x.base), end - 1} // also where the log starts: the epoch there may begin with what was deleted
	within := sort.Search(len(r.epochs), func(i int) bool { return r.epochs[i].Start >= max(first, x.base) })
	for ; within < len(r.epochs) && r.epochs[within].Start < end; within++ {
		offsets = append(offsets, r.epochs[within].Start-1, r.epochs[within].Start)
	}
	for _, at := range offsets {
		if at < max(first, x.base) || at >= end {
			continue
		}
		_, b, err := x.holding(small, at)
		ok, err := there(err)
		if err != nil {
			return err
		}
		e, begins := epochAt(r.epochs, at)
		if inGap := ok && at < b.BaseOffset && b.BaseOffset < end; inGap && !begins { // check the next batch instead
			at = b.BaseOffset
			e, begins = epochAt(r.epochs, at)
		}
		if b.Legacy && !begins { // it has no epoch
			continue
		}
		missing := !ok || b.BaseOffset > at // compaction leaves gaps
		if begins && (missing || b.BaseOffset != at && at > first) || !missing && b.LeaderEpoch != e {
			return fmt.Errorf("%w: the batches do not match leader epoch %d at offset %d", errState, e, at)
		}
	}
	return nil
}

// epochAt returns the epoch of an offset, and whether it begins there.
func epochAt(epochs []stream.EpochStart, offset record.Offset) (e record.Epoch, begins bool) {
	n := sort.Search(len(epochs), func(i int) bool { return epochs[i].Start > offset })
	if n == 0 {
		return record.NoEpoch, false
	}
	return epochs[n-1].Epoch, epochs[n-1].Start == offset
}
