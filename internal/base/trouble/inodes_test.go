package trouble

import (
	"strings"
	"testing"
)

func TestInodes(t *testing.T) {
	for _, c := range []struct {
		free, total, bytes int64
		want               string
	}{
		{101, 1000, 1 << 30, ""},
		{100, 1000, 1 << 30, "watch: the disk of node 2 is running out of inodes: in /d, 100 of 1000 inodes are free"},
		{7, 1000, 1 << 30, "now: node 2 cannot create files: the file system of /d is out of inodes (7 of 1000"},
		{0, 0, 1 << 30, ""}, // Btrfs
		{0, 1000, 4096, ""}, // a full XFS
	} {
		got := ""
		found, ok := (&Inodes{Node: 2, Path: "/d", Free: c.free, Total: c.total, FreeBytes: c.bytes}).Trouble()
		if ok {
			got = found.Urgency.String() + ": " + found.Text
		}
		if ok != (c.want != "") || !strings.HasPrefix(got, c.want) {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
