//go:build unix && (!linux || portable)

package osfs

import "syscall"

// Links returns the number of hard links to the file.
func (f *File) Links() (int, error) {
	info, err := f.file.Stat()
	if err != nil {
		return 0, failed("stat", f.path, err)
	}
	return int(info.Sys().(*syscall.Stat_t).Nlink), nil
}
