package segment

import (
	"errors"
	"slices"
	"sync"

	"odradek/core/base/limit"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/internal/journal"
	"odradek/disk/segment/tail"
	"odradek/disk/vfs"
)

// With write-behind (Options.Tails), small appends become durable through commits, which write only the journal. A
// Round then syncs only files, concurrently with the commits (design record 89). commitinround.go has the other mode.
//
//	append → tail in memory ─ BeginCommit → Commit.Run → EndCommit → Durable
//	              └─ TailWrite → <base>.log ─ Round: the log's journal entries become obsolete
//
// Invariants, in addition to those in journal.go:
//   - Log.safe includes the commits in flight, so commits are reported in the order in which they began.
//   - Each record fills whole blocks, so no write touches a block of an earlier record.
//   - A commit that creates or extends the journal file overlaps no other commit, and one that begins a part overlaps
//     no earlier one. A replay therefore finds at most one record behind a record that a power loss has interrupted,
//     and finds it in the same part.

const (
	// maxCommits is the number of commits that can be in flight.
	maxCommits = 2
	// commitMaxPerLog limits the bytes of one log that a commit takes from its tail. Above it, one write to the segment
	// is cheaper than two writes, even with its sync. bypassSize lowers it on a slow disk.
	commitMaxPerLog = 1 << 20
)

// Commit is one write to the journal.
type Commit struct {
	dir     *Dir
	logs    []committedLog
	buffer  *tail.Block
	record  []byte // in buffer, padded to whole blocks
	zeros   int64  // bytes to preallocate behind the record
	seq     uint64
	at      int64 // position in the journal file
	handle  int   // index in journal.handles
	creates bool  // the journal file does not exist yet
	extends bool  // the write makes the file longer

	unwritten []Unwritten

	once       sync.Once
	notWritten error // the journal cannot take the record, but has not failed
	err        error
	ended      bool // the caller has passed it to EndCommit
}

type committedLog struct {
	log  *Log
	gen  stream.Generation
	upTo record.Offset
}

// journalUsable reports whether the journal currently takes entries.
func (d *Dir) journalUsable() bool {
	return d.journal.size > 0 && !d.closes && !d.scarce && !d.journal.abandoned
}

// usesCommits reports whether appends can currently become durable through BeginCommit.
func (d *Dir) usesCommits() bool { return d.options.Tails != nil && d.journalUsable() }

// canCommit reports whether a journal entry can make everything durable that was appended to a log.
func (d *Dir) canCommit(l *Log) bool {
	if d.tasks.journalLost || d.tasks.journalBlocked || l.files.awaitsMarker() {
		return false
	}
	s := l.files.last()
	if s == nil || l.safeIn != s.file || l.files.missing || d.options.Limits.Chooses(limit.SkipJournal, int64(s.size)) {
		return false
	}
	if l.ID() == stream.Metadata || l.use == logDetached || l.since == 0 && d.hasTooManyLiveLogs() {
		return false
	}
	size := int64(s.size) - l.safe
	fits := d.paddedSize(journal.RecordHeader+l.entrySize()) <= d.commitCapacity()
	return fits && (size <= journalMaxPerLog || size <= d.bypass.bytes() && s.directEnd <= l.safe)
}

func (l *Log) entrySize() int64 {
	return journal.EntryHeader + int64(len(l.files.folder)) + int64(l.files.last().size) - l.safe
}

func (d *Dir) commitCapacity() int64 { return min(d.journal.size, int64(d.buffers.BlockSize())) }

// paddedSize returns the size of a record after padding. The padding is an entry, so it has a minimum size.
func (d *Dir) paddedSize(size int64) int64 {
	block := d.journal.block()
	return (size + journal.EntryHeader + block - 1) / block * block
}

// assignWaiting decides for each log that waits for durability whether a commit or a Round provides it.
func (d *Dir) assignWaiting() {
	if d.usesCommits() {
		d.assignToCommit()
	} else {
		d.assignToRound()
	}
}

func (d *Dir) assignToRound() {
	d.due = slices.DeleteFunc(d.due, func(l *Log) bool {
		l.durability.leaveCommitQueue()
		d.wantSync(l)
		return true
	})
}

func (d *Dir) assignToCommit() {
	d.want = slices.DeleteFunc(d.want, func(l *Log) bool {
		if !l.durability.awaitsSync() || !d.canCommit(l) || int64(l.files.last().size) == l.safe {
			return false
		}
		if !l.durability.awaitsCommit() {
			d.due = append(d.due, l)
		}
		l.durability.assignToCommit(l.files.checkpoint || l.files.names)
		return !l.durability.isQueued()
	})
}

// CommitDue reports whether BeginCommit may have work. Check it after every other call that changes the Dir.
func (d *Dir) CommitDue() bool {
	d.assignWaiting()
	if n := len(d.commits); n > 0 && (n == maxCommits || d.commits[0].extends || d.journal.second == nil) {
		return false
	}
	return len(d.due) > 0 && d.fenced == nil
}

// BeginCommit copies the waiting appends into a journal record. It returns nil if there are none, or if they must wait
// for the end of a commit or a Round. Call BeginSync afterwards, because it can leave logs to a Round.
func (d *Dir) BeginCommit() *Commit {
	if !d.CommitDue() {
		return nil
	}
	return d.commitDueLogs()
}

func (d *Dir) commitDueLogs() *Commit {
	count, size := d.selectDue()
	if count == 0 || !d.reserveCommit(d.paddedSize(size)) {
		d.bypassBlockedJournal()
		return nil
	}
	c := d.newCommit(count)
	for _, l := range d.due[:count] {
		l.durability.leaveCommitQueue()
		d.addEntry(c, l)
		d.wake(l.ID())
	}
	d.due = slices.Delete(d.due, 0, count)
	d.launch(c)
	return c
}

// bypassBlockedJournal leaves the waiting logs to a Round if the journal has no space until a task ends.
func (d *Dir) bypassBlockedJournal() {
	isDetached := func(l *Log) bool { return l.use == logDetached }
	if len(d.due) > 0 && len(d.commits) == 0 && d.journal.file != nil &&
		slices.ContainsFunc(d.journal.blockingLogs(), isDetached) {
		d.tasks.journalBlocked = true
		d.selectDue()
	}
}

// selectDue returns how many logs at the front of Dir.due fit into one record, and the size of that record.
func (d *Dir) selectDue() (count int, size int64) {
	d.due = slices.DeleteFunc(d.due, func(l *Log) bool {
		if !d.canCommit(l) {
			l.durability.leaveCommitQueue()
			d.wantSync(l)
		}
		return !l.durability.awaitsCommit()
	})
	size = journal.RecordHeader
	for _, l := range d.due {
		if d.paddedSize(size+l.entrySize()) > d.commitCapacity() {
			break
		}
		count, size = count+1, size+l.entrySize()
	}
	return count, size
}

// reserveCommit reports whether a record of the given size can be written now.
func (d *Dir) reserveCommit(size int64) bool {
	j := &d.journal
	if len(d.commits) > 0 {
		return j.writePos+size <= j.size && j.partStart()+j.writePos+size <= j.length
	}
	if d.options.Limits.Chooses(limit.NextJournalPart, j.writePos) {
		size = j.size
	}
	if j.writePos+size > j.size {
		d.adjustPartCount()
	}
	return j.reserve(size)
}

func (d *Dir) newCommit(logs int) *Commit {
	c := &Commit{dir: d, buffer: d.buffers.Borrow(), logs: make([]committedLog, 0, logs)}
	c.record = c.buffer.Bytes[:journal.RecordHeader]
	return c
}

// addEntry copies what was appended to a log since its last entry. If the tail no longer has that data, it is read from
// the file and verified, and a Round syncs the log after a mismatch.
func (d *Dir) addEntry(c *Commit, l *Log) {
	s := l.files.last()
	size := int64(s.size) - l.safe
	b := journal.AppendEntryHeader(c.record, l.ID(), s.base, l.safe, uint32(size), l.files.folder)
	data := b[len(b) : len(b)+int(size)]
	if !l.takeCopy(data) && !s.buffered().ReadTail(data, l.safe) {
		if n, _ := s.file.ReadAt(data, l.safe); n < len(data) || !journal.AreBatches(data) {
			l.safeIn = nil
			d.wantSync(l)
			return
		}
	}
	c.record, c.logs = b[:len(b)+len(data)], append(c.logs, committedLog{l, l.files.gen, l.files.next})
	if d.options.Tails != nil {
		d.queueFullSteps(l, l.safe)
	} else {
		c.noteUnwritten(s, l.safe)
	}
	end := journal.End{Seq: d.journal.seq, ID: l.ID(), Base: s.base, Next: l.files.next}
	l.lastEnd = d.journal.ends.Add(l.lastEnd, end)
	d.journal.track(l, int64(s.size))
	l.entered, l.lastEntry, l.lastEntryEnd = d.journal.part, d.journal.seq, l.safe
}

// launch pads a commit's record and assigns it the next position in the journal.
func (d *Dir) launch(c *Commit) {
	j := &d.journal
	padded := d.paddedSize(int64(len(c.record)))
	next := j.writePos + padded
	partContinues := next+d.commitCapacity() <= j.size && !d.options.Limits.Chooses(limit.NextJournalPart, next)
	used := len(c.record) + journal.EntryHeader
	c.record = journal.Pad(c.record, padded, j.length, partContinues)
	j.ends.Fill(c.record[used:], j.seq)
	c.seq, c.at, c.creates = j.seq, j.partStart()+j.writePos, j.file == nil
	if c.extends = c.at+padded > j.length; c.extends && padded <= j.growStep/fillLarge {
		c.zeros = min(j.growStep, j.size-j.writePos-padded, d.commitCapacity()-padded) / j.block() * j.block()
	}
	if len(d.commits) > 0 {
		c.handle = 1 - d.commits[0].handle
	}
	j.seq, j.writePos = j.seq+1, j.writePos+padded
	d.commits = append(d.commits, c)
}

// Run writes the record and makes it durable. It needs no exclusive access to the Dir. If it is called again, it waits
// for the first call.
func (c *Commit) Run() { c.once.Do(c.write) }

func (c *Commit) write() {
	j := &c.dir.journal
	if c.creates {
		c.err = c.dir.createJournal()
		if errors.Is(c.err, vfs.ErrNoSpace) && j.file == nil {
			c.notWritten, c.err = c.err, nil
		}
	}
	if c.err == nil && c.notWritten == nil {
		journal.Finish(c.record, c.seq)
		b := c.record[:int64(len(c.record))+c.zeros]
		clear(b[len(c.record):])
		c.notWritten, c.err = vfs.WriteDurable([]vfs.File{j.file, j.second}[c.handle], b, c.at)
	}
	if c.creates && j.isGuarded && c.err == nil && c.notWritten == nil {
		c.err = touchWitness(c.dir.fs)
	}
	if c.err != nil {
		c.dir.failed.Store(true)
	}
}

// EndCommit appends Durable for the logs of a commit that has run, once all earlier commits have ended too. After a
// failure, it appends IOFailed.
func (d *Dir) EndCommit(c *Commit, events []contract.Event) []contract.Event {
	c.ended = true
	for len(d.commits) > 0 && d.commits[0].ended {
		first := d.commits[0]
		d.commits = slices.Delete(d.commits, 0, 1)
		events = d.reportCommit(first, events)
		d.buffers.Return(first.buffer)
	}
	return events
}

func (d *Dir) reportCommit(c *Commit, events []contract.Event) []contract.Event {
	j := &d.journal
	if c.err != nil {
		return d.fence(c.anyStream(), c.err, events)
	} else if d.failed.Load() {
		return events
	}
	// A replay stops at a missing record, so the journal cannot take any later ones.
	j.abandoned = j.abandoned || c.notWritten != nil
	if !j.abandoned {
		j.length = max(j.length, c.at+int64(len(c.record))+c.zeros)
	}
	for _, x := range c.logs {
		switch {
		case d.logs[x.log.ID()] != x.log: // it has been deleted
		case j.abandoned:
			d.wantSync(x.log)
		default:
			events = append(events,
				contract.Event{Kind: contract.EvDurable, Stream: x.log.ID(), Generation: x.gen, UpTo: x.upTo})
		}
	}
	return events
}

func (c *Commit) anyStream() stream.ID {
	if len(c.logs) == 0 {
		return stream.ID{}
	}
	return c.logs[0].log.ID()
}

// finishCommits ends the commits in flight, for an operation that needs exclusive use of the journal. A later call of
// EndCommit for them has no effect.
func (d *Dir) finishCommits(events []contract.Event) []contract.Event {
	for len(d.commits) > 0 {
		c := d.commits[0]
		c.Run()
		events = d.EndCommit(c, events)
	}
	return events
}

// commitVoids durably writes a record for which the journal has space, or abandons the journal. No other commit may be
// in flight.
func (d *Dir) commitVoids(logs []*Log) error {
	c := d.newCommit(0)
	for _, l := range logs {
		c.record = journal.AppendEntryHeader(c.record, l.ID(), 0, 0, journal.VoidLength, l.files.folder)
	}
	d.journal.voids += len(logs)
	d.launch(c)
	c.Run()
	if c.err == nil {
		d.EndCommit(c, nil)
	}
	return c.err
}
