// Package recorder is the flight recorder: it writes each event of a node's core into a ring of files,
// from which `odradek replay` runs the node's decisions again.
//
// Events go straight into mapped pages, so they outlive a kill without any system call. A goroutine
// makes the next file ready and packs the last one. The node never waits for it: while there is no
// file, the last events are kept in memory, for a halt.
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
	"odradek/core/contract"
	"odradek/core/mask"
	"odradek/core/recording"
	"odradek/core/recording/values"
	"odradek/disk/archive"
	"odradek/disk/vfs"
	"odradek/node/buildinfo"
)

// Options say what is recorded where.
type Options struct {
	Dir        string // of the ring; "": in memory alone
	MaxBytes   int64  // of the ring; 0: nothing is recorded
	StateBytes int    // the largest state that a piece begins with: the node stands still while it is written
	Users      bool   // their names are recorded
}

// LeastMaxBytes is the size of the smallest ring.
const LeastMaxBytes = 1 << 20

// In returns the options of a node's defaults, with a ring in a folder.
func In(dir string) Options { return Options{Dir: dir, MaxBytes: 256 << 20, StateBytes: 2 << 20} }

const (
	memoryPiece = 1 << 20
	// A state is written at most so often that it takes a thousandth of the time, but for each
	// statesEvery-th piece: else a full ring might have none.
	stateShare  = 1000
	statesEvery = 8
	// gapPause is how long after the last gap a piece begins from which a replay can go on.
	gapPause = contract.Instant(time.Second)
)

// Recorder records one incarnation. A nil Recorder records nothing. All methods are for whoever runs
// the core's Steps.
type Recorder struct {
	// What each Step touches lies together.
	writer *recording.Writer
	piece  *piece
	gap    bool // no replay gets to the present event
	broken bool // by an error of its own code

	options Options
	log     *slog.Logger
	masks   *mask.Masks
	keeper  *keeper // nil: there is no ring
	head    recording.Head

	before   []byte // the piece before it, if that was in memory
	gapAt    contract.Instant
	stateAt  time.Time
	lacking  int // pieces in a row without a state
	tooLarge bool
}

// piece is one that is being written.
type piece struct {
	room    []byte // length, and the piece
	used    int
	calm    int  // until so much is used, nothing is due
	spoiled bool // a store to it has failed
	file    archive.File
	mapping vfs.Mapping // nil: it is in memory
}

// Open begins to record. Where the ring cannot be had it says so in the log, and records in memory.
func Open(o Options, log *slog.Logger) *Recorder {
	if o.MaxBytes == 0 {
		return nil
	}
	var key [32]byte
	_, _ = rand.Read(key[:]) // it never fails
	build := buildinfo.Get()
	r := &Recorder{options: o, log: log, masks: mask.New(key, o.Users),
		head: recording.Head{Release: build.Version, Revision: build.Revision, Go: build.Go, Piece: -1}}
	r.writer = recording.NewWriter(r.masks)
	if o.Dir != "" {
		r.keeper = startKeeper(o, log)
	}
	return r
}

// Event records an event that a core is about to take.
func (r *Recorder) Event(c *core.Core, now contract.Now, ev *contract.Event) {
	if r == nil || r.broken || r.repeat(now, ev) {
		return
	}
	defer r.survive()
	if ev.Kind == contract.EvBoot {
		r.head.Cluster, r.head.Node, r.head.Incarnation = ev.Boot.ClusterID, ev.Boot.NodeID, ev.Boot.Incarnation
	}
	if r.due(now.Mono) {
		r.begin(c, now, true)
	}
	b, whole := r.writer.Event(now, ev)
	if !r.piece.add(b) { // the writer counts on what it has written, so nothing else fits behind it
		if r.begin(c, now, false); len(b) > len(r.piece.room)*3/4 {
			b, whole = r.writer.Gap(now, ev), false
		} else {
			b, whole = r.writer.Event(now, ev)
		}
		if !r.piece.add(b) {
			r.piece.spoiled, whole = true, false
			r.head.Piece++ // the next one does not follow on this
		}
	}
	if !whole {
		r.gap, r.gapAt = true, now.Mono
	}
}

// repeat is the short way of most events: they go straight into a piece of which nothing is due.
func (r *Recorder) repeat(now contract.Now, ev *contract.Event) (added bool) {
	p := r.piece
	if p == nil || p.spoiled || r.gap || p.used >= p.calm || r.keeper.handBack.Load() {
		return false
	}
	defer p.guard(&added, debug.SetPanicOnFault(true))
	free := p.room[archive.OpenHead+p.used:]
	b := r.writer.AppendRepeat(free[:0:len(free)], now, ev)
	if p.spoiled = len(b) > len(free); b == nil || p.spoiled { // the writer counts on what it has written
		return false
	}
	p.publish(len(b))
	return true
}

// Outcome records what has come of the event: the effects behind a mark.
func (r *Recorder) Outcome(ev *contract.Event, fx *contract.Effects, from recording.Mark) {
	if r == nil || r.broken {
		return
	}
	defer r.survive()
	if !r.piece.add(r.writer.Outcome(ev, fx, from)) {
		r.piece.spoiled = true
	}
}

// survive keeps an error of the recorder's own code from ending the node.
func (r *Recorder) survive() {
	if cause := recover(); cause != nil {
		r.broken = true
		r.log.Error("nothing more is recorded, and the node goes on", "reason", fmt.Sprint(cause),
			"what-to-do", "this is a bug in Odradek; please report it", "where", string(debug.Stack()))
	}
}

// due reports whether a new piece is to begin.
func (r *Recorder) due(now contract.Instant) bool {
	p := r.piece
	if p == nil || p.spoiled {
		return true
	}
	full := len(p.room) - len(p.room)/16
	if p.used > full {
		return true
	}
	if r.keeper == nil {
		return false
	}
	if p.mapping != nil && r.keeper.handBack.Load() {
		return true
	}
	mends := r.gap && now-r.gapAt > gapPause
	if p.mapping != nil {
		p.calm = len(p.room) / 2
	}
	if mends || p.mapping == nil || p.used > p.calm {
		r.keeper.want()
	}
	if p.mapping != nil && p.used > p.calm {
		p.calm = full
	}
	return (mends || p.mapping == nil) && len(r.keeper.ready) > 0
}

// begin begins a piece, in a file if one is ready.
func (r *Recorder) begin(c *core.Core, now contract.Now, withState bool) {
	r.end()
	if r.piece = r.keeper.take(); r.piece == nil {
		r.piece = &piece{room: make([]byte, memoryPiece)}
	}
	r.head.Piece, r.head.Began = r.head.Piece+1, now
	var state []byte
	if withState && r.head.Piece > 0 && r.piece.mapping != nil {
		state = r.state(c)
	}
	r.gap = r.gap && !withState
	r.piece.spoiled = !r.piece.add(r.writer.Begin(r.head, state))
}

// end ends the present piece.
func (r *Recorder) end() {
	switch p := r.piece; {
	case p == nil:
	case p.mapping != nil:
		r.before = nil
		r.keeper.done <- p // it has room for all that it has made
	default:
		r.before, r.gap = p.bytes(), true
	}
	r.piece = nil
}

// state writes what the core knows; nil: not this time.
func (r *Recorder) state(c *core.Core) []byte {
	began := time.Now()
	if r.lacking++; (began.Before(r.stateAt) && !r.gap || r.tooLarge) && r.lacking < statesEvery {
		return nil
	}
	state, err := c.AppendState(nil, r.masks, min(r.options.StateBytes, len(r.piece.room)/2))
	r.lacking, r.stateAt = 0, began.Add(stateShare*time.Since(began))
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

// add appends an item; false: it does not fit, or the disk has failed.
func (p *piece) add(item []byte) (added bool) {
	if p.spoiled || archive.OpenHead+p.used+len(item) > len(p.room) {
		return false
	}
	defer p.guard(&added, debug.SetPanicOnFault(true))
	copy(p.room[archive.OpenHead+p.used:], item)
	p.publish(len(item))
	return true
}

// guard ends stores to a piece. One fails where a file system copies on write and is full, or somebody
// has cut the file.
func (p *piece) guard(added *bool, panicked bool) {
	if debug.SetPanicOnFault(panicked); !*added && recover() != nil {
		p.spoiled = true
	}
}

// publish adds what was stored to the piece's length. All systems that Odradek runs on are
// little-endian.
func (p *piece) publish(size int) {
	length := (*uint64)(unsafe.Pointer(&p.room[0]))
	if runtime.GOARCH == "amd64" {
		*length = uint64(p.used + size) // its stores keep their order, and an atomic one would wait for all
	} else {
		atomic.StoreUint64(length, uint64(p.used+size))
	}
	p.used += size
}

func (p *piece) bytes() []byte { return p.room[archive.OpenHead : archive.OpenHead+p.used] }

// Close packs what is recorded. No Step follows.
func (r *Recorder) Close() {
	if r != nil && r.keeper != nil {
		r.end()
		r.keeper.stop()
		r.keeper = nil
	}
}
