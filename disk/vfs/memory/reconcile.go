package memory

import (
	"slices"

	"odradek/disk/vfs"
)

// Reconcile marks the file's length, and its bytes starting at from, as unsynced again if a sync of the file has failed
// since the last power loss. It does not count as a disk operation.
func (f *File) Reconcile(from int64) (vfs.Reconciled, error) {
	n := f.node
	if !n.failed || f.closed || f.fs.mount != f.fs.disk.mount {
		return vfs.Reconciled{}, nil
	}
	size := int64(len(n.data))
	f.fs.disk.add(&change{kind: changeLength, node: n, length: size, cut: size < int64(len(n.disk))})
	if from < size {
		f.write(slices.Clone(n.data[from:]), from)
	}
	return vfs.Reconciled{Written: true, Lost: true}, nil
}
