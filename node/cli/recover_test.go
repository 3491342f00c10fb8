package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestRecoverPrintsWarnings(t *testing.T) {
	dir := t.TempDir()
	files := map[string]string{
		"meta.properties": "version=1\nnode.id=1\ncluster.id=4L6g3nShT-eMCtK--X86sw\n",
		"odradek-journal": "", "odradek-streams.tmp": "", // a cleanup job has removed the journal
	}
	for name, text := range files { // any order: independent
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	var stdout, stderr bytes.Buffer
	cmd := Recover()
	cmd.SetOut(&stdout)
	cmd.SetErr(&stderr)
	cmd.SetArgs([]string{dir})
	if err := cmd.Execute(); err != nil || !strings.Contains(stderr.String(), "records may be lost") {
		t.Errorf("recover prints %q and returns %v", &stderr, err)
	}
}
