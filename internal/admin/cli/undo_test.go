package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/clientlib/moves"
)

// A drain plans again when its moves complete. The undo plan must have the original replicas of every partition.
func TestUndoCoversLaterPlans(t *testing.T) {
	on := func(topic string, broker int32) moves.Entry {
		return moves.Entry{Topic: topic, Partition: new(int32), Replicas: []int32{broker}}
	}
	dir := t.TempDir()
	u := &undoFile{path: filepath.Join(dir, "before.json")}
	if err := u.create(&moves.File{Version: 1, Partitions: []moves.Entry{on("a", 4)}}); err != nil {
		t.Fatal(err)
	}
	if err := u.add(&moves.File{Version: 1, Partitions: []moves.Entry{on("a", 2), on("b", 4)}}); err != nil {
		t.Fatal(err)
	}
	text, _ := os.ReadFile(u.path)
	const want = `{"version":1,"partitions":[{"topic":"a","partition":0,"replicas":[4]},` +
		`{"topic":"b","partition":0,"replicas":[4]}]}`
	if files, _ := os.ReadDir(dir); strings.Join(strings.Fields(string(text)), "") != want || len(files) != 1 {
		t.Errorf("got %d files and the undo plan %s", len(files), text)
	}
}
