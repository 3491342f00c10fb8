package preview

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// The model of a file is a slice.
func TestOverlayChangesOnlyItsOwnView(t *testing.T) {
	root := t.TempDir()
	original := bytes.Repeat([]byte("0123456789"), pageSize/4)
	if err := os.WriteFile(filepath.Join(root, "file"), original, 0o444); err != nil {
		t.Fatal(err)
	}
	rapid.Check(t, func(t *rapid.T) {
		o, model := newOverlay(root), slices.Clone(original)
		if err := o.Rename("file", "renamed"); err != nil {
			t.Fatal(err)
		}
		file, err := o.Open("renamed")
		if err != nil {
			t.Fatal(err)
		}
		position := rapid.IntRange(0, 4*pageSize)
		growTo := func(size int) { model = append(model, make([]byte, max(size-len(model), 0))...) }
		t.Repeat(map[string]func(*rapid.T){
			"write": func(t *rapid.T) {
				at := position.Draw(t, "at")
				p := bytes.Repeat([]byte{rapid.Byte().Draw(t, "byte")}, 1+position.Draw(t, "length"))
				growTo(at + len(p))
				copy(model[at:], p)
				_, err = file.WriteAt([][]byte{p[:len(p)/2], p[len(p)/2:]}, int64(at))
			},
			"truncate": func(t *rapid.T) {
				size := position.Draw(t, "size")
				growTo(size)
				model = model[:size]
				err = file.Truncate(int64(size))
			},
			"": func(t *rapid.T) {
				at := min(position.Draw(t, "from"), len(model))
				got, readErr := io.ReadAll(io.NewSectionReader(file, int64(at), 1<<20))
				if err != nil || readErr != nil || !bytes.Equal(got, model[at:]) {
					t.Fatalf("read %d bytes that differ from the %d expected (%v, %v)", len(got), len(model)-at, err,
						readErr)
				}
			},
		})
	})
	if got, err := os.ReadFile(filepath.Join(root, "file")); err != nil || !bytes.Equal(got, original) {
		t.Errorf("the real file has changed (%v)", err)
	}
}
