package segment

import (
	"math"
	"strings"

	"odradek/core/contract"
	"odradek/core/logdir"
	"odradek/core/stream"
	"odradek/disk/segment/tail"
)

// This file decides which appends go to a tail in memory, and when tails are written to their files. Durability does
// not depend on those writes, because every sync of a file writes its tail first.

// maxTailWrites is the number of writes that TailWrites returns at a time.
const maxTailWrites = 16

// tailQueue lists the tails that are to be written.
type tailQueue struct {
	account tail.Account
	full    []TailWrite  // tails that have filled a writebackStep
	byAge   []queuedTail // all tails, oldest first
	// The first expired entries of byAge are due. The first seen entries existed at the previous call of AgeTails.
	expired, seen int
	gathered      int64 // the memory that the appends of the current Write will take
}

type queuedTail struct {
	log  *Log
	file *tail.File
}

// TailWrite is a write of one tail to its file.
type TailWrite struct {
	Stream stream.ID
	file   *tail.File
	write  tail.Write
}

// Run needs no exclusive access to the Dir. Pass an error to GiveUp.
func (w *TailWrite) Run() error { return w.file.WriteOut(w.write) }

func (s *segment) buffered() *tail.File { return s.file.(*tail.File) }

// SetFreeSpace reports the free disk space, less TailBytes. It needs no exclusive access to the Dir.
func (d *Dir) SetFreeSpace(free int64) { d.free.Store(free) }

// TailBytes returns an upper bound for the appended bytes that are not in their files yet. It needs no exclusive access
// to the Dir.
func (d *Dir) TailBytes() int64 { return d.tails.account.Used() }

// usesTails reports whether appends may currently stay in memory. They must be able to get their disk space later.
func (d *Dir) usesTails() bool {
	return d.usesCommits() && d.fenced == nil && d.free.Load() >= logdir.AmpleSpace+d.options.Tails.Limit()
}

// IsBufferable reports whether an operation is an append that write-behind keeps in memory if it can.
func IsBufferable(op *contract.DiskOp) bool {
	return op.Kind == contract.DiskAppend && op.Deferrable && !op.CatchesUp && op.Batch.Size <= journalMaxPerLog
}

// admitToTail reports whether an append of the current Write goes to its log's tail. first is false if it
// directly follows another one, whose cost includes the partly used pages.
func (d *Dir) admitToTail(op *contract.DiskOp, first bool) bool {
	if !IsBufferable(op) || !d.usesTails() {
		return false
	}
	pool := d.options.Tails
	if size := int64(op.Batch.Size); first {
		d.tails.gathered += pool.Cost(size)
	} else {
		d.tails.gathered += size
	}
	return pool.Used()+d.tails.gathered <= pool.Limit()
}

// hasTailSpace reports whether bufferable appends will probably go to tails. It needs no exclusive access to the Dir.
func (d *Dir) hasTailSpace() bool {
	pool := d.options.Tails
	return pool != nil && pool.Used() <= d.safeTailLimit() && d.free.Load() >= logdir.AmpleSpace+pool.Limit()
}

// safeTailLimit leaves a margin for what other log directories add to the pool in the meantime.
func (d *Dir) safeTailLimit() int64 { return (d.options.Tails.Budget() + d.options.Tails.Limit()) / 2 }

// OnlyCopies reports whether Write would execute all bufferable appends in ops without a system call. It also
// returns false for any other append to a log without recent writes, which may have to read the file's last page.
func (d *Dir) OnlyCopies(ops []contract.DiskOp) bool {
	d.probes++
	memory := int64(0)
	for i := range ops {
		op := &ops[i]
		if d.HasBacklog(op.Stream) {
			continue
		}
		l := d.logs[op.Stream]
		if !IsBufferable(op) {
			isCold := l != nil && l.files.beside == 0 && l.files.last() != nil && l.files.last().size > 0
			if op.Aborted != nil || isCold {
				return false
			}
			continue
		}
		if !d.usesTails() || l == nil || l.files.last() == nil || !l.files.isMarked() || op.Aborted != nil {
			return false
		}
		if l.probe != d.probes {
			l.probe, l.probed = d.probes, 0
		}
		if l.probed++; !l.files.last().index.hasSpace(l.probed) {
			return false
		}
		memory += d.options.Tails.Cost(int64(op.Batch.Size))
	}
	return memory == 0 || d.options.Tails.Used()+memory <= d.safeTailLimit()
}

// hasSpace reports whether n more entries need no change of the index files.
func (x *index) hasSpace(n int) bool {
	return x.grows() && x.files.offsets.hasSpace(x.offsets, n*offsetEntry) &&
		x.files.times.hasSpace(x.times, n*timeEntry)
}

func (f *indexFile) hasSpace(entries []byte, more int) bool {
	if f.mapping == nil {
		return len(entries)+more <= max(heapIndex, f.most)
	}
	return int64(min(len(entries)+more, cap(entries))) <= f.claimed
}

// appendGathered adds the gathered batches of a log to its tail, or writes them to its active segment.
func (d *Dir) appendGathered(l *Log) error {
	files, s := &l.files, l.files.last()
	if l.buffers && !files.isMarked() {
		if err := d.markJournaled(files); err != nil {
			return err
		}
	}
	mayBuffer := l.buffers && files.isMarked() && files.placed == 0
	if !mayBuffer || !s.buffered().Append(&d.tails.account, files.bufs, int64(s.size)) {
		return files.writeGathered()
	}
	if l.queuedTail != s.buffered() {
		l.queuedTail, d.tails.byAge = s.buffered(), append(d.tails.byAge, queuedTail{l, s.buffered()})
	}
	return nil
}

// queueFullSteps schedules a write if a log has completed a writebackStep since position from. The write ends with a
// whole batch, so that the file is valid between two writes.
func (d *Dir) queueFullSteps(l *Log, from int64) {
	steps := d.writebackSteps(l)
	if end := int64(l.files.last().size); steps.Boundary(end) > from {
		d.tails.full = append(d.tails.full, d.tailWrite(queuedTail{l, l.files.last().buffered()}, end))
	}
}

// writebackSteps shifts the steps of each log by a different amount. The partitions of a topic often grow at the same
// rate, and would otherwise all be written at once, which delays the commits on the same disk.
func (d *Dir) writebackSteps(l *Log) tail.Write {
	const shifts, stride = 16, 7 // the stride is coprime to shifts
	id := l.ID()
	step, n := d.options.Limits.Bytes(writebackStep), int64(id.Partition)+int64(id.Topic[len(id.Topic)-1])
	return tail.Write{Step: step, Shift: step / shifts * (n * stride % shifts)}
}

func (d *Dir) tailWrite(t queuedTail, upTo int64) TailWrite {
	w := TailWrite{Stream: t.log.ID(), file: t.file, write: d.writebackSteps(t.log)}
	w.write.UpTo = upTo
	if s := t.log.files.last(); s != nil && s.file == t.file && t.log.files.placed == 0 && d.usesTails() &&
		t.log.use != logDetached {
		if room := s.roomFor(int64(s.size)); room > 0 {
			s.gotRoom(room, true)
			w.write.Room = s.room
		}
	}
	return w
}

// AgeTails makes the tails due that already existed at the previous call. Call it once per second.
func (d *Dir) AgeTails() {
	d.tails.expired, d.tails.seen = d.tails.seen, len(d.tails.byAge)
	d.bypass.relax()
}

// TailsDue reports whether TailWrites has work. Check it after every other call that changes the Dir.
func (d *Dir) TailsDue() bool { return len(d.tails.full) > 0 || d.oldestTailDue() }

func (d *Dir) oldestTailDue() bool {
	q, pool := &d.tails, d.options.Tails
	return len(q.byAge) > 0 && (q.expired > 0 || pool.Used() > pool.Budget() || !d.usesTails())
}

// TailWrites appends the next writes that are due. After a failure of the log directory, all tails are due, so that
// their records do not depend on the journal alone and their memory becomes free.
func (d *Dir) TailWrites(dst []TailWrite) []TailWrite {
	q := &d.tails
	most := d.options.Limits.Of(maxTailWrites)
	n := min(len(q.full), most)
	dst = append(dst, q.full[:n]...)
	clear(q.full[:n])
	for q.full = q.full[n:]; n < most && d.oldestTailDue(); n++ {
		t := q.byAge[0]
		q.byAge[0] = queuedTail{}
		q.byAge, q.expired, q.seen = q.byAge[1:], max(q.expired-1, 0), max(q.seen-1, 0)
		if t.log.queuedTail == t.file {
			t.log.queuedTail = nil
		}
		dst = append(dst, d.tailWrite(t, math.MaxInt64))
	}
	return dst
}

// TailOf returns the position and a copy of the bytes that the segment file at a path does not have yet.
func (d *Dir) TailOf(path string) (at int64, bytes []byte) {
	folder, _, _ := strings.Cut(path, "/")
	l := d.folders[folder]
	if l == nil || l.files.last() == nil || l.files.path(l.files.last().base) != path {
		return 0, nil
	}
	s := l.files.last()
	_, at = s.buffered().Stored(0, int64(s.size))
	if bytes = make([]byte, int64(s.size)-at); !s.buffered().ReadTail(bytes, at) {
		return 0, nil
	}
	return at, bytes
}
