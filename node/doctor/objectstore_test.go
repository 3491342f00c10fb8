package doctor

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/core/config"
)

func TestObjectStore(t *testing.T) {
	dir := t.TempDir()
	look := func(path string) []Finding {
		url := "file:///" + strings.TrimPrefix(filepath.ToSlash(path), "/")
		return ObjectStore(t.Context(), &config.Node{Broker: true, Tier: config.Tier{URL: url, TimeoutMs: 60_000}})
	}
	if found := look(dir); len(found) != 1 || !found[0].Well {
		t.Errorf("a writable directory: %+v", found)
	}
	if left, _ := os.ReadDir(dir); len(left) > 0 {
		t.Errorf("the check left %v", left)
	}
	file := filepath.Join(dir, "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if found := look(file); len(found) != 1 || found[0].Well || !strings.Contains(found[0].Found, file) {
		t.Errorf("a file instead of a directory: %+v", found)
	}
	if found := ObjectStore(t.Context(), &config.Node{Broker: true}); found != nil {
		t.Errorf("without tier.url: %+v", found)
	}
}
