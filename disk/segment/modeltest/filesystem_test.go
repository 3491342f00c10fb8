package modeltest

import (
	"fmt"
	"os"
	"strings"

	"odradek/core/stream"
	"odradek/disk/vfs"
	"odradek/disk/vfs/memory"
)

// root returns the prefix of the paths in a log directory.
func (w *world) root(dir stream.DirID) string { return fmt.Sprintf("d%d/", dir) }

func (w *world) format() {
	fs := w.disk.Mount()
	for dir := range stream.DirID(w.dirs) {
		w.must(fs.Mkdir(strings.TrimSuffix(w.root(dir), "/")))
	}
	w.must(fs.SyncAll())
}

func (w *world) mount(dir stream.DirID) vfs.FS {
	return subtree{w.disk.Mount(), w.root(dir), w.dirs == 1, w.hardLinks}
}

// subtree is a directory of the simulated disk as a file system.
type subtree struct {
	*memory.FS
	root      string
	syncsAll  bool // otherwise, SyncAll would hide a missing sync in another log directory
	hardLinks bool
}

func (s subtree) at(path string) string { return strings.TrimSuffix(s.root+path, "/") }

func (s subtree) Open(path string) (vfs.File, error)   { return s.FS.Open(s.at(path)) }
func (s subtree) Create(path string) (vfs.File, error) { return s.FS.Create(s.at(path)) }
func (s subtree) Lock(path string) (vfs.File, error)   { return s.FS.Lock(s.at(path)) }
func (s subtree) List(path string) ([]string, error)   { return s.FS.List(s.at(path)) }
func (s subtree) Mkdir(path string) error              { return s.FS.Mkdir(s.at(path)) }
func (s subtree) Remove(path string) error             { return s.FS.Remove(s.at(path)) }
func (s subtree) SyncDir(path string) error            { return s.FS.SyncDir(s.at(path)) }
func (s subtree) Rename(from, to string) error         { return s.FS.Rename(s.at(from), s.at(to)) }
func (s subtree) SyncsAll() bool                       { return s.syncsAll }

func (s subtree) Link(from, to string) error {
	if !s.hardLinks {
		return os.ErrPermission
	}
	return s.HardLink(s.at(from), s.at(to))
}
