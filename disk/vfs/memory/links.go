package memory

import "odradek/disk/vfs"

var _ vfs.Tracked = (*File)(nil)

// HardLink gives a file a second name. It is not called Link, so that a caller can choose whether
// its file system is a vfs.Linker.
func (f *FS) HardLink(from, to string) error {
	if err := f.disk.begin(f.mount, Op{Kind: OpCreate, Path: to}); err != nil {
		return err
	}
	n, err := f.disk.root.find(from)
	if err == nil {
		_, err = f.link(to, n)
	}
	return err
}

// Unlink removes a file or a directory tree as another process would: open files keep working, and
// report that they are displaced. The removal is not synced.
func (d *Disk) Unlink(path string) error {
	n, err := d.root.find(path)
	if err != nil {
		return err
	}
	names, _ := d.Names(path)
	for _, name := range names {
		if err := d.Unlink(path + "/" + name); err != nil {
			return err
		}
	}
	n.unlinked++
	return d.Mount().Remove(path)
}

// Displaced reports whether Unlink has removed the file since it was opened.
func (f *File) Displaced(int64) bool { return f.node.unlinked != f.unlinked }
