package store

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/vfs/osfs"
	"odradek/internal/testkit/need"
)

// The indexes of 400 partitions with one append each must use almost no disk space or memory.
func TestIdlePartitionsTakeNoMemory(t *testing.T) {
	k := newSink(t)
	root := t.TempDir()
	s, _ := open(t, osfs.New(root), k)
	var ops []contract.DiskOp
	const partitions = 400
	for i := range partitions {
		id := stream.ID{Topic: record.UUID{14: byte(i >> 8), 15: byte(i)}}
		ops = append(ops, createOp(id, fmt.Sprintf("t%d", i)))
		if i < partitions-1 {
			ops = append(ops, appendOp(t, id, 0, 1, false))
		}
	}
	before := resident(t)
	s.Do(ops, nil, nil)
	k.wait("the last written", func(ev *contract.Event) bool {
		return ev.Kind == contract.EvWritten && ev.Stream == ops[len(ops)-2].Stream
	})
	if grown := resident(t) - before; grown > 32<<20 {
		t.Errorf("%d MiB more are resident", grown>>20)
	}
	need.Eventually(t, "the last partition is created, and the first has its index", func() bool {
		list, _ := os.ReadFile(root + "/odradek-streams")
		_, err := os.Stat(root + "/t0-0/00000000000000000000.index")
		return err == nil && strings.Contains(string(list), fmt.Sprintf(" t%d", partitions-1))
	})
	names, err := os.ReadDir(fmt.Sprintf("%s/t%d-0", root, partitions-1))
	if err != nil || len(names) != 2 { // partition.metadata and the start file
		t.Errorf("a partition without an append has %v, %v", names, err)
	}
	var st syscall.Stat_t
	if err := syscall.Stat(root+"/t0-0/00000000000000000000.index", &st); err != nil || st.Blocks*512 > 8192 {
		t.Errorf("index of %d bytes takes %d, %v", st.Size, st.Blocks*512, err)
	}
	closeStore(t, s)
	if err := syscall.Stat(root+"/t0-0/00000000000000000000.index", &st); err != nil || st.Size != 0 {
		t.Errorf("after the close the index has %d bytes, %v", st.Size, err)
	}
}

// resident returns the resident memory of the process in bytes.
func resident(t *testing.T) int64 {
	text, err := os.ReadFile("/proc/self/statm")
	if err != nil {
		t.Skip("no /proc here")
	}
	var size, rss int64
	if _, err := fmt.Sscan(string(text), &size, &rss); err != nil {
		t.Fatal(err)
	}
	return rss * int64(os.Getpagesize())
}
