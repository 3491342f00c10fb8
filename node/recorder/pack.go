package recorder

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"time"

	"odradek/disk/archive"
)

// Compressing a piece takes about 100 ms of CPU time, which would delay requests. It is therefore done one block at a
// time, with pauses.

const (
	pauseFactor = 4 // the ratio of a pause to the work before it
	maxPause    = 10 * time.Millisecond
)

// compressFile replaces an uncompressed file with a compressed one. On failure, the uncompressed file remains and is
// still readable.
func (k *ringManager) compressFile(f archive.File) {
	open, err := os.Open(filepath.Join(k.dir, f.Name()))
	if err != nil {
		return
	}
	if piece := archive.PieceIn(open); piece.Size() > 0 {
		err = k.writeCompressed(archive.File{Number: f.Number}.Name(), &throttledReader{piece: piece, pause: k.pause})
	}
	if open.Close(); err == nil {
		_ = k.fs.Remove(f.Name())
	}
}

// writeCompressed atomically writes a compressed piece to a file. It syncs the file, so that the events leading up to a
// power loss are available afterwards.
func (k *ringManager) writeCompressed(name string, piece io.Reader) error {
	temp := filepath.Join(k.dir, "packing")
	f, err := os.OpenFile(temp, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	if err = errors.Join(archive.PackTo(f, piece), f.Sync(), f.Close()); err != nil {
		_ = os.Remove(temp)
		return err
	}
	return os.Rename(temp, filepath.Join(k.dir, name))
}

// pause yields the CPU, unless other work is waiting for this goroutine.
func (k *ringManager) pause(worked time.Duration) {
	if len(k.requests) == 0 && len(k.done) == 0 && !k.stopping.Load() {
		k.sleep(min(pauseFactor*worked, maxPause))
	}
}

// throttledReader reads a piece, and pauses before each read except the first.
type throttledReader struct {
	piece io.Reader
	pause func(worked time.Duration)
	since time.Time
}

func (r *throttledReader) Read(p []byte) (int, error) {
	if !r.since.IsZero() {
		r.pause(time.Since(r.since))
	}
	r.since = time.Now()
	return r.piece.Read(p)
}
