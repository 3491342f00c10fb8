package osfs

import (
	"errors"
	"fmt"
	"io/fs"
	"syscall"

	"odradek/disk/vfs"
)

// ioError wraps any failure that callers treat as vfs.ErrIO. Its message keeps the operating system's wording, so that
// an operator can distinguish a permission problem from a broken disk.
type ioError struct{ error }

func (u ioError) Error() string {
	if errors.Is(u.error, fs.ErrPermission) {
		return u.error.Error() + ": the directory and its contents must be owned by the user that runs the node"
	}
	return u.error.Error()
}

func (u ioError) Is(target error) bool { return target == vfs.ErrIO }
func (u ioError) Unwrap() error        { return u.error }

// failed adds the operation and path to err, and wraps the corresponding vfs error. It returns nil if err is nil.
func failed(verb, path string, err error) error {
	if err == nil {
		return nil
	}
	var pathErr *fs.PathError
	if errors.As(err, &pathErr) {
		err = pathErr.Err
	}
	var kind error
	switch {
	case errors.Is(err, fs.ErrNotExist):
		kind = vfs.ErrNotExist
	case errors.Is(err, syscall.ENOTDIR):
		kind = vfs.ErrNotDir
	case errors.Is(err, fs.ErrExist):
		kind = vfs.ErrExist
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT), errors.Is(err, syscall.EFBIG):
		kind = vfs.ErrNoSpace
	case errors.Is(err, syscall.EMFILE), errors.Is(err, syscall.ENFILE), errors.Is(err, syscall.ENOMEM) && verb == "map":
		kind = vfs.ErrTooMany
	default:
		return fmt.Errorf("%s %s: %w", verb, path, ioError{err})
	}
	return fmt.Errorf("%s %s: %w (%w)", verb, path, kind, err)
}
