package oracle

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/image"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
)

// temporarySuffixes mark files that are being written or removed. An idle node must have none.
var temporarySuffixes = []string{"-delete", ".deleted", ".tmp", ".cleaned", ".swap"}

// Strays lists the files and directories that the node will never use again, or returns "".
func (l *Logs) Strays() (text string) {
	disk := l.node.Disk
	for dir := range disk.dirs {
		root := strings.TrimSuffix(disk.Root(dir), "/")
		names, _ := disk.Names(root)
		for _, name := range names {
			switch {
			case name == JournalFolder: // Its -delete suffix is meant for Kafka and earlier releases.
				continue
			// This is the link's marker file.
			case name == formats.StreamsFile+".tmp" && slices.Contains(names, JournalLink):
				continue
			case isStray(name, nil):
				text += name + ", "
				continue
			case strings.HasSuffix(name, "-moved"): // Every startup reports it.
				continue
			// The simulated operator made this copy, and it must stay unchanged.
			case strings.HasPrefix(name, "archive"):
				continue
			}
			files, _ := disk.Names(root + "/" + name) // The result is empty for a plain file.
			for _, file := range files {
				if isStray(file, files) {
					text += name + "/" + file + ", "
				}
			}
		}
	}
	return strings.TrimSuffix(text, ", ")
}

// isStray reports whether a file is temporary, or is the index or label of a segment that is not among its siblings.
func isStray(name string, siblings []string) bool {
	if label, ok := formats.ParseLabel(name); ok {
		return !slices.Contains(siblings, formats.LogName(label.Base))
	}
	if slices.ContainsFunc(temporarySuffixes, func(end string) bool { return strings.HasSuffix(name, end) }) {
		return true
	}
	base, ending, _ := strings.Cut(name, ".")
	return (ending == "index" || ending == "timeindex" || ending == "txnindex") &&
		!slices.Contains(siblings, base+".log")
}

// DeletedKept describes the replicas that still store data although all their records are deleted, or returns "".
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
