package health

import (
	"strings"
	"testing"

	"odradek/internal/base/trouble"
)

// A broker that waits for an inode reports no free bytes.
func TestExhaustedInodesAreNoFullDisk(t *testing.T) {
	for free, want := range map[int64]string{0: "is out of inodes", 50: "is full"} {
		s := healthyCluster()
		inodes, _ := (&trouble.Inodes{Node: 1, Path: "/data", Free: free, Total: 1000, FreeBytes: 1 << 39}).Trouble()
		s.Dirs[0].FreeBytes, s.reported = 0, [][]Trouble{{inodes}}
		if list := s.Assess().Troubles; !strings.Contains(list[0].Text, want) || free == 0 && len(list) > 1 {
			t.Errorf("with %d inodes: got %+v, want %q", free, list, want)
		}
	}
}
