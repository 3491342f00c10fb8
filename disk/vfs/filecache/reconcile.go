package filecache

import "odradek/disk/vfs"

// Reconcile forwards to the underlying file, which is dirty afterwards if it was written to.
func (f *File) Reconcile(from int64) (vfs.Reconciled, error) {
	under, err := f.use(false)
	if err != nil {
		return vfs.Reconciled{}, err
	}
	defer f.done()
	done, err := vfs.Reconcile(under, from)
	if done.Written {
		f.mu.Lock()
		f.changes++
		f.settle()
		f.mu.Unlock()
	}
	return done, err
}

// ClearErrors forwards to the underlying file system.
func (fs *FS) ClearErrors() {
	if under, ok := fs.FS.(vfs.ErrorClearer); ok {
		under.ClearErrors()
	}
}
