// Package tail keeps the newest bytes of segment files in memory, so that a small append needs no system call (design
// record 89). Start reading at File.Append.
//
// A File behaves like the file that it wraps, as if the tail had been written. Every method that syncs or changes the
// file therefore writes the tail first.
package tail

import (
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"odradek/disk/vfs"
)

// File is a file whose last bytes may be only in memory. Append, WriteAt and Truncate must not run concurrently with
// each other. All other methods may run at any time.
type File struct {
	current  atomic.Pointer[vfs.File] // see under
	replaced []vfs.File               // by Replace. Readers may use them until Close. Guarded by writing

	// The locks, in the order in which they are taken. Append needs only mu, which is never held during a system call.
	bypassing sync.RWMutex // held for reading by WriteAt, and for writing by Replace
	writing   sync.Mutex   // held while the tail is written, or loses pages
	reading   sync.RWMutex // held for reading while pages are read, and for writing while they are released
	mu        sync.Mutex

	tail span
	// failure is the error of a write of the tail. All later syncs fail too. The tail stays readable until Close,
	// but no longer counts as used, so that a failed disk does not take the budget of the others.
	failure error
}

// span is the range of a file from start to end. It is empty if it has no pages. Its pages are aligned to positions in
// the file.
type span struct {
	account    *Account
	pages      []page
	start, end int64
}

// Wrap returns a File for a file, or the file itself if it is one.
func Wrap(file vfs.File) *File {
	if f, ok := file.(*File); ok {
		return f
	}
	f := new(File)
	f.current.Store(&file)
	return f
}

// under returns the wrapped file.
func (f *File) under() vfs.File { return *f.current.Load() }

// Replace continues in the copy that duplicate makes of the wrapped file. All writes wait meanwhile.
func (f *File) Replace(duplicate func(old vfs.File) (vfs.File, error)) error {
	f.bypassing.Lock()
	defer f.bypassing.Unlock()
	f.writing.Lock()
	defer f.writing.Unlock()
	file, err := duplicate(f.under())
	if err == nil {
		f.replaced = append(f.replaced, *f.current.Swap(&file))
	}
	return err
}

// Append copies bufs to the tail, at the position that follows the previous Append or the data of the file. It returns
// false if a write of the tail has failed.
func (f *File) Append(account *Account, bufs [][]byte, at int64) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	t := &f.tail
	if f.failure != nil {
		return false
	} else if len(t.pages) == 0 {
		t.account, t.start, t.end = account, at, at
	} else if at != t.end {
		panic(fmt.Sprintf("invariant: an append at byte %d does not follow the tail, which ends at byte %d", at, t.end))
	}
	for _, b := range bufs {
		t.end += int64(len(b))
	}
	if missing := t.index(t.end-1) + 1 - len(t.pages); missing > 0 && t.end > at {
		t.account.count(missing)
		t.pages = t.account.Pool.take(t.pages, missing)
	}
	for _, b := range bufs {
		for len(b) > 0 {
			n := copy(t.piece(at, t.end), b)
			b, at = b[n:], at+int64(n)
		}
	}
	return true
}

func (t *span) pageSize() int64 { return int64(t.account.Pool.config.PageSize) }

// index returns the index of the page for a position.
func (t *span) index(at int64) int { return int(at/t.pageSize() - t.start/t.pageSize()) }

// piece returns the bytes from a position on that are in the same page and before end.
func (t *span) piece(at, end int64) []byte {
	p, skipped := t.pages[t.index(at)], at%t.pageSize()
	from := int64(p.at) + skipped
	return p.block.Bytes[from : from+min(t.pageSize()-skipped, end-at)]
}

// pieces returns a range as a vector, in which pages that are adjacent in memory are merged.
func (t *span) pieces(at, end int64) [][]byte {
	var bufs [][]byte
	for at < end {
		i, b := t.index(at), t.piece(at, end)
		if n := len(bufs); n > 0 && t.pages[i] == (page{t.pages[i-1].block, t.pages[i-1].at + int32(t.pageSize())}) {
			bufs[n-1] = bufs[n-1][:len(bufs[n-1])+len(b)]
		} else {
			bufs = append(slices.Grow(bufs, t.index(end-1)-i+1), b)
		}
		at += int64(len(b))
	}
	return bufs
}

func (t *span) copyTo(p []byte, at int64) (n int) {
	for end := min(t.end, at+int64(len(p))); at+int64(n) < end; {
		n += copy(p[n:], t.piece(at+int64(n), end))
	}
	return n
}

// snapshot returns the current tail. Its pages are valid while the caller holds writing or reading.
func (f *File) snapshot() (span, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.tail, f.failure
}

// written returns the position up to which the underlying file has all data.
func (t *span) written() int64 {
	if len(t.pages) == 0 {
		return math.MaxInt64
	}
	return t.start
}

// ReadAt reads from the file and from the tail.
func (f *File) ReadAt(p []byte, at int64) (int, error) {
	f.reading.RLock()
	t, _ := f.snapshot()
	inFile := int(min(max(t.written()-at, 0), int64(len(p))))
	n := inFile
	if inFile < len(p) {
		n += t.copyTo(p[inFile:], at+int64(inFile))
	}
	f.reading.RUnlock()
	if inFile > 0 || len(p) == 0 {
		if read, err := f.under().ReadAt(p[:inFile], at); read < inFile || inFile == len(p) {
			return read, err
		}
	}
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

// ReadTail fills p from memory. It returns false if the tail does not have the whole range.
func (f *File) ReadTail(p []byte, at int64) bool {
	f.reading.RLock()
	defer f.reading.RUnlock()
	t, _ := f.snapshot()
	return len(t.pages) > 0 && at >= t.start && t.copyTo(p, at) == len(p)
}

// Stored implements vfs.Buffered.
func (f *File) Stored(at, length int64) (vfs.File, int64) {
	t, _ := f.snapshot()
	return f.under(), min(max(t.written()-at, 0), length)
}

// Lend implements vfs.Buffered.
func (f *File) Lend(at, length int64, use func(bufs [][]byte)) bool {
	f.reading.RLock()
	defer f.reading.RUnlock()
	t, _ := f.snapshot()
	if len(t.pages) == 0 || at < t.start || at >= t.end {
		return false
	}
	use(t.pieces(at, min(at+length, t.end)))
	return true
}

// Drain implements vfs.Buffered.
func (f *File) Drain() (vfs.File, error) {
	if t, err := f.snapshot(); len(t.pages) == 0 {
		return f.under(), err
	}
	err := f.WriteOut(Write{UpTo: math.MaxInt64})
	return f.under(), err
}

// Write describes a write of a tail to its file.
type Write struct {
	UpTo int64 // the bytes from this position on stay in memory
	Room int64 // the position up to which the file's blocks are first preallocated, or 0
	// Step is the size of the ranges whose writeback starts once they are complete, or 0. Their boundaries are Shift
	// bytes before the multiples of Step.
	Step, Shift int64
}

// Boundary returns the last boundary of the ranges that is not after a position.
func (w *Write) Boundary(at int64) int64 { return max((at+w.Shift)/w.Step*w.Step-w.Shift, 0) }

// WriteOut writes the beginning of the tail to the file, and releases its memory.
func (f *File) WriteOut(w Write) error {
	f.writing.Lock()
	defer f.writing.Unlock()
	return f.writeOut(w)
}

func (f *File) writeOut(w Write) error {
	t, err := f.snapshot()
	end := min(w.UpTo, t.end)
	if len(t.pages) == 0 || end <= t.start || err != nil {
		return err
	}
	if w.Room > t.start {
		_ = f.Allocate(t.start, w.Room-t.start) // only the speed depends on it
	}
	n, err := f.under().WriteAt(t.pieces(t.start, end), t.start)
	if err == nil && n != end-t.start {
		err = fmt.Errorf("short write at byte %d, %d of %d bytes written: %w", t.start, n, end-t.start, vfs.ErrIO)
	}
	if err != nil {
		f.fail(err)
		return err
	}
	f.releaseBelow(end)
	if w.Step > 0 && w.Boundary(end) > t.start {
		f.Hasten(w.Boundary(t.start), w.Boundary(end)-w.Boundary(t.start))
	}
	return nil
}

// releaseBelow removes the bytes before a position from the tail. The caller holds writing.
func (f *File) releaseBelow(at int64) {
	f.reading.Lock()
	defer f.reading.Unlock()
	f.mu.Lock()
	defer f.mu.Unlock()
	t := &f.tail
	n := len(t.pages)
	if at < t.end {
		n = t.index(at)
	}
	if t.account.Pool.release(t.pages[:n]); f.failure == nil {
		t.account.count(-n)
	}
	if t.pages, t.start = slices.Delete(t.pages, 0, n), at; len(t.pages) == 0 {
		t.pages = nil // a closed segment must not keep the array
	}
}

// discard drops the tail without writing it. The caller holds writing.
func (f *File) discard() {
	if t, _ := f.snapshot(); len(t.pages) > 0 {
		f.releaseBelow(t.end)
	}
}

func (f *File) fail(err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.failure = err
	f.tail.account.count(-len(f.tail.pages))
}

// WriteAt writes the tail, and then bufs.
func (f *File) WriteAt(bufs [][]byte, at int64) (int64, error) {
	f.bypassing.RLock()
	defer f.bypassing.RUnlock()
	if _, err := f.Drain(); err != nil {
		return 0, err
	}
	return f.under().WriteAt(bufs, at)
}

// SyncData writes the tail and syncs the file.
func (f *File) SyncData() error {
	if _, err := f.Drain(); err != nil {
		return err
	}
	return f.under().SyncData()
}

// Truncate writes the part of the tail that remains, drops the rest, and sets the file's length.
func (f *File) Truncate(size int64) error {
	f.writing.Lock()
	defer f.writing.Unlock()
	if err := f.writeOut(Write{UpTo: size}); err != nil {
		return err
	}
	f.discard()
	return f.under().Truncate(size)
}

// Size returns the length of the file including its tail.
func (f *File) Size() (int64, error) {
	t, _ := f.snapshot()
	size, err := f.under().Size()
	if len(t.pages) > 0 {
		size = max(size, t.end)
	}
	return size, err
}

// Close drops the tail. Sync the file first, unless its data is in the journal or no longer needed.
func (f *File) Close() error {
	f.writing.Lock()
	defer f.writing.Unlock()
	f.discard()
	err := f.under().Close()
	for _, old := range f.replaced {
		err = errors.Join(err, old.Close())
	}
	return err
}
