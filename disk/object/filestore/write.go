package filestore

import (
	"crypto/rand"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"time"

	"odradek/disk/object"
	"odradek/disk/object/progress"
)

const (
	// temporaryPrefix begins the name of a file that is being written. Such files are in the store directory.
	temporaryPrefix = ".upload-"
	// abandonedAfter is how long a temporary file must be unchanged before any broker removes it.
	abandonedAfter = time.Hour
	// syncEvery bounds the unsynced bytes of a file, so that its last fsync does not exceed the request timeout.
	syncEvery = 16 << 20
)

// renameExclusively is like os.Rename, but never replaces a file.
func renameExclusively(temporary, path string) error {
	err := os.Link(temporary, path)
	if errors.Is(err, fs.ErrExist) {
		return object.ErrExists
	}
	if err == nil {
		_ = os.Remove(temporary) // removeAbandoned tries again
	}
	return err
}

// write stores the file at path atomically and durably. rename moves the complete file into place.
func (s *Store) write(path string, body io.Reader, watch *progress.Watch, rename func(from, to string) error) error {
	if err := s.checkWritable(path); err != nil {
		return err
	}
	top := s.storeDirectory(path)
	if err := makeDirectory(top, s.dirMode); err != nil {
		return err
	}
	s.knownDirs.Store(top, true)
	s.removeAbandoned(top)
	temporary := filepath.Join(top, temporaryPrefix+rand.Text())
	file, err := os.OpenFile(temporary, os.O_WRONLY|os.O_CREATE|os.O_EXCL, s.dirMode&^0o111)
	if err != nil {
		return err
	}
	if err = errors.Join(copyAndSync(file, body, watch), file.Close()); err == nil {
		err = s.renameAndSync(temporary, path, top, rename)
	}
	if err != nil {
		_ = os.Remove(temporary) // removeAbandoned tries again
	}
	return err
}

func copyAndSync(file *os.File, body io.Reader, watch *progress.Watch) error {
	buffer := progress.Buffers.Get().(*[progress.BufferSize]byte)
	defer progress.Buffers.Put(buffer)
	for {
		n, err := io.CopyBuffer(struct{ io.Writer }{file}, io.LimitReader(body, syncEvery), buffer[:])
		if err == nil {
			err = file.Sync()
		}
		if err != nil || n < syncEvery {
			return err
		}
		watch.Touch()
	}
}

// renameAndSync renames a complete file, and syncs the directories from the file's up to top.
func (s *Store) renameAndSync(temporary, path, top string, rename func(from, to string) error) (err error) {
	for range 100 { // a concurrent Delete may remove the directory while it is empty
		if err = os.MkdirAll(filepath.Dir(path), s.dirMode); err == nil {
			err = rename(temporary, path)
		}
		if !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrExist) {
			break
		}
		if _, gone := os.Stat(temporary); gone != nil {
			break
		}
	}
	for dir := path; err == nil && len(dir) > len(top); {
		dir = filepath.Dir(dir)
		err = syncDirectory(dir)
	}
	return err
}

// makeDirectory creates a directory and its parents durably. The mode does not apply to the parents, because Iceberg
// tables can share them.
func makeDirectory(dir string, mode fs.FileMode) error {
	parent := filepath.Dir(dir)
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) || parent == dir {
		return err
	}
	if err := makeDirectory(parent, 0o777); err != nil {
		return err
	}
	if err := os.Mkdir(dir, mode); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return syncDirectory(parent)
}

func syncDirectory(dir string) error {
	if runtime.GOOS == "windows" {
		return nil // Windows cannot sync a directory
	}
	file, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer file.Close()
	if err := file.Sync(); !errors.Is(err, syscall.EINVAL) && !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	return nil // some network file systems change directories synchronously, and reject the call
}

// removeAbandoned removes the temporary files that crashed brokers have left, at most once per abandonedAfter. Only
// writers do this, so a restore never changes its source.
func (s *Store) removeAbandoned(dir string) {
	if last, ok := s.lastCleanup.Load(dir); ok && time.Since(last.(time.Time)) < abandonedAfter {
		return
	}
	s.lastCleanup.Store(dir, time.Now())
	entries, _ := os.ReadDir(dir) // the write that follows reports an unusable directory
	for _, entry := range entries {
		if !strings.HasPrefix(entry.Name(), temporaryPrefix) {
			continue
		}
		if info, err := entry.Info(); err == nil && time.Since(info.ModTime()) > abandonedAfter {
			_ = os.Remove(filepath.Join(dir, entry.Name())) // another broker may have removed it first
		}
	}
}
