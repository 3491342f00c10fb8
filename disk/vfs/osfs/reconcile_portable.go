//go:build !linux || portable

package osfs

import (
	"runtime"

	"odradek/disk/vfs"
)

// Reconcile writes the bytes again on Linux. The other supported systems do not keep a page as
// clean after its write-back failed.
func (f *File) Reconcile(from int64) (vfs.Reconciled, error) {
	if runtime.GOOS != "linux" {
		return vfs.Reconciled{}, nil
	}
	return vfs.Rewrite(f, from)
}
