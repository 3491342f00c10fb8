package oracle

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment"
	"odradek/sim/mark"
)

// Directory is a log directory as the host has it.
type Directory struct {
	ID     stream.DirID
	Root   string // where it lies on the disk
	Lost   bool   // the core has given it up
	Failed bool   // it has failed, whether the core knows or not
	Files  Files
}

// Files are the files of a log directory.
type Files interface {
	Streams() []stream.ID
	View(stream.ID) (segment.View, bool)
	Swapping(stream.ID) bool // a compacted file is about to take the place of segments
	Err() error
}

// CheckGivenUp demands that the core gives up, in the Step in which it hears of it, a directory in
// which a write or an fsync has failed: until the host is told it goes on writing there, and what
// it writes nobody may trust.
func (l *Logs) CheckGivenUp(s *Step, d *Directory) {
	if !d.Lost && !slices.ContainsFunc(s.Effects.Halts, func(h contract.Halt) bool {
		return h.Scope == contract.HaltDir && h.Dir == d.ID
	}) {
		l.broken("directory", "log directory %d failed, but the broker did not take it offline: %s",
			d.ID, s.Event.Reason)
	}
}

// CheckPassedOver: an error of a write or an fsync is never passed over: the host gives its
// directory up.
func (l *Logs) CheckPassedOver(d *Directory, failed string) {
	if d.Files.Err() == nil {
		l.broken("passed over",
			"a file operation on %s failed, but the broker did not take the affected log directory offline", failed)
	}
}

// CheckLeftovers: what a removal left unfinished is gone when a start is done with a directory.
func (l *Logs) CheckLeftovers(d *Directory) {
	names, _ := l.node.Disk.Names(strings.TrimSuffix(d.Root, "/"))
	for _, name := range names {
		if strings.HasSuffix(name, "-delete") {
			l.broken("leftover", "directory %s%s is marked for deletion but still exists after startup", d.Root, name)
		}
	}
}

// CheckCleanMark: a start says that a directory had the mark of a clean stop if it had, and takes
// it away.
func (l *Logs) CheckCleanMark(path string, had, clean bool) {
	if _, gone := l.node.Disk.Peek(path); clean != had || gone == nil {
		l.broken("stop",
			"startup should detect and then remove the clean shutdown marker %s, but did not (marker was present=%t, "+
				"shutdown reported as clean=%t, marker removed=%t)",
			path, had, clean, gone != nil)
	}
}

// LookForZeros notes that recovery is about to meet a step of zeros.
func (l *Logs) LookForZeros(folder string) {
	names, _ := l.node.Disk.Names(folder)
	for _, path := range LogFiles(folder, names) {
		if data, _ := l.node.Disk.Peek(path); len(data)-len(bytes.TrimRight(data, "\x00")) > record.HeaderSize {
			l.reach(mark.FilledAtStart)
		}
	}
}

// CheckMirror: when the disk has carried out all that was asked of a log, its files are what the
// core believes them to be, in size and number. When some are deleted none is left that lies wholly
// below the log start. Those that a start finds there go when retention looks for them. swapped are
// compacted files of which the core has not heard.
func (l *Logs) CheckMirror(d *Directory, c Core, done, queue []contract.DiskOp, swapped map[stream.ID]int) {
	if d.Lost || d.Files.Err() != nil {
		return
	}
	for i := range done {
		id := done[i].Stream
		of := func(op contract.DiskOp) bool { return op.Stream == id }
		if l.settled(id) && swapped[id] == 0 && !d.Files.Swapping(id) && !slices.ContainsFunc(done[i+1:], of) &&
			!slices.ContainsFunc(queue, of) {
			l.checkFiles(d, c, id, done[i].Kind == contract.DiskDelete)
		}
	}
}

// settled reports whether a log's files are to be what the core believes them to be: damage has not
// hit it, and it is not being truncated.
func (l *Logs) settled(id stream.ID) bool {
	o := l.log(id)
	return o != nil && !l.damaged(o) && !o.truncating
}

func (l *Logs) checkFiles(d *Directory, c Core, id stream.ID, deletes bool) {
	now, here := c.Look(id)
	view, there := d.Files.View(id)
	if !here || !there || now.Failed {
		return
	}
	name := fmt.Sprintf("%s-%d", now.Topic, id.Partition)
	folder := d.Root + name // also of a topic that was deleted while the node stops
	names, _ := l.node.Disk.Names(folder)
	var size int64
	var bases []record.Offset
	var last []byte
	for _, path := range WrittenFiles(folder, names) {
		last, _ = l.node.Disk.Peek(path)
		size += int64(len(last))
		bases = append(bases, BaseOffset(path))
	}
	switch {
	case view.Next() != now.LogEnd:
		l.broken("mirror", "%s: the segment files end at offset %d, but the log in memory ends at %d",
			name, view.Next(), now.LogEnd)
	case size != now.Bytes && !l.isFilled(last, size-now.Bytes):
		l.broken("mirror",
			"%s: the segment files with base offsets %v hold %d bytes, but the broker's in-memory log size is %d bytes",
			name, bases, size, now.Bytes)
	case deletes && len(bases) > 1 && bases[1] <= now.LogStart:
		l.broken("mirror", "%s: segments below the log start offset %d should have been deleted, but the remaining "+
			"segments have the base offsets %v",
			name, now.LogStart, bases)
	}
}

// isFilled reports whether a log's last file may have so many bytes behind its batches: zeros, of
// which a durable log's is given a step at a time.
func (l *Logs) isFilled(file []byte, more int64) bool {
	if more <= 0 || more > min(l.rules.Fill, int64(len(file))/4) ||
		len(bytes.Trim(file[int64(len(file))-more:], "\x00")) > 0 {
		return false
	}
	l.reach(mark.Filled)
	return true
}
