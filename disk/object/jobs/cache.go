package jobs

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"

	"odradek/core/stream"
	"odradek/disk/vfs"
)

// fileCache holds the open files of the read cache. The core decides when each is evicted.
type fileCache struct {
	fs vfs.FS

	preparing sync.Mutex
	prepared  bool // the directory exists, and the files of earlier processes are gone

	mu    sync.Mutex
	files map[uint32]*cacheFile
}

func cachePath(number uint32) string {
	return CacheDir + "/" + strconv.FormatUint(uint64(number&^stream.CachedFile), 10) + ".chunk"
}

func (c *fileCache) prepare() error {
	c.preparing.Lock()
	defer c.preparing.Unlock()
	if c.prepared {
		return nil
	}
	if err := c.fs.Mkdir(CacheDir); err != nil && !errors.Is(err, vfs.ErrExist) {
		return err
	}
	names, err := c.fs.List(CacheDir)
	for i := 0; err == nil && i < len(names); i++ {
		if err = c.fs.Remove(CacheDir + "/" + names[i]); errors.Is(err, vfs.ErrExist) { // a directory with files
			err = nil
		}
	}
	c.prepared = err == nil
	return err
}

// add writes a file without syncing it. After a failure, no file is left.
func (c *fileCache) add(f *cacheFile, data ...[]byte) (err error) {
	if err := c.prepare(); err != nil {
		return err
	}
	path := cachePath(f.number)
	if f.file, err = c.fs.Create(path); errors.Is(err, vfs.ErrNotExist) { // the directory has been removed
		if err = c.fs.Mkdir(CacheDir); err == nil {
			f.file, err = c.fs.Create(path)
		}
	}
	if err != nil {
		return err
	}
	data = slices.DeleteFunc(data, func(p []byte) bool { return len(p) == 0 })
	if f.size, err = f.file.WriteAt(data, 0); err != nil {
		return errors.Join(err, f.file.Close(), c.fs.Remove(path))
	}
	// The file system keeps the descriptor of a file with unsynced writes open. Reopening the file allows it to close
	// the descriptor when descriptors run low.
	if err = f.file.Close(); err == nil {
		f.file, err = c.fs.Open(path)
	}
	if err != nil {
		return errors.Join(err, c.fs.Remove(path))
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	f.refCount, c.files[f.number] = 1, f
	return nil
}

// remove deletes a cache file. It does nothing if the file does not exist.
func (c *fileCache) remove(number uint32) error {
	c.mu.Lock()
	f := c.files[number]
	delete(c.files, number)
	c.mu.Unlock()
	if f == nil {
		return nil
	}
	c.release(f)
	if err := c.fs.Remove(cachePath(number)); !errors.Is(err, vfs.ErrNotExist) {
		return err
	}
	return nil
}

// acquire returns a file that stays open until it is released, or nil.
func (c *fileCache) acquire(number uint32, id stream.ID) *cacheFile {
	c.mu.Lock()
	defer c.mu.Unlock()
	f := c.files[number]
	if f == nil || f.stream != id {
		return nil
	}
	f.refCount++
	return f
}

func (c *fileCache) release(f *cacheFile) {
	c.mu.Lock()
	f.refCount--
	unused := f.refCount == 0
	c.mu.Unlock()
	if unused {
		_ = f.file.Close() // nothing depends on its content any more
	}
}

// Pin returns the open cache file that an Extent names. The file stays readable until release is called.
func (r *Runner) Pin(x stream.Extent) (file vfs.File, release func(), err error) {
	f := r.files.acquire(x.File, x.Stream)
	if f == nil {
		return nil, nil, fmt.Errorf("%s has been evicted: %w", cachePath(x.File), vfs.ErrNotExist)
	}
	return f.file, func() { r.files.release(f) }, nil
}

// Close closes the cache files. No job may be running.
func (r *Runner) Close() {
	c := &r.files
	var numbers []uint32
	c.mu.Lock()
	files := c.files
	c.files = map[uint32]*cacheFile{}
	c.mu.Unlock()
	for number := range files { // any order: sorted below
		numbers = append(numbers, number)
	}
	slices.Sort(numbers)
	for _, number := range numbers {
		c.release(files[number])
	}
}
