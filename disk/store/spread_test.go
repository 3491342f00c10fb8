package store

import (
	"fmt"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/vfs/osfs"
)

// After concurrent writes by several goroutines, recovery must find every batch in its own log.
func TestAppendsToManyLogs(t *testing.T) {
	const logs, rounds = 2 * writesPerGoroutine, 3
	root, k := t.TempDir(), newSink(t)
	s, _ := open(t, osfs.New(root), k)
	for i := range logs {
		s.Do([]contract.DiskOp{createOp(sid(i), fmt.Sprint("t", i))}, nil, nil)
	}
	for end := range record.Offset(rounds) {
		var ops []contract.DiskOp
		for i := range logs {
			ops = append(ops, appendOp(t, sid(i), end, 1, true))
		}
		s.Do(ops, nil, nil)
		for i := range logs {
			k.durable(sid(i), 0, end+1)
		}
	}
	closeStore(t, s)
	s, found := open(t, osfs.New(root), newSink(t))
	defer closeStore(t, s)
	for _, f := range found {
		if f.Opened.LogEnd != rounds || f.Opened.Damage != "" {
			t.Errorf("%s: %+v", f.Stream, f.Opened)
		}
	}
	if len(found) != logs {
		t.Errorf("%d logs were found", len(found))
	}
}
