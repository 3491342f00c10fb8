package preview

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"odradek/disk/vfs"
)

// overlay is a vfs.FS that reads a real directory, and keeps all changes in memory. It opens the real files only for
// reading, and keeps none of them open. It is not safe for concurrent use.
type overlay struct{ root *entry }

func newOverlay(root string) *overlay { return &overlay{&entry{source: root, isDir: true}} }

const pageSize = 4096

// entry is a file or a directory. An open file is its entry.
type entry struct {
	source   string // the real path, or "" if the entry was created in the overlay
	isDir    bool
	children map[string]*entry // nil until the real directory has been read

	size       int64
	sourceSize int64            // the bytes of source that no truncation has removed
	pages      map[int64][]byte // the changed pages, by number
}

func (e *entry) load() error {
	if !e.isDir {
		return vfs.ErrNotDir
	}
	if e.children != nil {
		return nil
	}
	list, err := os.ReadDir(e.source)
	if err != nil {
		return err
	}
	children := map[string]*entry{}
	for _, child := range list {
		source := filepath.Join(e.source, child.Name())
		info, err := os.Stat(source)
		if errors.Is(err, fs.ErrNotExist) {
			continue // a dangling symbolic link
		} else if err != nil {
			return err
		}
		children[child.Name()] = &entry{source: source, isDir: info.IsDir(), size: info.Size(), sourceSize: info.Size()}
	}
	e.children = children
	return nil
}

func (o *overlay) find(name string) (*entry, error) {
	e := o.root
	for part := range strings.FieldsFuncSeq(name, func(r rune) bool { return r == '/' }) {
		if err := e.load(); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		if e = e.children[part]; e == nil {
			return nil, fmt.Errorf("%s: %w", name, vfs.ErrNotExist)
		}
	}
	return e, nil
}

// entriesOf returns the contents of a directory, for reading or changing.
func (o *overlay) entriesOf(dir string) (map[string]*entry, error) {
	e, err := o.find(dir)
	if err != nil {
		return nil, err
	}
	err = e.load()
	return e.children, err
}

func (o *overlay) siblingsOf(name string) (map[string]*entry, string, error) {
	dir, base := path.Split(name)
	siblings, err := o.entriesOf(dir)
	return siblings, base, err
}

func (o *overlay) add(name string, e *entry) error {
	siblings, base, err := o.siblingsOf(name)
	if err != nil {
		return err
	}
	if siblings[base] != nil {
		return fmt.Errorf("%s: %w", name, vfs.ErrExist)
	}
	siblings[base] = e
	return nil
}

func (o *overlay) Open(name string) (vfs.File, error) {
	e, err := o.find(name)
	if err != nil {
		return nil, err
	}
	return e, nil
}

func (o *overlay) Create(name string) (vfs.File, error) {
	e := &entry{}
	if err := o.add(name, e); err != nil {
		return nil, err
	}
	return e, nil
}

func (o *overlay) Mkdir(name string) error {
	return o.add(name, &entry{isDir: true, children: map[string]*entry{}})
}

func (o *overlay) Rename(from, to string) error {
	e, err := o.find(from)
	if err != nil {
		return err
	}
	targets, target, err := o.siblingsOf(to)
	if err != nil {
		return err
	}
	siblings, base, _ := o.siblingsOf(from) // find has loaded them
	delete(siblings, base)
	targets[target] = e
	return nil
}

func (o *overlay) Remove(name string) error {
	if contents, _ := o.entriesOf(name); len(contents) > 0 {
		return fmt.Errorf("%s is not empty: %w", name, vfs.ErrExist)
	}
	if _, err := o.find(name); err != nil {
		return err
	}
	siblings, base, _ := o.siblingsOf(name) // find has loaded them
	delete(siblings, base)
	return nil
}

func (o *overlay) List(dir string) ([]string, error) {
	contents, err := o.entriesOf(dir)
	return slices.Sorted(maps.Keys(contents)), err
}

func (o *overlay) SyncDir(dir string) error {
	_, err := o.find(dir)
	return err
}

func (*overlay) SyncAll() error                { return nil }
func (*overlay) SyncsAll() bool                { return true }
func (*overlay) Free() (int64, error)          { return 0, errors.ErrUnsupported }
func (*overlay) Total() (int64, error)         { return 0, errors.ErrUnsupported }
func (*overlay) Lock(string) (vfs.File, error) { return nil, errors.ErrUnsupported }

func (e *entry) ReadAt(p []byte, off int64) (int, error) {
	n := int(min(int64(len(p)), max(e.size-off, 0)))
	if err := e.readSource(p[:n], off); err != nil {
		return 0, err
	}
	for at := off; at < off+int64(n); at += pageSize - at%pageSize {
		if page := e.pages[at/pageSize]; page != nil {
			copy(p[at-off:n], page[at%pageSize:])
		}
	}
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

// readSource fills p from the real file, and with zeros behind its end.
func (e *entry) readSource(p []byte, off int64) error {
	n := min(int64(len(p)), max(e.sourceSize-off, 0))
	clear(p[n:])
	if n == 0 {
		return nil
	}
	file, err := os.Open(e.source)
	if err != nil {
		return err
	}
	defer file.Close()
	if _, err := file.ReadAt(p[:n], off); err != nil {
		return fmt.Errorf("%w: %w", vfs.ErrIO, err)
	}
	return nil
}

func (e *entry) WriteAt(bufs [][]byte, off int64) (int64, error) {
	if e.pages == nil {
		e.pages = map[int64][]byte{}
	}
	at := off
	for _, p := range bufs {
		for len(p) > 0 {
			page := e.pages[at/pageSize]
			if page == nil {
				page = make([]byte, pageSize)
				if err := e.readSource(page, at-at%pageSize); err != nil {
					return at - off, err
				}
				e.pages[at/pageSize] = page
			}
			n := copy(page[at%pageSize:], p)
			p = p[n:]
			at += int64(n)
			e.size = max(e.size, at)
		}
	}
	return at - off, nil
}

func (e *entry) Truncate(size int64) error {
	e.size = size
	e.sourceSize = min(e.sourceSize, size)
	maps.DeleteFunc(e.pages, func(number int64, _ []byte) bool { return number > size/pageSize })
	if page := e.pages[size/pageSize]; page != nil {
		clear(page[size%pageSize:])
	}
	return nil
}

// Map always fails, so that recovery keeps the indexes on the heap.
func (*entry) Map(int64) (vfs.Mapping, error) { return nil, vfs.ErrTooMany }

func (e *entry) Size() (int64, error) { return e.size, nil }
func (*entry) SyncData() error        { return nil }
func (*entry) Hold() (uintptr, bool)  { return 0, false }
func (*entry) Drop()                  {}
func (*entry) Close() error           { return nil }
