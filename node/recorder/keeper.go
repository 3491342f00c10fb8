package recorder

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"odradek/disk/archive"
	"odradek/disk/vfs"
	"odradek/disk/vfs/osfs"
)

const (
	piecesOfRing = 16
	pieceLeast   = 128 << 10
	filesMost    = 1024 // a node that is started again and again leaves small ones
	// leftFree is what a new piece leaves of the disk, at least: more than logs need to be taken.
	leftFree   = 64 << 20
	tryAgainIn = 10 * time.Second
)

var errScarce = errors.New("the disk is almost full, and the remaining space is reserved for topic data")

// keeper is the goroutine that has the ring's files.
type keeper struct {
	dir      string
	fs       vfs.FS
	lock     vfs.File
	log      *slog.Logger
	maxBytes int64
	size     int64 // of an open file
	last     int64 // number of a file
	inUse    []int64
	failing  bool
	sleep    func(time.Duration)

	warned    bool        // the log says that recording has stopped
	wasScarce bool        // at the last measurement of free space
	handBack  atomic.Bool // the recorder is to end the piece that it writes, to free its space

	stopping atomic.Bool
	wanted   atomic.Bool // a file is asked for, or ready
	asks     chan struct{}
	ready    chan *piece
	done     chan *piece
	ended    chan struct{}
}

// startKeeper has the first file ready when it returns, if there can be one.
func startKeeper(o Options, log *slog.Logger) *keeper {
	k := &keeper{dir: o.Dir, fs: osfs.New(o.Dir), log: log, maxBytes: o.MaxBytes, sleep: time.Sleep,
		size: min(max(o.MaxBytes/piecesOfRing, pieceLeast), archive.PieceMost), asks: make(chan struct{}, 1),
		ready: make(chan *piece, 1), done: make(chan *piece, 4), ended: make(chan struct{})}
	k.wanted.Store(true)
	if k.own() == nil { // prepare reports an error
		k.freeSpace() // the node may need it to start
	}
	k.prepare()
	go k.run()
	return k
}

// want asks for the next file.
func (k *keeper) want() {
	if !k.wanted.Load() {
		k.wanted.Store(true)
		k.asks <- struct{}{}
	}
}

// take returns the next file; nil: none is ready.
func (k *keeper) take() *piece {
	if k == nil || len(k.ready) == 0 {
		return nil
	}
	select {
	case p := <-k.ready:
		k.wanted.Store(false)
		return p
	default: // freeSpace has taken it back
		return nil
	}
}

func (k *keeper) stop() {
	k.stopping.Store(true)
	close(k.done)
	<-k.ended
}

func (k *keeper) run() {
	defer close(k.ended)
	again := time.NewTicker(tryAgainIn)
	defer again.Stop()
	space := time.NewTicker(spaceInterval)
	defer space.Stop()
	for k.tidy(); ; {
		select {
		case p, open := <-k.done:
			if !open {
				k.end()
				return
			}
			k.finish(p)
		case <-k.asks:
			for len(k.done) > 0 { // so that no more than two are ever under way
				k.finish(<-k.done)
			}
			k.prepare()
		case <-space.C:
			k.watchSpace()
		case <-again.C:
			if k.failing {
				k.prepare()
			}
		}
	}
}

func (k *keeper) end() {
	if len(k.ready) > 0 {
		k.finish(<-k.ready)
	}
	if k.lock != nil {
		k.lock.Close()
	}
}

func (k *keeper) finish(p *piece) {
	k.release(p)
	if k.handBack.Load() {
		k.freeSpace()
	}
	k.tidy()
}

func (k *keeper) release(p *piece) {
	_ = p.mapping.Unmap()
	k.inUse = slices.DeleteFunc(k.inUse, func(n int64) bool { return n == p.file.Number })
}

// prepare makes the next file ready, and tells operators when that ceases or begins to go well.
func (k *keeper) prepare() {
	p, err := k.makePiece()
	if err != nil {
		k.fail(err)
		return
	}
	if k.warned {
		k.log.Info("the recording goes on", "path", k.dir)
	}
	k.failing, k.warned = false, false
	k.handBack.Store(false)
	k.ready <- p
}

// fail records that a file is wanted and none is ready, so that run retries.
func (k *keeper) fail(err error) {
	k.warn(err)
	k.failing = true
}

// warn logs once per interruption that recording has stopped.
func (k *keeper) warn(err error) {
	if !k.warned {
		k.log.Warn("nothing more is recorded, and the node goes on", "path", k.dir, "reason", err.Error(),
			"what-to-do", "free space on the disk of the recording directory, or set recorder.path to another disk")
	}
	k.warned = true
}

// own makes the ring this node's.
func (k *keeper) own() error {
	if err := os.MkdirAll(k.dir, 0o700); err != nil || k.lock != nil {
		return err
	}
	lock, err := k.fs.Lock("lock")
	if errors.Is(err, vfs.ErrLocked) {
		return errors.New("another node is using this recording directory")
	}
	if err != nil {
		return err
	}
	k.lock = lock
	files, err := archive.List(k.dir)
	if len(files) > 0 {
		k.last = files[len(files)-1].Number
	}
	return err
}

func (k *keeper) makePiece() (*piece, error) {
	if err := k.own(); err != nil {
		return nil, err
	}
	if free, err := k.fs.Free(); err == nil && free < k.size+leftFree {
		return nil, fmt.Errorf("the disk has only %d MiB free, which is reserved for topic data", free>>20)
	}
	k.last++
	p := &piece{file: archive.File{Number: k.last, Open: true}}
	f, err := k.fs.Create(p.file.Name())
	if err != nil {
		return nil, err
	}
	err = errors.Join(os.Chmod(filepath.Join(k.dir, p.file.Name()), 0o600), place(f, k.size))
	if err == nil {
		p.mapping, err = osfs.MapUnsynced(f, k.size)
	}
	if f.Close(); err != nil {
		_ = k.fs.Remove(p.file.Name())
		return nil, err
	}
	p.room, k.inUse = p.mapping.Bytes(), append(k.inUse, k.last)
	return p, nil
}

// place gives a file its length and its place on the disk: a store to a page without one fails.
func place(f vfs.File, size int64) error {
	if a, ok := f.(vfs.Allocator); ok && a.Allocate(0, size) == nil {
		return f.Truncate(size)
	}
	_, err := f.WriteAt([][]byte{make([]byte, size)}, 0)
	return err
}

// tidy packs the pieces that are ended, those of earlier processes too, and removes the oldest.
func (k *keeper) tidy() {
	if k.lock == nil {
		return
	}
	files, _ := archive.List(k.dir)
	for _, f := range files {
		if f.Open && !slices.Contains(k.inUse, f.Number) {
			k.pack(f)
		}
	}
	files, _ = archive.List(k.dir)
	size := 3 * k.size // the open one, the next, and one that is being packed
	for i, f := range slices.Backward(files) {
		if slices.Contains(k.inUse, f.Number) {
			continue
		}
		if size += f.Size; size > k.maxBytes || len(files)-i > filesMost {
			_ = k.fs.Remove(f.Name())
		}
	}
}
