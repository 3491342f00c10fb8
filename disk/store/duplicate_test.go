package store

import (
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment"
	"odradek/disk/vfs/osfs"
)

// After a restore of one log directory, a partition can be in two. The error must let the operator distinguish them.
func TestPartitionInTwoDirectories(t *testing.T) {
	var dirs []*segment.Dir
	for i, records := range []int{2, 5} {
		path, k, id := t.TempDir(), newSink(t), sid(0)
		s, _ := open(t, osfs.New(path), k)
		s.Do([]contract.DiskOp{createOp(id, "orders"), appendOp(t, id, 0, records, true)}, nil, nil)
		k.durable(id, 0, record.Offset(records))
		closeStore(t, s)
		dirs = append(dirs, segment.OpenDir(osfs.New(path), stream.DirID(i)))
	}
	const want = "orders-0 is stored in two directories, where it ends at the offsets 2 and 5"
	if _, _, err := Open(Options{Dirs: dirs}); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}
