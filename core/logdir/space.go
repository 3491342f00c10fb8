package logdir

import (
	"odradek/core/contract"
	"odradek/core/env"
)

// Spend subtracts bytes that are about to be written from the free space.
func (d *DirState) Spend(bytes int64) { d.Free -= bytes }

// Append accounts for appended partition data, and returns the total since the last pass began.
func (d *DirState) Append(bytes int64) int64 {
	d.Spend(bytes)
	d.appended += bytes
	return d.appended
}

// Appended returns the bytes appended since the last pass began.
func (d *DirState) Appended() int64 { return d.appended }

// Fits reports whether a batch can be written without using the directory's reserve. The first batch that does not fit
// marks the directory as full, although smaller ones may still fit.
func (l *Dirs) Fits(d *DirState, size int32) bool {
	if d.Free-int64(size) >= DiskReserve {
		return true
	}
	l.markFull(d)
	return false
}

func (l *Dirs) markFull(d *DirState) {
	if d.Full {
		return
	}
	d.Full, l.fullChanged = true, true
	l.Note(contract.NoteDiskFull, env.Text("path", d.Path), env.Number("free", d.Free),
		env.Text("meaning", "this directory accepts no more records from producers, and in-sync replicas on "+
			"other brokers take over where possible: delete topics, shorten retention or add space"))
}

// OnSpace updates the free space of a directory. It logs when the space falls below the reserve, and when it recovers
// to twice the reserve. The gap prevents a flood of messages near the limit.
func (l *Dirs) OnSpace(d *DirState, free int64) {
	d.Free = free
	switch {
	case free < DiskReserve:
		l.markFull(d)
	case d.Full && free >= 2*DiskReserve:
		d.Full, l.fullChanged = false, true
		l.Note(contract.NoteDiskRoom, env.Text("path", d.Path), env.Number("free", free))
	}
}

// TakeFullChanged reports whether a directory has become full, or recovered, since the last call.
func (l *Dirs) TakeFullChanged() bool {
	if !l.fullChanged {
		return false
	}
	l.fullChanged = false
	return true
}

// DiskReserve is the free space in bytes below which a leader rejects records from producers.
// reserve.go lists the writes that may use the rest.
const DiskReserve = 16 << 20

// truncatedCopyBytes bounds the copy that one truncation keeps.
const truncatedCopyBytes = 64 << 20

// CopyLimit returns how many bytes of the batches that a truncation removes may be kept in this directory.
func (d *DirState) CopyLimit() int64 { return max(min(truncatedCopyBytes, d.Free-ScarceSpace), 0) }
