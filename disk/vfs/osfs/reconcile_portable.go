//go:build !linux || portable

package osfs

import (
	"runtime"

	"odradek/disk/vfs"
)

// Reconcile rewrites the data on Linux. It does nothing on the other supported systems, because they do not mark a page
// as clean after its writeback has failed.
func (f *File) Reconcile(from int64) (vfs.Reconciled, error) {
	if runtime.GOOS != "linux" {
		return vfs.Reconciled{}, nil
	}
	return vfs.Rewrite(f, from)
}
