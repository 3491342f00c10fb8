package segment

import (
	"odradek/core/stream"
	"odradek/disk/vfs"
)

// dirFiles gives access to the files of a log directory by their paths. Its fields do not change after recovery, and
// the list has its own lock, so any number of goroutines can use it.
type dirFiles struct {
	fs      vfs.FS
	id      stream.DirID
	options Options
	list    *streamList
	report  func(Warning)
}
