package iceberg

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/services/iceberg/rows/rowstest"
)

func TestMergedFiles(t *testing.T) {
	t.Parallel()
	l := fileLake(t)
	w := newWorkload(startCluster(t, 1, l))
	w.addSchema(rowstest.Avro, nil)
	for commits := 0; !hasMerged(t, l, "avro"); commits++ {
		if commits == 30 {
			t.Fatal("the writer merges no files")
		}
		w.transact(kgo.TryCommit, func() {})
		w.run("iceberg", "status", "--wait")
	}
	w.compare(l, "avro")
}

func hasMerged(t *testing.T, l *lake, table string) bool {
	versions, err := filepath.Glob(strings.TrimPrefix(l.location, "file://") + "/odradek/" + table + "/metadata/*.json")
	check(t, err)
	return slices.ContainsFunc(versions, func(path string) bool {
		text, _ := os.ReadFile(path) // an old version can expire
		return strings.Contains(string(text), `"replace"`)
	})
}
