package recorder

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"time"

	"odradek/disk/archive"
)

// To pack a piece takes a processor for a tenth of a second, and requests would wait for it. So it is
// done a block at a time, with rests.

const (
	restFactor = 4 // a rest is so many times as long as the work before it
	restMost   = 10 * time.Millisecond
)

// pack replaces an open file by a packed one. Where that fails it stays as it is, and can be read.
func (k *keeper) pack(f archive.File) {
	open, err := os.Open(filepath.Join(k.dir, f.Name()))
	if err != nil {
		return
	}
	if piece := archive.PieceIn(open); piece.Size() > 0 {
		err = k.store(archive.File{Number: f.Number}.Name(), &resting{piece: piece, rest: k.rest})
	}
	if open.Close(); err == nil {
		_ = k.fs.Remove(f.Name())
	}
}

// store packs a piece into a file, whole or not at all. It is synced: what led to a power loss is
// wanted after it.
func (k *keeper) store(name string, piece io.Reader) error {
	aside := filepath.Join(k.dir, "packing")
	f, err := os.OpenFile(aside, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	if err = errors.Join(archive.PackTo(f, piece), f.Sync(), f.Close()); err != nil {
		_ = os.Remove(aside)
		return err
	}
	return os.Rename(aside, filepath.Join(k.dir, name))
}

// rest leaves the processor to others, unless somebody waits for the keeper.
func (k *keeper) rest(worked time.Duration) {
	if len(k.asks) == 0 && len(k.done) == 0 && !k.stopping.Load() {
		k.sleep(min(restFactor*worked, restMost))
	}
}

// resting reads a piece, and rests before each read but the first.
type resting struct {
	piece io.Reader
	rest  func(worked time.Duration)
	since time.Time
}

func (r *resting) Read(p []byte) (int, error) {
	if !r.since.IsZero() {
		r.rest(time.Since(r.since))
	}
	r.since = time.Now()
	return r.piece.Read(p)
}
