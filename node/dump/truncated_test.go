package dump

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/core/record"
	"odradek/disk/segment/formats"
)

// A file of truncated batches overlaps the log, so it must not count as a segment of its directory.
func TestTruncatedFileIsReadOnlyByName(t *testing.T) {
	dir := t.TempDir()
	marker := record.NewMarker(7, 0, record.Marker{}, 0)
	segment, truncated := filepath.Join(dir, formats.LogName(0)), filepath.Join(dir, formats.TruncatedName(0, 3))
	for _, path := range []string{segment, truncated} {
		check(t, os.WriteFile(path, marker.Data, 0o600))
	}
	if out, output, err := dump(flags{}, truncated); err != nil || !strings.Contains(out, truncated+"\tbatch") {
		t.Errorf("the file is printed as %q, %q, %v", out, output, err)
	}
	if out, output, err := dump(flags{}, dir); err != nil || !strings.Contains(out, segment) ||
		strings.Contains(out, truncated) {
		t.Errorf("the directory is printed as %q, %q, %v", out, output, err)
	}
}
