// Package recorder is the flight recorder. It writes each event that a node's state machine (the core) processes to a
// ring of files. `odradek replay` reads those files and reruns the node's decisions. Start reading at Recorder.Event.
//
// A recording is a sequence of chunks called pieces, one per file. Events are copied directly into memory-mapped pages,
// so they survive a process kill without any system call. A background goroutine prepares the next file and compresses
// the previous one. The node never waits for that goroutine. While no file is ready, the recorder keeps the latest
// events in memory, so that it can report them if the node halts.
package recorder

import (
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"runtime"
	"runtime/debug"
	"sync/atomic"
	"time"
	"unsafe"

	"odradek/core"
	"odradek/core/base/mask"
	"odradek/core/contract"
	"odradek/core/recording"
	"odradek/core/recording/values"
	"odradek/disk/archive"
	"odradek/disk/vfs"
	"odradek/node/buildinfo"
)

// Options configure what is recorded, and where.
type Options struct {
	Dir        string // the ring's directory; if empty, events are kept only in memory
	MaxBytes   int64  // the ring's size; 0 disables recording
	StateBytes int    // the maximum size of a state snapshot; the node pauses while one is written
	Users      bool   // whether to record user names
}

// LeastMaxBytes is the minimum size of a ring.
const LeastMaxBytes = 1 << 20

// In returns a node's default options, with the ring in dir.
func In(dir string) Options { return Options{Dir: dir, MaxBytes: 256 << 20, StateBytes: 2 << 20} }

const (
	memoryPieceBytes = 1 << 20
	// State snapshots are spaced so that they take at most 1/snapshotTimeRatio of the node's time. However, the
	// recorder takes a snapshot at least every maxPiecesPerSnapshot pieces, because a full ring might otherwise have
	// none.
	snapshotTimeRatio    = 1000
	maxPiecesPerSnapshot = 8
	// gapRecoveryDelay is how long after the last unrecorded event the recorder starts a new piece, from which a replay
	// can resume.
	gapRecoveryDelay = contract.Instant(time.Second)
)

// Recorder records one run of a node, from startup to exit. A nil Recorder records nothing. Only the goroutine that
// runs the core's Step may call its methods.
type Recorder struct {
	// The fields that every Step uses are adjacent, for cache locality.
	writer *recording.Writer
	piece  *piece
	gap    bool // an event is missing, so a replay cannot reach the current one
	broken bool // disabled after a panic in the recorder

	options Options
	log     *slog.Logger
	masks   *mask.Masks
	ring    *ringManager // nil if there is no ring
	head    recording.Head

	previousPiece  []byte // the previous piece, if it was in memory
	gapAt          contract.Instant
	nextSnapshotAt time.Time
	withoutState   int // consecutive pieces without a state snapshot
	tooLarge       bool
}

// piece is the part of the recording that is being written.
type piece struct {
	buf     []byte // a length prefix, followed by the data
	used    int
	checkAt int  // needsNewPiece can be skipped until used reaches this value
	failed  bool // a write to the piece has failed
	file    archive.File
	mapping vfs.Mapping // nil for a piece in memory
}

// Open starts recording. If the ring is unavailable, it logs a warning and records in memory.
func Open(o Options, log *slog.Logger) *Recorder {
	if o.MaxBytes == 0 {
		return nil
	}
	var key [32]byte
	_, _ = rand.Read(key[:]) // rand.Read never fails.
	build := buildinfo.Get()
	r := &Recorder{options: o, log: log, masks: mask.New(key, o.Users),
		head: recording.Head{Release: build.Version, Revision: build.Revision, Go: build.Go, Piece: -1}}
	r.writer = recording.NewWriter(r.masks)
	if o.Dir != "" {
		r.ring = startRingManager(o, log)
	}
	return r
}

// Event records an event that the core is about to process.
func (r *Recorder) Event(c *core.Core, now contract.Now, ev *contract.Event) {
	if r == nil || r.broken || r.appendRepeatedEvent(now, ev) {
		return
	}
	defer r.recoverPanic()
	if ev.Kind == contract.EvBoot {
		r.head.Cluster, r.head.Node, r.head.Incarnation = ev.Boot.ClusterID, ev.Boot.NodeID, ev.Boot.Incarnation
	}
	if r.needsNewPiece(now.Mono) {
		r.beginPiece(c, now, true)
	}
	b, complete := r.writer.Event(now, ev)
	if !r.piece.add(b) { // The encoder's state now depends on the lost event, so the piece must end.
		if r.beginPiece(c, now, false); len(b) > len(r.piece.buf)*3/4 {
			b, complete = r.writer.Gap(now, ev), false
		} else {
			b, complete = r.writer.Event(now, ev)
		}
		if !r.piece.add(b) {
			r.piece.failed, complete = true, false
			r.head.Piece++ // Skip a number, because the next piece does not continue this one.
		}
	}
	if !complete {
		r.gap, r.gapAt = true, now.Mono
	}
}

// appendRepeatedEvent is the fast path for an event that resembles an earlier one, as most events do. It encodes the
// event directly into the current piece. It returns false if the caller must take the normal path.
func (r *Recorder) appendRepeatedEvent(now contract.Now, ev *contract.Event) (added bool) {
	p := r.piece
	if p == nil || p.failed || r.gap || p.used >= p.checkAt || r.ring.releaseRequested.Load() {
		return false
	}
	defer p.recoverFault(&added, debug.SetPanicOnFault(true))
	free := p.buf[archive.OpenHead+p.used:]
	b := r.writer.AppendRepeat(free[:0:len(free)], now, ev)
	if p.failed = len(b) > len(free); b == nil || p.failed { // The encoder's state now depends on the lost event.
		return false
	}
	p.publish(len(b))
	return true
}

// Outcome records the outputs that the event produced. These are the entries of fx after the position from.
func (r *Recorder) Outcome(ev *contract.Event, fx *contract.Effects, from recording.Mark) {
	if r == nil || r.broken {
		return
	}
	defer r.recoverPanic()
	if !r.piece.add(r.writer.Outcome(ev, fx, from)) {
		r.piece.failed = true
	}
}

// recoverPanic keeps a bug in the recorder from crashing the node.
func (r *Recorder) recoverPanic() {
	if cause := recover(); cause != nil {
		r.broken = true
		r.log.Error("nothing more is recorded, and the node goes on", "reason", fmt.Sprint(cause),
			"what-to-do", "this is a bug in Odradek; please report it", "where", string(debug.Stack()))
	}
}

// needsNewPiece reports whether a new piece should start.
func (r *Recorder) needsNewPiece(now contract.Instant) bool {
	p := r.piece
	if p == nil || p.failed {
		return true
	}
	full := len(p.buf) - len(p.buf)/16
	if p.used > full {
		return true
	}
	if r.ring == nil {
		return false
	}
	if p.mapping != nil && r.ring.releaseRequested.Load() {
		return true
	}
	closesGap := r.gap && now-r.gapAt > gapRecoveryDelay
	if p.mapping != nil {
		p.checkAt = len(p.buf) / 2
	}
	if closesGap || p.mapping == nil || p.used > p.checkAt {
		r.ring.requestNextFile()
	}
	if p.mapping != nil && p.used > p.checkAt {
		p.checkAt = full
	}
	return (closesGap || p.mapping == nil) && len(r.ring.ready) > 0
}

// beginPiece starts a piece, in a file if one is ready.
func (r *Recorder) beginPiece(c *core.Core, now contract.Now, withState bool) {
	r.endPiece()
	if r.piece = r.ring.takeNextFile(); r.piece == nil {
		r.piece = &piece{buf: make([]byte, memoryPieceBytes)}
	}
	r.head.Piece, r.head.Began = r.head.Piece+1, now
	var state []byte
	if withState && r.head.Piece > 0 && r.piece.mapping != nil {
		state = r.snapshotState(c)
	}
	r.gap = r.gap && !withState
	r.piece.failed = !r.piece.add(r.writer.Begin(r.head, state))
}

// endPiece finishes the current piece.
func (r *Recorder) endPiece() {
	switch p := r.piece; {
	case p == nil:
	case p.mapping != nil:
		r.previousPiece = nil
		r.ring.done <- p // This never blocks, because the channel can hold all pieces in use.
	default:
		r.previousPiece, r.gap = p.bytes(), true
	}
	r.piece = nil
}

// snapshotDue reports whether the new piece should get a snapshot. A state that was too large probably still is, and
// each attempt pauses the node, so the number of pieces alone never causes another one.
func (r *Recorder) snapshotDue(now time.Time) bool {
	byTime, byPieces := !now.Before(r.nextSnapshotAt), r.withoutState >= maxPiecesPerSnapshot
	if r.tooLarge {
		return byTime && byPieces
	}
	return byTime || byPieces || r.gap
}

// snapshotState returns a snapshot of the core's state, or nil if this piece gets none.
func (r *Recorder) snapshotState(c *core.Core) []byte {
	start := time.Now()
	r.withoutState++
	if !r.snapshotDue(start) {
		return nil
	}
	state, err := c.AppendState(nil, r.masks, min(r.options.StateBytes, len(r.piece.buf)/2))
	r.withoutState, r.nextSnapshotAt = 0, start.Add(snapshotTimeRatio*time.Since(start))
	if err != nil && !r.tooLarge {
		what := "raise recorder.state.max.bytes"
		if !errors.Is(err, values.ErrTooLarge) {
			what = "this is a bug in Odradek; please report it"
		}
		r.log.Warn("the node's state is not recorded: once its start has left the ring, its recording is told but "+
			"not replayed", "reason", err.Error(), "what-to-do", what)
	}
	r.tooLarge = err != nil
	return state
}

// add appends an item. It returns false if the item does not fit or the disk has failed.
func (p *piece) add(item []byte) (added bool) {
	if p.failed || archive.OpenHead+p.used+len(item) > len(p.buf) {
		return false
	}
	defer p.recoverFault(&added, debug.SetPanicOnFault(true))
	copy(p.buf[archive.OpenHead+p.used:], item)
	p.publish(len(item))
	return true
}

// recoverFault is deferred around stores to a piece, and recovers from a memory fault. A store faults if a
// copy-on-write file system is full, or if the file has been truncated.
func (p *piece) recoverFault(added *bool, panicked bool) {
	if debug.SetPanicOnFault(panicked); !*added && recover() != nil {
		p.failed = true
	}
}

// publish adds the stored bytes to the piece's length prefix. All platforms that Odradek runs on are little-endian.
func (p *piece) publish(size int) {
	length := (*uint64)(unsafe.Pointer(&p.buf[0]))
	if runtime.GOARCH == "amd64" {
		// Amd64 keeps stores in order, and an atomic store would wait for all earlier ones.
		*length = uint64(p.used + size)
	} else {
		atomic.StoreUint64(length, uint64(p.used+size))
	}
	p.used += size
}

func (p *piece) bytes() []byte { return p.buf[archive.OpenHead : archive.OpenHead+p.used] }

// Close compresses the last piece. No Step may follow.
func (r *Recorder) Close() {
	if r != nil && r.ring != nil {
		r.endPiece()
		r.ring.stop()
		r.ring = nil
	}
}
