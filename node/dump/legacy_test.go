package dump

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestLegacyMessages(t *testing.T) {
	for _, name := range []string{"v0-none", "v0-lz4", "v1-none", "v1-snappy"} {
		data, err := os.ReadFile("../../core/record/testdata/legacy/" + name + ".segment")
		check(t, err)
		path := filepath.Join(t.TempDir(), "00000000000000000000.log")
		check(t, os.WriteFile(path, data, 0o644))
		out, output, err := dump(flags{records: true}, path)
		if err != nil || strings.Count(out, "\trecord\t") != 12 || !strings.Contains(out, "magic-"+name[1:2]) {
			t.Errorf("%s: %v\n%s%s", name, err, out, output)
		}
		if out, output, err := dump(flags{verify: true}, path); err != nil {
			t.Errorf("%s: verification fails: %v\n%s%s", name, err, out, output)
		}
	}
}
