package osfs

import (
	"errors"
	"fmt"
	"io/fs"
	"syscall"

	"odradek/disk/vfs"
)

// unusable is any failure that callers treat alike, as vfs.ErrIO. People read the system's own word
// for it: a missing right is no broken disk.
type unusable struct{ error }

func (u unusable) Error() string {
	if errors.Is(u.error, fs.ErrPermission) {
		return u.error.Error() + ": the directory and its contents must be owned by the user that runs the node"
	}
	return u.error.Error()
}

func (u unusable) Is(target error) bool { return target == vfs.ErrIO }
func (u unusable) Unwrap() error        { return u.error }

// failed names the call and the file of err, and wraps the vfs error that it amounts to; nil stays
// nil.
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
		return fmt.Errorf("%s %s: %w", verb, path, unusable{err})
	}
	return fmt.Errorf("%s %s: %w (%w)", verb, path, kind, err)
}
