package seeded

import (
	"odradek/disk/vfs"
	"odradek/disk/vfs/memory"
)

// mount is a Disk as a vfs.FS.
type mount struct {
	d  *Disk
	fs *memory.FS
}

func (m *mount) open(kind memory.OpKind, path string, how func(string) (vfs.File, error)) (f vfs.File, err error) {
	err = m.d.call(kind, path, func() error {
		inner, err := how(path)
		if err == nil {
			f = &file{m.d, inner.(*memory.File), path}
			m.d.open[f] = path
		}
		return err
	})
	return f, err
}

func (m *mount) Open(path string) (vfs.File, error) { return m.open(memory.OpOpen, path, m.fs.Open) }
func (m *mount) Lock(path string) (vfs.File, error) { return m.open(memory.OpLock, path, m.fs.Lock) }
func (m *mount) SyncAll() error                     { return m.d.call(memory.OpSyncAll, "", m.fs.SyncAll) }
func (m *mount) SyncsAll() bool                     { return m.d.syncsAll }
func (m *mount) Total() (int64, error)              { return 1 << 40, nil }

func (m *mount) Create(path string) (vfs.File, error) {
	return m.open(memory.OpCreate, path, m.fs.Create)
}

func (m *mount) Mkdir(path string) error {
	return m.d.call(memory.OpMkdir, path, func() error { return m.fs.Mkdir(path) })
}

func (m *mount) Rename(from, to string) error {
	return m.d.call(memory.OpRename, from, func() error { return m.fs.Rename(from, to) })
}

func (m *mount) Remove(path string) error {
	return m.d.call(memory.OpRemove, path, func() error { return m.fs.Remove(path) })
}

func (m *mount) SyncDir(path string) error {
	return m.d.call(memory.OpSyncDir, path, func() error { return m.fs.SyncDir(path) })
}

func (m *mount) List(path string) (names []string, err error) {
	err = m.d.call(memory.OpList, path, func() error { names, err = m.fs.List(path); return err })
	return names, err
}

func (m *mount) Free() (free int64, err error) {
	err = m.d.call("free", "", func() error {
		if free, err = m.fs.Free(); m.d.lowOnSpace {
			free = min(free, 1<<20)
		}
		return err
	})
	return free, err
}

type file struct {
	d    *Disk
	f    *memory.File
	path string // at the time of opening
}

func (f *file) call(kind memory.OpKind, do func() error) error {
	return f.d.call(kind, f.path, func() error {
		if _, open := f.d.open[f]; !open {
			f.d.run.Errorf("%s of %s on %s after Close", kind, f.path, f.d.name)
		}
		return do()
	})
}

func (f *file) WriteAt(bufs [][]byte, off int64) (n int64, err error) {
	err = f.call(memory.OpWrite, func() error { n, err = f.f.WriteAt(bufs, off); return err })
	return n, err
}

func (f *file) ReadAt(p []byte, off int64) (n int, err error) {
	err = f.call(memory.OpRead, func() error { n, err = f.f.ReadAt(p, off); return err })
	return n, err
}

func (f *file) Size() (n int64, err error) {
	err = f.call(memory.OpSize, func() error { n, err = f.f.Size(); return err })
	return n, err
}

func (f *file) Reconcile(from int64) (done vfs.Reconciled, err error) {
	err = f.call("reconcile", func() error { done, err = f.f.Reconcile(from); return err })
	return done, err
}

func (f *file) Truncate(size int64) error {
	return f.call(memory.OpTruncate, func() error { return f.f.Truncate(size) })
}

func (f *file) SyncData() error       { return f.call(memory.OpSyncData, f.f.SyncData) }
func (f *file) Hasten(_, _ int64)     { _ = f.call("hasten", func() error { return nil }) }
func (f *file) Hold() (uintptr, bool) { return 0, false }
func (f *file) Drop()                 {}

func (f *file) Close() error {
	return f.call("close", func() error {
		delete(f.d.open, f)
		return f.f.Close()
	})
}

func (f *file) Map(length int64) (m vfs.Mapping, err error) {
	err = f.call(memory.OpMap, func() error {
		inner, err := f.f.Map(length)
		if err == nil {
			m = &mapping{inner, f.d}
			f.d.open[m] = "mapping of " + f.path
		}
		return err
	})
	return m, err
}

type mapping struct {
	vfs.Mapping
	d *Disk
}

func (m *mapping) Unmap() error {
	m.d.mu.Lock()
	defer m.d.mu.Unlock()
	delete(m.d.open, m)
	return m.Mapping.Unmap()
}
