package vfs_test

import (
	"errors"
	"slices"
	"testing"

	"odradek/disk/vfs"
)

// scriptedFile returns its texts in turn, and then repeats the last one.
type scriptedFile struct {
	vfs.File
	texts []string
}

func (f *scriptedFile) ReadAt(p []byte, _ int64) (int, error) {
	n := copy(p, f.texts[0])
	if len(f.texts) > 1 {
		f.texts = f.texts[1:]
	}
	return n, nil
}

func TestReadConfirmedOutlastsWrongReads(t *testing.T) {
	for _, texts := range [][]string{{"ok"}, {"xx", "ok"}, {"ok", "xx", "ok"}, {"xx", "xx", "ok"},
		{"ok", "ok", "xx", "ok", "ok", "xx", "ok"}} {
		p := make([]byte, 2)
		if err := vfs.ReadConfirmed(&scriptedFile{texts: texts}, p, 0); err != nil || string(p) != "ok" {
			t.Errorf("the reads %q give %q and the error %v, want ok", texts, p, err)
		}
	}
	unstable := &scriptedFile{texts: slices.Repeat([]string{"aa", "aa", "bb"}, 4)}
	if err := vfs.ReadConfirmed(unstable, make([]byte, 2), 0); !errors.Is(err, vfs.ErrIO) {
		t.Errorf("reads that never agree give the error %v, want an I/O error", err)
	}
	if err := vfs.ReadConfirmed(&scriptedFile{texts: []string{"a"}}, make([]byte, 2), 0); err == nil {
		t.Error("a short read gives no error")
	}
}
