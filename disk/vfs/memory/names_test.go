package memory_test

import (
	"errors"
	"slices"
	"testing"

	"odradek/disk/vfs"
	"odradek/disk/vfs/memory"
)

// TestListsFollowChanges checks that the cached lists of names follow each change, and that a list that a caller holds
// stays as it was.
func TestListsFollowChanges(t *testing.T) {
	d := memory.New()
	fs := d.Mount()
	var held, heldCopy []string
	check := func(err error, visible, durable []string) {
		t.Helper()
		names, namesErr := d.Names("")
		stable, _ := d.DurableNames("")
		if err = errors.Join(err, namesErr); err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(names, visible) || !slices.Equal(stable, durable) || !slices.Equal(held, heldCopy) {
			t.Fatalf("the names are %q, the durable names %q and the earlier list %q; want %q, %q and %q",
				names, stable, held, visible, durable, heldCopy)
		}
		held, heldCopy = stable, slices.Clone(stable)
	}
	check(nil, nil, nil)
	check(errors.Join(fs.Mkdir("c"), fs.Mkdir("a")), []string{"a", "c"}, nil)
	check(fs.SyncDir(""), []string{"a", "c"}, []string{"a", "c"})
	check(fs.Rename("a", "d"), []string{"c", "d"}, []string{"a", "c"})
	check(fs.SyncDir(""), []string{"c", "d"}, []string{"c", "d"})
	check(errors.Join(fs.Remove("d"), fs.Mkdir("b")), []string{"b", "c"}, []string{"c", "d"})
	if err := fs.Remove("d"); !errors.Is(err, vfs.ErrNotExist) {
		t.Fatalf("removing a missing name returned %v", err)
	}
	d.PowerLoss(memory.NothingReaches)
	check(nil, []string{"c", "d"}, []string{"c", "d"})
	check(d.Wipe(""), nil, nil)
}
