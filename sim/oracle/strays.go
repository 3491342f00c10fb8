package oracle

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/image"
	"odradek/core/stream"
	"odradek/disk/segment"
)

// halfDone are the endings of what somebody has begun to write or to remove. When all is at rest nobody is at it any more.
var halfDone = []string{"-delete", ".deleted", ".tmp", ".cleaned", ".swap"}

// Strays lists the files and folders of the node that nobody will ever look at again; "": there are
// none.
func (l *Logs) Strays() (text string) {
	disk := l.node.Disk
	for dir := range disk.dirs {
		root := strings.TrimSuffix(disk.Root(dir), "/")
		names, _ := disk.Names(root)
		for _, name := range names {
			switch {
			case name == JournalFolder: // its name is for others
				continue
			case name == segment.StreamsFile+".tmp" && slices.Contains(names, JournalLink): // the link's marker file
				continue
			case isStray(name, nil):
				text += name + ", "
				continue
			case strings.HasSuffix(name, "-moved"): // each start tells of it
				continue
			case strings.HasPrefix(name, "archive"): // somebody's copy, as it was when it was made
				continue
			}
			files, _ := disk.Names(root + "/" + name) // none, if it is a file
			for _, file := range files {
				if isStray(file, files) {
					text += name + "/" + file + ", "
				}
			}
		}
	}
	return strings.TrimSuffix(text, ", ")
}

// isStray reports whether a file is half done, or the index of a segment that is gone from beside it.
func isStray(name string, beside []string) bool {
	if slices.ContainsFunc(halfDone, func(end string) bool { return strings.HasSuffix(name, end) }) {
		return true
	}
	base, ending, _ := strings.Cut(name, ".")
	return (ending == "index" || ending == "timeindex" || ending == "txnindex") && !slices.Contains(beside, base+".log")
}

// DeletedKept tells of a replica all of whose records are deleted, and which has them on its disk
// still; "": there is none.
func (l *Logs) DeletedKept(img *image.Image, c Core) (text string) {
	for t := range img.Topics() {
		for i := range t.Partitions {
			s, here := c.Look(stream.ID{Topic: t.ID, Partition: int32(i)})
			if here && !s.Failed && s.LogStart == s.LogEnd && s.Bytes > 0 {
				text += fmt.Sprintf("%s still stores %d bytes for partition %s-%d, although all records of the "+
					"partition were deleted; ",
					l.node.Name, s.Bytes, t.Name, i)
			}
		}
	}
	return text
}
