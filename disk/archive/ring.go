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

// File describes the file of one chunk in a ring.
type File struct {
	Number int64
	Open   bool
	Size   int64
}

// Name returns the file's name in the ring directory.
func (f File) Name() string {
	if f.Open {
		return fmt.Sprintf("%010d.open", f.Number)
	}
	return fmt.Sprintf("%010d.odr", f.Number)
}

// List returns the chunk files of a ring, oldest first, and ignores other files. If a chunk exists in both forms, List
// returns both, the compressed one first.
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

// ReadOpen returns the current contents of a .open file. They are empty if the file has only been preallocated.
func ReadOpen(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	section := PieceIn(f)
	piece := make([]byte, section.Size())
	n, err := section.ReadAt(piece, 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	return piece[:n], nil
}

// PieceIn returns the section of a .open file that its chunk currently occupies.
func PieceIn(f io.ReaderAt) *io.SectionReader {
	// The node updates the length after it writes the data. A concurrent read can see a torn length, so read until two
	// values agree.
	var head, reread [OpenHead]byte
	for try := 0; try == 0 || head != reread && try < 1000; try++ {
		if _, err := f.ReadAt(head[:], 0); err != nil {
			return io.NewSectionReader(f, OpenHead, 0)
		}
		_, _ = f.ReadAt(reread[:], 0)
	}
	return io.NewSectionReader(f, OpenHead, int64(min(binary.LittleEndian.Uint64(head[:]), PieceMost)))
}

// pinnedChunk is a chunk that is held open or in memory, so that it stays readable if the node deletes its file.
type pinnedChunk struct {
	head   recording.Head
	packed *os.File
	piece  []byte // set if the chunk was in a .open file
}

func pinChunk(dir string, f File) (s pinnedChunk, err error) {
	if f.Open {
		if s.piece, err = ReadOpen(filepath.Join(dir, f.Name())); !errors.Is(err, fs.ErrNotExist) {
			if err == nil {
				s.head, err = recording.ReadHead(s.piece)
			}
			return s, err
		}
		f.Open = false // The node has compressed the chunk in the meantime.
	}
	if s.packed, err = os.Open(filepath.Join(dir, f.Name())); err != nil {
		return s, err
	}
	if s.head, err = readHead(io.NewSectionReader(s.packed, int64(chunkHeaderSize), f.Size+PieceMost)); err != nil {
		s.packed.Close()
	}
	return s, err
}

// ErrEmpty means that a directory contains no chunks.
var ErrEmpty = errors.New("the directory contains no recording: a node records to a directory next to its first log " +
	"directory, with the suffix .recording")

// Save writes the most recent part of a ring to w, preceded by the chunks that a replay needs to reach that part. last
// is measured back from the ring's newest event, and 0 selects everything. A node may write to the ring concurrently.
func Save(w io.Writer, dir string, last time.Duration) error { return save(w, dir, last, magic) }

// SaveOwn is like Save, for use by the node that is writing the ring.
func SaveOwn(w io.Writer, dir string, last time.Duration) error { return save(w, dir, last, magicLive) }

func save(w io.Writer, dir string, last time.Duration, newest string) error {
	files, err := List(dir)
	if err != nil {
		return err
	}
	var pinned []pinnedChunk // newest first
	defer func() {
		for _, s := range pinned {
			s.packed.Close()
		}
	}()
	var since time.Time
	for i := len(files) - 1; i >= 0; i-- {
		if i > 0 && files[i-1].Number == files[i].Number {
			continue
		}
		s, err := pinChunk(dir, files[i])
		if errors.Is(err, fs.ErrPermission) {
			return fmt.Errorf("%w: only the user that runs the node can read its recording", err)
		}
		if err != nil { // The chunk has not been started, was just deleted, or was lost in a power failure.
			continue
		}
		if pinned = append(pinned, s); len(pinned) == 1 && last > 0 {
			since = s.endTime().Add(-last)
		}
		if s.head.Stands && time.UnixMilli(int64(s.head.Began.Wall)).Before(since) {
			break
		}
	}
	if len(pinned) == 0 {
		return ErrEmpty
	}
	for i := len(pinned) - 1; i >= 0 && err == nil; i-- {
		if s := &pinned[i]; s.packed != nil {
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

// endTime returns the time of the chunk's last event.
func (s *pinnedChunk) endTime() time.Time {
	piece, at := s.piece, s.head.Began.Wall
	if s.packed != nil {
		piece, _ = decompress(io.NewSectionReader(s.packed, int64(chunkHeaderSize), 2*PieceMost), PieceMost)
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
