package vfs

import "errors"

// Buffered is a File whose last bytes may be only in the memory of this process.
type Buffered interface {
	// Drain writes those bytes to the underlying file, and returns that file.
	Drain() (File, error)
	// Stored returns the underlying file, and how many bytes at the beginning of a range it has.
	Stored(at, length int64) (File, int64)
	// Lend calls use with the bytes at the beginning of a range, if they are in memory, and reports whether it did.
	// use must not block or keep the bytes.
	Lend(at, length int64, use func(bufs [][]byte)) bool
}

// Stored returns the file from which the kernel can send a range, and how many bytes at its beginning that file has.
func Stored(file File, at, length int64) (File, int64) {
	if b, ok := file.(Buffered); ok {
		return b.Stored(at, length)
	}
	return file, length
}

// Drain ensures that no data of a file is only in the memory of this process, and returns the underlying file.
func Drain(file File) (File, error) {
	if b, ok := file.(Buffered); ok {
		return b.Drain()
	}
	return file, nil
}

// SyncFiles makes several files of fs durable. It returns what SyncData of each would have, in their order.
func SyncFiles(fs FS, files []File) []error {
	errs := make([]error, len(files))
	s, ok := fs.(FilesSyncer)
	if !ok {
		for i, f := range files {
			errs[i] = f.SyncData()
		}
		return errs
	}
	under := make([]File, len(files))
	for i, f := range files {
		under[i], errs[i] = Drain(f)
	}
	for i, err := range s.SyncFiles(under) {
		if errs[i] == nil {
			errs[i] = err
		}
	}
	return errs
}

// DurableWriter is a File that can write and sync a range in one operation, without blocking a thread.
type DurableWriter interface {
	// WriteDurable writes a buffer as described at Uncacher. It returns errors.ErrUnsupported if the caller must use
	// WriteAt and SyncData instead.
	WriteDurable(b []byte, at int64) error
}

// WriteDurable writes a buffer and makes it durable. An error that wraps ErrNoSpace or ErrNotExist is returned as
// notWritten, and leaves the file usable. Any other error is a failed sync.
func WriteDurable(file File, b []byte, at int64) (notWritten, err error) {
	if w, ok := file.(DurableWriter); ok {
		// A lack of space is left to WriteAt, which can wait for space. It rewrites every byte.
		if err = w.WriteDurable(b, at); !errors.Is(err, errors.ErrUnsupported) && !isUnwritable(err) {
			return nil, err
		}
	}
	n, err := file.WriteAt([][]byte{b}, at)
	switch {
	case isUnwritable(err):
		return err, nil
	case err != nil:
		return nil, err
	case n != int64(len(b)):
		return nil, errors.Join(errors.New("short write"), ErrIO)
	}
	return nil, file.SyncData()
}

func isUnwritable(err error) bool { return errors.Is(err, ErrNoSpace) || errors.Is(err, ErrNotExist) }
