package dump

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/disk/segment"
)

func TestWarnsOfJournal(t *testing.T) {
	root := write(t)
	expect := func(arg string, want int) {
		t.Helper()
		var stderr strings.Builder
		check(t, run(&flags{}, []string{filepath.Join(root, arg)}, io.Discard, &stderr))
		if got := strings.Count(stderr.String(), "odradek recover"); got != want {
			t.Errorf("dump %s printed %d warnings, want %d: %s", arg, got, want, &stderr)
		}
	}
	expect(".", 0)
	check(t, os.Mkdir(filepath.Join(root, segment.JournalGuard), 0o700))
	expect(".", 1)
	expect("orders-0/00000000000000000050.log", 1)
	expect("__cluster_metadata-0", 0)
}
