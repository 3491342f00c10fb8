package trouble

import (
	"fmt"
	"slices"
)

// minFreeInodes is the number of free inodes below which a broker cannot create the files of a new segment or
// partition. The alert OdradekInodesExhausted has the same threshold.
const minFreeInodes = 8

// NoInodes is the section of RecoveryPage about a file system that has run out of inodes.
const NoInodes = RecoveryPage + "#out-of-inodes"

// Inodes is the number of files that the file system of a log directory can hold.
type Inodes struct {
	Node        int32
	Path        string
	Free, Total int64 // Total is 0 if the file system has no limit, like Btrfs
	FreeBytes   int64
}

// Trouble returns the problem of a file system that is short of inodes. ok is false if it has none.
func (i *Inodes) Trouble() (t Trouble, ok bool) {
	t = Trouble{Urgency: Now, Broker: i.Node, Key: inodesKey(i.Node, i.Path), Next: NoInodes, Files: i.Path}
	count := fmt.Sprintf("%d of %d inodes are free", i.Free, i.Total)
	switch {
	// XFS and ZFS allocate inodes from the free space, so a full disk has none either.
	case i.Total <= 0 || i.FreeBytes < lowFreeBytes:
		return t, false
	case i.Free < minFreeInodes:
		t.Text = fmt.Sprintf("node %d cannot create files: the file system of %s is out of inodes (%s, and %s of "+
			"space)", i.Node, i.Path, count, size(i.FreeBytes))
		t.Effect = "writes stop as soon as a log needs a new file"
	case i.Free*100 <= i.Total*(100-nearlyFullPercent):
		t.Urgency = Watch
		t.Text = fmt.Sprintf("the disk of node %d is running out of inodes: in %s, %s", i.Node, i.Path, count)
	default:
		return t, false
	}
	return t, true
}

func inodesKey(node int32, path string) string { return fmt.Sprintf("inodes %d %s", node, path) }

// LacksInodes reports whether a list says that the directory is out of inodes. A broker that waits to create a file
// reports no free bytes, so the directory's own Trouble would then name the wrong cause.
func (d *Directory) LacksInodes(list []Trouble) bool {
	key := inodesKey(d.Broker, d.Path)
	return d.Failed == "" && slices.ContainsFunc(list, func(t Trouble) bool { return t.Key == key && t.Urgency == Now })
}
