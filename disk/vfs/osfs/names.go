package osfs

import (
	"fmt"
	"os"

	"odradek/disk/vfs"
)

// Link creates a hard link.
func (f *FS) Link(from, to string) error {
	return failed("link", f.full(to), os.Link(f.full(from), f.full(to)))
}

// Resolve returns the size of the file at a path, which has to be the open file if one is given.
func (f *FS) Resolve(path string, open vfs.File) (int64, error) {
	full := f.full(path)
	info, err := os.Stat(full)
	if err != nil {
		return 0, failed("stat", full, err)
	}
	if file, ok := open.(*File); ok {
		if same, err := file.is(info); err != nil {
			return 0, failed("stat", full, err)
		} else if !same {
			return 0, fmt.Errorf("%s now refers to a different file: %w", full, vfs.ErrNotExist)
		}
	}
	return info.Size(), nil
}
