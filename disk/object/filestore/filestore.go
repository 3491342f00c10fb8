// Package filestore implements object.Store on a local or shared file system, for file:// URLs. The bucket is the root
// of the file system and a key is an absolute path, so a restore can read another cluster's directory. Start reading at
// Store.
package filestore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"odradek/disk/object/progress"
)

// maxCalls limits the number of goroutines, and therefore threads, that a hung file system can block.
const maxCalls = 64

// cancelGrace is how long a canceled request waits for its file system call to return. Unless the file system hangs,
// this ensures that a node changes no files after it has stopped.
const cancelGrace = time.Second

// Store is the file system, as seen by a cluster with one base directory.
type Store struct {
	base    string
	timeout time.Duration
	calls   chan struct{}
	dirMode fs.FileMode // before the umask; files get it without the execute bits

	knownDirs   sync.Map // the store directories in which a request has succeeded
	lastCleanup sync.Map // by store directory, when its temporary files were last removed
}

// New returns the store of a cluster whose keys begin with prefix. It does not access the file system: the first Put
// creates the directory.
func New(prefix string, timeout time.Duration) *Store {
	return &Store{base: pathOf(prefix), timeout: timeout, calls: make(chan struct{}, maxCalls), dirMode: 0o770}
}

// Share leaves it to the umask whether other users can read new objects. By default, only the owner and the group can.
// Call it before the first request.
func (s *Store) Share() { s.dirMode = 0o777 }

func pathOf(key string) string {
	if runtime.GOOS == "windows" && filepath.VolumeName(key) != "" {
		return filepath.Clean(key)
	}
	return filepath.Clean("/" + key)
}

// do runs a call on its own goroutine, because a system call on a hung file system cannot be interrupted.
func (s *Store) do(ctx context.Context, verb, key string, call func(context.Context, *progress.Watch) error) error {
	ctx, watch := progress.Start(ctx, s.timeout)
	defer watch.End()
	done, started := make(chan error, 1), false
	if slices.Contains(strings.Split(filepath.ToSlash(key), "/"), "..") {
		done <- errors.New("a key must not contain \"..\"")
	} else if ctx.Err() == nil {
		select {
		case s.calls <- struct{}{}:
			started = true
			go func() {
				defer func() { <-s.calls }()
				done <- call(ctx, watch)
			}()
		case <-ctx.Done():
		}
	}
	var err error
	select {
	case err = <-done:
	case <-ctx.Done():
		if err = context.Cause(ctx); errors.Is(err, progress.ErrStalled) {
			err = fmt.Errorf("%w: check that the file system responds", err)
		} else if watch.End(); started {
			select {
			case <-done:
			case <-time.After(cancelGrace):
			}
		}
	}
	if errors.Is(err, fs.ErrPermission) {
		err = fmt.Errorf("%w: give this process's user access to the directory", err)
	}
	if err != nil {
		return fmt.Errorf("%s file:///%s: %w", verb, key, err)
	}
	return nil
}

// Put implements object.Store.
func (s *Store) Put(ctx context.Context, key string, body io.ReaderAt, size int64) error {
	return s.do(ctx, "PUT", key, func(_ context.Context, watch *progress.Watch) error {
		return s.write(pathOf(key), watch.Body(body, size), watch, os.Rename)
	})
}

// Create implements object.Creator. The file system must support hard links.
func (s *Store) Create(ctx context.Context, key string, body io.ReaderAt, size int64) error {
	return s.do(ctx, "PUT", key, func(_ context.Context, watch *progress.Watch) error {
		return s.write(pathOf(key), watch.Body(body, size), watch, renameExclusively)
	})
}

// Get implements object.Store.
func (s *Store) Get(ctx context.Context, key string, offset, length int64, dst []byte) ([]byte, error) {
	out := dst
	err := s.do(ctx, "GET", key, func(_ context.Context, watch *progress.Watch) error {
		file, size, err := s.open(pathOf(key))
		if err != nil {
			return err
		}
		defer file.Close()
		if size = max(size-offset, 0); length >= 0 {
			size = min(size, length)
		}
		buffer := progress.Buffers.Get().(*[progress.BufferSize]byte)
		defer progress.Buffers.Put(buffer)
		for size > 0 {
			part := buffer[:min(size, progress.BufferSize)]
			if _, err := file.ReadAt(part, offset); err != nil {
				return err
			}
			if err := watch.Use(func() { out = append(slices.Grow(out, int(size)), part...) }); err != nil {
				return err
			}
			offset, size = offset+int64(len(part)), size-int64(len(part))
		}
		return nil
	})
	if err != nil {
		return dst, err
	}
	return out, nil
}

func (s *Store) open(path string) (*os.File, int64, error) {
	file, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		err = s.notFoundError(path)
	}
	if err != nil {
		return nil, 0, err
	}
	info, err := file.Stat()
	if err != nil {
		return nil, 0, errors.Join(err, file.Close())
	}
	s.knownDirs.Store(s.storeDirectory(path), true)
	return file, info.Size(), nil
}

// Delete implements object.Store. It also removes the directories that become empty.
func (s *Store) Delete(ctx context.Context, key string) error {
	return s.do(ctx, "DELETE", key, func(context.Context, *progress.Watch) error {
		path := pathOf(key)
		if err := os.Remove(path); errors.Is(err, fs.ErrNotExist) {
			if err := s.checkMounted(path); err != nil {
				return err
			}
		} else if err != nil {
			return err
		}
		dir := filepath.Dir(path)
		for top := s.storeDirectory(path); len(dir) > len(top) && os.Remove(dir) == nil; {
			dir = filepath.Dir(dir)
		}
		if err := syncDirectory(dir); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	})
}

// Copy implements object.Store.
func (s *Store) Copy(ctx context.Context, from, to string) error {
	return s.do(ctx, "COPY", from, func(ctx context.Context, watch *progress.Watch) error {
		file, size, err := s.open(pathOf(from))
		if err != nil {
			return err
		}
		defer file.Close()
		return s.write(pathOf(to), cancelable{ctx, io.NewSectionReader(file, 0, size)}, watch, os.Rename)
	})
}

// cancelable is a reader that fails once its context has ended.
type cancelable struct {
	ctx context.Context
	r   io.Reader
}

func (c cancelable) Read(p []byte) (int, error) {
	if err := c.ctx.Err(); err != nil {
		return 0, err
	}
	return c.r.Read(p)
}
