package dump

import (
	"io"
	"os"
	"path/filepath"
	"testing"

	"odradek/core/record"
	"odradek/disk/segment/formats"
)

// remover deletes a file when the command writes its first message.
type remover string

func (r remover) Write(p []byte) (int, error) { return len(p), os.RemoveAll(string(r)) }

func TestFileThatANodeDeletesIsNoProblem(t *testing.T) {
	for _, c := range []struct {
		named bool
		want  string
	}{{false, "1 problem in 1 file"}, {true, "2 problems in 2 files"}} {
		dir := t.TempDir()
		corrupt, deleted := filepath.Join(dir, formats.LogName(0)), filepath.Join(dir, formats.LogName(9))
		check(t, os.WriteFile(corrupt, []byte("no batch"), 0o600))
		check(t, os.WriteFile(deleted, record.NewMarker(7, 0, record.Marker{}, 0).Data, 0o600))
		args := []string{dir}
		if c.named {
			args = []string{corrupt, deleted}
		}
		if err := run(&flags{}, args, io.Discard, remover(deleted)); err == nil || err.Error() != c.want {
			t.Errorf("dump %q: got %v, want %s", args, err, c.want)
		}
	}
}
