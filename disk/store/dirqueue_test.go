package store

import (
	"fmt"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/vfs/osfs"
)

// TestAppendsBypassDirCreation checks that appends complete while the directories of other partitions are being
// created.
func TestAppendsBypassDirCreation(t *testing.T) {
	k := newSink(t)
	fs := &heldFS{FS: osfs.New(t.TempDir()), may: make(chan struct{}, 1)}
	s, _ := open(t, fs, k)
	fs.may <- struct{}{} // Allow one directory.
	s.Do([]contract.DiskOp{createOp(sid(0), "old"), appendOp(t, sid(0), 0, 1, true)}, nil, nil)
	k.durable(sid(0), 0, 1)
	const others = 100
	var ops []contract.DiskOp
	for i := range others {
		ops = append(ops, createOp(sid(i+1), fmt.Sprint("new", i)), appendOp(t, sid(i+1), 0, 1, true))
	}
	s.Do(ops, nil, nil)
	for i := range record.Offset(20) {
		s.Do([]contract.DiskOp{appendOp(t, sid(0), i+1, 1, i%2 == 0)}, nil, nil)
	}
	k.durable(sid(0), 0, 20) // No other directory exists yet.
	close(fs.may)
	for i := range others {
		k.durable(sid(i+1), 0, 1)
	}
	closeStore(t, s)
}

// TestRecreatedTopicDirs recreates a topic under the same name many times. Each incarnation must get its own directory,
// and the last one must exist after a restart.
func TestRecreatedTopicDirs(t *testing.T) {
	dir, k := t.TempDir(), newSink(t)
	s, _ := open(t, osfs.New(dir), k)
	const incarnations = 60
	for i := range incarnations {
		s.Do([]contract.DiskOp{createOp(sid(i), "same"), appendOp(t, sid(i), 0, 1, i%2 == 0), appendOp(t, sid(i), 1, 1, true)}, nil, nil)
		if i%3 == 0 {
			k.durable(sid(i), 0, 2)
			s.Do([]contract.DiskOp{appendOp(t, sid(i), 2, 1, false)}, nil, nil)
		}
		if i < incarnations-1 {
			s.Do([]contract.DiskOp{{Kind: contract.DiskDelete, Stream: sid(i), All: true}}, nil, nil)
		}
	}
	closeStore(t, s)
	s, found := open(t, osfs.New(dir), newSink(t))
	defer closeStore(t, s)
	if len(found) != 1 || found[0].Stream != sid(incarnations-1) || found[0].Opened.LogEnd != 2 {
		t.Errorf("found %+v", found)
	}
}
