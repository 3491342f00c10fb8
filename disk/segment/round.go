package segment

import (
	"errors"
	"slices"
	"sync/atomic"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// Round is one commit: the files and folders to sync, and for each stream the end that is durable then. It covers exactly what was written
// before it began. Its steps are system calls of their own and touch nothing of the Dir, so writes go on beside them.
type Round struct {
	fs      vfs.FS
	failed  *atomic.Bool // of its Dir
	steps   []roundStep
	streams []roundStream
	drains  []vfs.File // files whose tails a SyncAll must write first
	// The journal's part and its next sequence number when the round began.
	part, seq uint64
	commit    *Commit // its last step, or nil; see commitinround.go
}

// roundStep syncs a file that is open, or one by its path, or a folder, or everything.
type roundStep struct {
	file   vfs.File
	path   string
	folder string
	all    bool
	commit bool
	stream int // in Round.streams
	err    error
}

type roundStream struct {
	log    *Log
	gen    stream.Generation
	upTo   record.Offset
	folder string
	moved  bool // its folder was moved aside before the round came to it

	file vfs.File // the last segment's, and its size
	size int64

	// stateAt limits a checkpoint. The state files and the transaction index do not cover later appends.
	stateAt record.Offset

	checkpoint bool // a Checkpointed is due
	seals      bool // the log's last segment is not in it
	asked      bool // with seals: it was wanted
	marks      bool // the round makes the log's marker durable
}

// WantAll asks that the next round cover every stream with unsynced bytes, relaxed ones too: a clean stop does.
func (d *Dir) WantAll() {
	d.closes = true
	for _, id := range d.Streams() {
		if l := d.logs[id]; len(l.files.dirty) > 0 || l.files.names || l.since != 0 {
			d.wantSync(l)
		}
	}
}

// BeginSync starts a round over the streams that asked for one; nil if none did or the directory is fenced. One round at a time: EndSync first.
func (d *Dir) BeginSync() *Round {
	if d.fenced != nil || d.round != nil {
		return nil
	}
	commit := d.collectRound()
	var busy []*Log // a task has them, so they wait for a later round
	d.want = slices.DeleteFunc(d.want, func(l *Log) bool {
		if l.use != logIdle {
			busy = append(busy, l)
		}
		return l.use != logIdle
	})
	if len(d.want) > 0 || commit != nil {
		d.round = d.newRound()
		for _, l := range d.want {
			d.addToRound(d.round, l)
		}
		if d.syncsAll(d.round.Steps()) {
			d.round.useSyncAll()
		}
	}
	if commit != nil {
		d.round.commit, d.round.steps = commit, append(d.round.steps, roundStep{commit: true})
	}
	clear(d.want)
	d.want = append(d.want[:0], busy...)
	return d.round
}

func (d *Dir) newRound() *Round {
	return &Round{fs: d.fs, failed: &d.failed, part: d.journal.part, seq: d.journal.seq}
}

// addToRound adds the steps that make a log durable.
func (d *Dir) addToRound(r *Round, l *Log) {
	l.use, l.syncsIndexes = logSyncing, l.files.checkpoint
	l.forgetCopy()
	at := len(r.streams)
	r.streams = append(r.streams, roundStream{log: l, gen: l.files.gen, upTo: l.files.next, folder: l.files.folder,
		checkpoint: l.files.checkpoint, seals: l.files.unsealed, asked: l.durability.awaitsSync()})
	r.streams[at].stateAt = l.files.stateAt
	if s := l.files.last(); s != nil {
		r.streams[at].file, r.streams[at].size = s.file, int64(s.size)
	}
	files := l.files.dirty
	if l.files.unsealed {
		r.streams[at].upTo = l.files.last().base
		files = slices.DeleteFunc(slices.Clone(files), func(f vfs.File) bool { return f == l.files.last().file })
	}
	// All of the stream's dirty files, older segments too: the end counts only if everything before it does.
	for _, file := range files {
		r.steps = append(r.steps, roundStep{file: file, stream: at})
	}
	if l.files.checkpoint {
		for _, name := range l.files.unsynced {
			r.steps = append(r.steps, roundStep{path: l.files.folder + "/" + name, stream: at})
		}
		l.files.unsynced = nil
	}
	if l.files.marker == markerCreated {
		r.streams[at].marks, l.files.names = true, true
	}
	if l.files.names {
		r.steps = append(r.steps, roundStep{folder: l.files.folder, stream: at})
	}
	// What is written from here on is dirty again.
	clear(l.files.dirty)
	l.files.dirty, l.files.names, l.files.checkpoint = l.files.dirty[:0], false, false
	l.durability.beginRound()
	d.covered(l)
	if l.files.unsealed {
		d.uncovered(l)
	}
}

// useSyncAll replaces all steps with one SyncAll.
func (r *Round) useSyncAll() {
	r.drains = r.files()
	r.steps = []roundStep{{all: true}} // a failure is the directory's, whichever stream is named
}

// collectRound completes Dir.want. It returns the commit that the round includes, or nil.
func (d *Dir) collectRound() (commit *Commit) {
	if d.options.Tails != nil {
		d.assignWaiting()
	} else {
		commit = d.commitForRound()
	}
	d.freeOldParts()
	return commit
}

// files returns the open files that the round syncs.
func (r *Round) files() (files []vfs.File) {
	for i := range r.steps {
		if f := r.steps[i].file; f != nil {
			files = append(files, f)
		}
	}
	return files
}

func (r *Round) syncAll() error {
	for _, f := range r.drains {
		if _, err := vfs.Drain(f); err != nil {
			return err
		}
	}
	return r.fs.SyncAll()
}

// besideMax is how many bytes for each file of a round a SyncAll may have to write besides. With more of them it takes longer than to sync each file.
const besideMax = 32 << 10

// isServing reports whether the Dir is between its first append and the shutdown.
func (d *Dir) isServing() bool {
	return d.hasAppended && !d.closes && !slices.ContainsFunc(d.want, func(l *Log) bool { return l.files.closed })
}

// syncsAll decides whether one SyncAll replaces the steps of a round. A SyncAll also writes the data of all other
// programs on the file system, which can take seconds, so it is not used while producers could have to wait for it.
func (d *Dir) syncsAll(steps int) bool {
	return steps > d.options.SyncAllAbove && d.beside <= int64(steps)*d.options.Limits.Bytes(besideMax) &&
		!d.isServing() && d.fs.SyncsAll()
}

// covered notes that all bytes of a log are synced or with the round.
func (d *Dir) covered(l *Log) {
	d.beside -= l.files.beside
	l.files.beside = 0
}

// uncovered notes that the last segment is not with a round that seals what is before it.
func (d *Dir) uncovered(l *Log) {
	s := l.files.last()
	if s.size > 0 {
		l.files.markDirty(s.file)
	}
	l.files.beside = int64(s.size)
	d.beside += l.files.beside
}

// Write does nothing, and returns true. The journal is written by one of the steps.
func (r *Round) Write() bool { return true }

// Steps returns how many system calls the round takes.
func (r *Round) Steps() int { return len(r.steps) }

// Streams returns how many streams the round covers.
func (r *Round) Streams() int {
	if r.commit != nil {
		return len(r.streams) + len(r.commit.logs)
	}
	return len(r.streams)
}

// Step makes system call i. Each is made once, in any order, or beside one another. It reports whether it went well; after a failure no further
// step need be made, for the directory is given up.
func (r *Round) Step(i int) bool {
	s := &r.steps[i]
	switch {
	case s.commit:
		r.commit.Run()
		return r.commit.err == nil
	case s.all:
		s.err = r.syncAll()
	case s.file != nil:
		s.err = s.file.SyncData()
	case s.path != "":
		s.err = syncDerived(r.fs, s.path)
	default:
		s.err = r.fs.SyncDir(s.folder)
	}
	if s.file == nil && errors.Is(s.err, vfs.ErrNotExist) {
		s.err = errMoved{s.err}
	}
	var moved errMoved
	if s.err == nil || errors.As(s.err, &moved) {
		return true
	}
	r.failed.Store(true)
	return false
}

// StepFiles makes all steps that sync an open file, at a time where the file system can.
func (r *Round) StepFiles() {
	files, of := make([]vfs.File, 0, len(r.steps)), make([]*roundStep, 0, len(r.steps))
	for i := range r.steps {
		if s := &r.steps[i]; s.file != nil {
			files, of = append(files, s.file), append(of, s)
		}
	}
	for i, err := range vfs.SyncFiles(r.fs, files) {
		of[i].err = err
	}
}

// Others returns the steps that StepFiles leaves.
func (r *Round) Others() []int {
	var others []int
	for i := range r.steps {
		if r.steps[i].file == nil {
			others = append(others, i)
		}
	}
	return others
}

// syncPath makes a file durable that nobody has open.
func syncPath(fs vfs.FS, path string) error {
	file, err := fs.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(file.SyncData(), file.Close())
}

// errMoved is the failure to find a folder, or a file in it: harmless if it was moved aside meanwhile, which EndSync knows.
type errMoved struct{ error }

// Run does all of it, one step after another, up to the first failure.
func (r *Round) Run() {
	for i := range r.steps {
		if !r.Step(i) {
			return
		}
	}
}

// EndSync ends the round in flight: Durable for each stream, or IOFailed, then the directory is fenced. The Durable carries the generation that
// the stream had when the round began: if a Truncate came between, the core ignores it.
func (d *Dir) EndSync(r *Round, events []contract.Event) []contract.Event {
	if r == nil || d.round != r {
		return events
	}
	d.round = nil
	if r.commit != nil {
		events = d.EndCommit(r.commit, events)
	}
	events = d.endRound(r, events, func(l *Log, s *roundStream) error {
		if !s.seals && !s.checkpoint {
			return nil
		}
		return d.change(l, s.afterSync)
	})
	return d.retryJournalCheck(events)
}

// afterSync changes the files that had to wait for a log's sync.
func (s *roundStream) afterSync(w *fileWriter, l *logFiles) error {
	if s.seals {
		if err := w.checkSegment(l); err != nil {
			return err
		}
		base := l.last().base
		if err := w.fs.Rename(l.path(base), l.folder+"/"+formats.LogName(base)); err != nil {
			return err
		}
	}
	if !s.checkpoint {
		return nil
	}
	if err := w.dropSuperseded(l, s.upTo); err != nil {
		return err
	}
	return w.checkpointed(l, min(s.upTo, s.stateAt))
}

// endRound reports the result of a round. It calls afterSync for each log that has become durable.
func (d *Dir) endRound(r *Round, events []contract.Event, afterSync func(*Log, *roundStream) error) []contract.Event {
	for i := range r.streams {
		l := r.streams[i].log
		l.use, l.syncsIndexes = logIdle, false
		d.wake(l.ID())
	}
	d.tasks.voids.retry()
	if d.fenced != nil {
		return events // a write failed meanwhile: what is not said is not promised
	}
	for i := range r.steps {
		s := &r.steps[i]
		if s.err == nil {
			continue
		}
		of := &r.streams[s.stream]
		var moved errMoved
		if errors.As(s.err, &moved) && d.logs[of.log.ID()] != of.log {
			continue // deleted meanwhile
		}
		if errors.As(s.err, &moved) && of.log.files.folder != of.folder {
			// The folder has another name by now: what it holds is not known to be durable, so the next round says it.
			of.moved, of.log.files.names = true, true
			d.wantSync(of.log)
			continue
		}
		return d.fence(of.log.ID(), s.err, events)
	}
	if d.failed.Load() {
		return events // a Swap has met a failure, and will tell of it
	}
	for i := range r.streams {
		s := &r.streams[i]
		if s.moved || d.logs[s.log.ID()] != s.log {
			continue // moved, or deleted meanwhile
		}
		if err := afterSync(s.log, s); err != nil {
			return d.fence(s.log.ID(), err, events)
		}
		if s.seals {
			d.sealed(s.log, s.asked)
		}
		if s.marks {
			s.log.files.marker = markerDurable
		}
		d.safe(r, s)
		events = append(events,
			contract.Event{Kind: contract.EvDurable, Stream: s.log.ID(), Generation: s.gen, UpTo: s.upTo})
		if !s.checkpoint {
			continue
		}
		point := min(s.upTo, s.stateAt)
		events = append(events,
			contract.Event{Kind: contract.EvCheckpointed, Stream: s.log.ID(), Generation: s.gen, UpTo: point})
	}
	return d.dropAbandonedJournal(events)
}

// safe notes how far a log's last file is durable, by itself or by the journal.
func (d *Dir) safe(r *Round, s *roundStream) {
	l := s.log
	if l.since != 0 && l.lastEntry >= r.seq && l.lastEntryEnd > s.size { // a commit has taken later appends
		d.journal.setOldestEntry(l, max(l.since, r.part))
	} else {
		l.since = 0
	}
	switch {
	case s.seals || l.files.last() == nil || l.files.last().file != s.file:
		l.safeIn, l.safe = nil, 0
	case l.safeIn != s.file || l.safe < s.size:
		l.safeIn, l.safe = s.file, s.size
	}
}
