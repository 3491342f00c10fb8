package store

import (
	"sync/atomic"

	"odradek/disk/vfs"
)

// diskCall is one call of a probeFS.
type diskCall struct {
	kind, path string
	bytes      int
}

// probeFS passes each call to a hook first. Its syncs do nothing else, so the tests do not depend on the disk's speed.
type probeFS struct {
	vfs.FS
	hook atomic.Pointer[func(diskCall)]
}

func (p *probeFS) observe(hook func(diskCall)) { p.hook.Store(&hook) }

func (p *probeFS) call(kind, path string, bytes int) {
	if hook := p.hook.Load(); hook != nil {
		(*hook)(diskCall{kind, path, bytes})
	}
}

func (p *probeFS) wrap(path string, open func(string) (vfs.File, error)) (vfs.File, error) {
	p.call("open", path, 0)
	file, err := open(path)
	if err != nil {
		return nil, err
	}
	return &probeFile{file, p, path}, nil
}

func (p *probeFS) Open(path string) (vfs.File, error)   { return p.wrap(path, p.FS.Open) }
func (p *probeFS) Create(path string) (vfs.File, error) { return p.wrap(path, p.FS.Create) }
func (p *probeFS) SyncsAll() bool                       { return true }
func (p *probeFS) SyncAll() error                       { return p.SyncDir("*") }

func (p *probeFS) SyncDir(path string) error {
	p.call("sync", path, 0)
	return nil
}

func (p *probeFS) Rename(from, to string) error {
	p.call("rename", from, 0)
	return p.FS.Rename(from, to)
}

func (p *probeFS) Remove(path string) error {
	p.call("remove", path, 0)
	return p.FS.Remove(path)
}

type probeFile struct {
	vfs.File
	fs   *probeFS
	path string
}

func (f *probeFile) SyncData() error { return f.fs.SyncDir(f.path) }

func (f *probeFile) ReadAt(b []byte, at int64) (int, error) {
	f.fs.call("read", f.path, len(b))
	return f.File.ReadAt(b, at)
}

func (f *probeFile) Truncate(size int64) error {
	f.fs.call("truncate", f.path, 0)
	return f.File.Truncate(size)
}
