package filecache

import (
	"errors"

	"odradek/disk/vfs"
)

// WriteDurable forwards to the underlying file. A successful write leaves nothing to sync, so the file stays as clean
// as it was.
func (f *File) WriteDurable(b []byte, at int64) error {
	under, err := f.use(false)
	if err != nil {
		return err
	}
	defer f.done()
	if w, ok := under.(vfs.DurableWriter); ok {
		return w.WriteDurable(b, at)
	}
	return errors.ErrUnsupported
}
