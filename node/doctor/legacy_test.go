package doctor

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/core/record"
)

func TestLegacyFormatsAreReported(t *testing.T) {
	dir := t.TempDir()
	legacy, err := os.ReadFile("../../core/record/testdata/legacy/v1-gzip.segment")
	for name, data := range map[string][]byte{"old-0": legacy, "new-0": record.Gap(0, 1, 0).Data, "empty-0": nil} {
		err = errors.Join(err, os.Mkdir(filepath.Join(dir, name), 0o755),
			os.WriteFile(filepath.Join(dir, name, "00000000000000000000.log"), data, 0o644))
	}
	if found := legacyFormats(dir); err != nil || len(found) != 1 || !strings.Contains(found[0].Found, "in old-0;") {
		t.Errorf("found %+v, error %v", found, err)
	}
}
