//go:build linux && !portable

package segment

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
	"odradek/disk/vfs/memory"
)

// An append on the core's goroutine changes no index file, because that would wait for a frozen file system. The files
// still get every entry.
func TestAppendToTailChangesNoIndexFile(t *testing.T) {
	options := withTails(Options{IndexInterval: 1, IndexBytes: 5 * indexPage}, 1<<20)
	d := &realDir{t: t, root: t.TempDir(), options: options}
	_, err := d.restart()
	check(t, err)
	indexFile := func() []byte {
		data, _ := os.ReadFile(filepath.Join(d.root, "a-0", formats.IndexName(0)))
		return data
	}
	appendRound(d.Dir, 0, 1, "a")
	copied := 0
	for offset := record.Offset(1); offset < 3*indexPage/offsetEntry+9; offset++ {
		ops := []contract.DiskOp{{Kind: contract.DiskAppend, Stream: sid("a"), Sync: true, Deferrable: true,
			Batch: build(spec{base: offset, n: 1, pid: -1})}}
		onlyCopies, before := d.OnlyCopies(ops), indexFile()
		if d.writeAll(ops); onlyCopies && !bytes.Equal(indexFile(), before) {
			t.Fatalf("the append at offset %d has changed the index file", offset)
		} else if onlyCopies {
			copied++
		}
	}
	x := &d.logs[sid("a")].files.last().index
	want := bytes.Clone(x.offsets)
	if x.files.offsets.mapping == nil || copied < x.count()*9/10 {
		t.Fatalf("the index is not mapped, or only %d of %d appends only copy", copied, x.count())
	}
	for i := range x.count() {
		if last, _ := x.entry(i); last != record.Offset(i+1) {
			t.Fatalf("entry %d has the offset %d", i, last)
		}
	}
	d.writeAll([]contract.DiskOp{{Kind: contract.DiskCheckpoint, Stream: sid("a")}})
	if got := indexFile(); !bytes.HasPrefix(got, want) {
		t.Error("the index file lacks entries after a checkpoint")
	}
	check(t, d.CloseFiles())
	if got := indexFile(); !bytes.Equal(got, want) {
		t.Errorf("the closed index file has %d bytes and differs from the %d bytes of entries", len(got), len(want))
	}
}

// failingMapFS is a file system whose private mappings fail.
type failingMapFS struct {
	vfs.FS
	err error
}

type failingMapFile struct {
	vfs.File
	err error
}

func (fs failingMapFS) Open(path string) (vfs.File, error) {
	file, err := fs.FS.Open(path)
	if err != nil {
		return nil, err
	}
	return failingMapFile{file, fs.err}, nil
}

func (f failingMapFile) MapPrivate(int64) (vfs.PrivateMapping, error) { return nil, f.err }

// Without private mappings, an index is mapped shared. Without any mappings left, it stays on the heap.
func TestIndexWithoutPrivateMapping(t *testing.T) {
	const entries = indexPage/offsetEntry + 9
	for _, failure := range []error{errors.ErrUnsupported, vfs.ErrTooMany} {
		disk := memory.New()
		options := withTails(Options{IndexInterval: 1, IndexBytes: 5 * indexPage}, 1<<20)
		d := OpenDirWith(failingMapFS{disk.Mount(), failure}, 0, options)
		_, err := recoverAll(d)
		check(t, err)
		for offset := range record.Offset(entries + 1) {
			appendRound(d, offset, 1, "a")
		}
		check(t, d.Err())
		x := &d.logs[sid("a")].files.last().index
		if f := &x.files.offsets; f.private != nil || f.isShared() != (failure == errors.ErrUnsupported) {
			t.Errorf("%v: the index has a shared mapping: %t", failure, f.isShared())
		}
		want := bytes.Clone(x.offsets)
		check(t, d.CloseFiles())
		got, _ := disk.Data("a-0/" + formats.IndexName(0))
		if len(want) != entries*offsetEntry || !bytes.Equal(got, want) {
			t.Errorf("%v: the index file has %d bytes and differs from the %d bytes of entries", failure, len(got),
				len(want))
		}
	}
}
