package archive

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"odradek/core/recording"
)

// File is one piece of a ring.
type File struct {
	Number int64
	Open   bool
	Size   int64
}

// Name is the file's, in its ring.
func (f File) Name() string {
	if f.Open {
		return fmt.Sprintf("%010d.open", f.Number)
	}
	return fmt.Sprintf("%010d.odr", f.Number)
}

// List returns the pieces of a ring, oldest first. Of one that is there in both forms it returns both,
// the packed one first. Other files are not the ring's.
func List(dir string) (files []File, err error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		number, ending, _ := strings.Cut(e.Name(), ".")
		n, _ := strconv.ParseInt(number, 10, 64)
		f := File{Number: n, Open: ending == "open"}
		if info, err := e.Info(); err == nil && info.Mode().IsRegular() && f.Name() == e.Name() {
			f.Size = info.Size()
			files = append(files, f)
		}
	}
	return files, err
}

// ReadOpen reads what an open file has by now; nothing, if it was only made ready.
func ReadOpen(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	within := PieceIn(f)
	piece := make([]byte, within.Size())
	n, err := within.ReadAt(piece, 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	return piece[:n], nil
}

// PieceIn returns the part of an open file that its piece takes by now.
func PieceIn(f io.ReaderAt) *io.SectionReader {
	// The node sets the length after the bytes, and meanwhile a read may get halves of two lengths.
	var head, again [OpenHead]byte
	for try := 0; try == 0 || head != again && try < 1000; try++ {
		if _, err := f.ReadAt(head[:], 0); err != nil {
			return io.NewSectionReader(f, OpenHead, 0)
		}
		_, _ = f.ReadAt(again[:], 0)
	}
	return io.NewSectionReader(f, OpenHead, int64(min(binary.LittleEndian.Uint64(head[:]), PieceMost)))
}

// saved is a piece of a ring, held so that the node cannot take it away.
type saved struct {
	head   recording.Head
	packed *os.File
	piece  []byte // if it was open
}

func hold(dir string, f File) (s saved, err error) {
	if f.Open {
		if s.piece, err = ReadOpen(filepath.Join(dir, f.Name())); !errors.Is(err, fs.ErrNotExist) {
			if err == nil {
				s.head, err = recording.ReadHead(s.piece)
			}
			return s, err
		}
		f.Open = false // it was packed meanwhile
	}
	if s.packed, err = os.Open(filepath.Join(dir, f.Name())); err != nil {
		return s, err
	}
	if s.head, err = headOf(io.NewSectionReader(s.packed, int64(packedHead), f.Size+PieceMost)); err != nil {
		s.packed.Close()
	}
	return s, err
}

// ErrEmpty says that a folder has no piece.
var ErrEmpty = errors.New("the directory contains no recording: a node records to a directory next to its first log " +
	"directory, with the suffix .recording")

// Save writes the last of a ring as one file, and before it what a replay needs to get there. last is
// counted back from the ring's newest event; 0: all of it. A node may be writing meanwhile.
func Save(w io.Writer, dir string, last time.Duration) error { return save(w, dir, last, magic) }

// SaveOwn is Save by the node that is writing.
func SaveOwn(w io.Writer, dir string, last time.Duration) error { return save(w, dir, last, magicLive) }

func save(w io.Writer, dir string, last time.Duration, newest string) error {
	files, err := List(dir)
	if err != nil {
		return err
	}
	var held []saved // newest first
	defer func() {
		for _, s := range held {
			s.packed.Close()
		}
	}()
	var since time.Time
	for i := len(files) - 1; i >= 0; i-- {
		if i > 0 && files[i-1].Number == files[i].Number {
			continue
		}
		s, err := hold(dir, files[i])
		if errors.Is(err, fs.ErrPermission) {
			return fmt.Errorf("%w: only the user that runs the node can read its recording", err)
		}
		if err != nil { // not begun yet, gone meanwhile, or lost with the power
			continue
		}
		if held = append(held, s); len(held) == 1 && last > 0 {
			since = s.ends().Add(-last)
		}
		if s.head.Stands && time.UnixMilli(int64(s.head.Began.Wall)).Before(since) {
			break
		}
	}
	if len(held) == 0 {
		return ErrEmpty
	}
	for i := len(held) - 1; i >= 0 && err == nil; i-- {
		if s := &held[i]; s.packed != nil {
			_, err = io.Copy(w, s.packed)
		} else {
			packed := Pack(nil, s.piece)
			if i == 0 {
				copy(packed, newest)
			}
			_, err = w.Write(packed)
		}
	}
	return err
}

// ends is the time of a piece's last event.
func (s *saved) ends() time.Time {
	piece, at := s.piece, s.head.Began.Wall
	if s.packed != nil {
		piece, _ = unpack(io.NewSectionReader(s.packed, int64(packedHead), 2*PieceMost), PieceMost)
	}
	if r, err := recording.NewReader(piece); err == nil {
		r.Lean = true
		var step recording.Step
		for more, _ := r.Next(&step); more; more, _ = r.Next(&step) {
			at = step.Now.Wall
		}
	}
	return time.UnixMilli(int64(at))
}
