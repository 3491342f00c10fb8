package segment

import (
	"errors"
	"math"
	"strings"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/segment/formats"
)

// A segment may begin before what is before it is durable: syncing a gigabyte takes most of a second, and no append shall wait for that. Its file then has another
// name, <base>.log.next, and a round takes in what is before it. When that has ended, the file gets the name of a segment:
//
//	Roll → <base>.log.next ─ BeginSync: all but this file → EndSync: rename → <base>.log ─ next round: the name
//
// Invariant: a file named .log exists only if everything before it is durable (decision 2), and nothing in a file named .log.next is said to be durable: a round
// that begins while there is one promises what is before it only. So recovery takes such a file for a part of the log if what is before it goes up to it, and
// else removes it, and no promise is broken. One log has one such file at a time.

func parseNext(name string) (record.Offset, bool) {
	digits, is := strings.CutSuffix(name, formats.NextSuffix)
	if !is {
		return 0, false
	}
	return formats.ParseLog(digits + formats.LogSuffix)
}

// sealsLater decides whether a roll leaves it to a round to make durable what was written so far. With little to write, doing it at once costs one round less.
func (d *dirFiles) sealsLater(l *logFiles, base record.Offset) bool {
	return l.beside > d.options.SealAbove && base == l.next
}

// sealed records that the active segment has its final name. That name is not durable yet, so a requested sync needs
// another round.
func (d *Dir) sealed(l *Log, asked bool) {
	l.files.unsealed, l.files.names = false, true
	if asked {
		d.wantSync(l)
	}
}

// waitsForSeal reports whether an operation cannot be carried out before the log's last segment has its name.
func (l *logFiles) waitsForSeal(op *contract.DiskOp) bool {
	switch op.Kind {
	case contract.DiskTruncate, contract.DiskRoll, contract.DiskCheckpoint:
		return l.unsealed
	case contract.DiskDelete:
		return l.unsealed && (!op.All || op.Stray)
	}
	return false
}

// unsealedAbove returns the base of the first segment above an offset that lacks its final name. Corrupt batches before
// that segment end there at the latest. Without one, it returns the highest offset.
func (r *recovery) unsealedAbove(offset record.Offset) record.Offset {
	for _, name := range r.names { // sorted
		if base, ok := parseNext(name); ok && base > offset {
			return base
		}
	}
	return math.MaxInt64
}

// takeNext takes in the segments that had begun before what is before them was durable, if it all is there; else it removes them, durably: a log that grows to
// such a base again must not meet what it held before. It returns the names of the folder's files as they are then.
func (r *recovery) takeNext(names []string) ([]string, error) {
	l, fs := r.log, r.writer.fs
	var kept []string
	gone, torn := false, r.cut > 0
	for _, name := range names { // sorted, so by base
		base, is := parseNext(name)
		if !is {
			kept = append(kept, name)
			continue
		}
		path := l.folder + "/" + name
		if torn = torn || len(l.segs) == 0 || l.next != base || l.last().base == base; torn {
			gone = true
			if err := fs.Remove(path); err != nil {
				return nil, err
			}
			continue
		}
		if err := errors.Join(l.trim(), l.last().file.SyncData()); err != nil { // a power loss may have brought its zeros back
			return nil, err
		}
		if err := fs.SyncDir(l.folder); err != nil { // what is before it may have got its name just now
			return nil, err
		}
		if err := fs.Rename(path, l.path(base)); err != nil {
			return nil, err
		}
		kept = append(kept, formats.LogName(base))
		l.names, r.closes = true, false
		if err := r.segment(base, record.NoOffset, names); err != nil {
			return nil, err
		}
		torn = r.cut > 0
	}
	if gone {
		return kept, fs.SyncDir(l.folder)
	}
	return kept, nil
}
