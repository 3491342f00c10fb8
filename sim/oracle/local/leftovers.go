package local

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/sim/oracle"
)

// recoveredLog is a log as the process found it.
type recoveredLog struct {
	id     stream.ID
	folder string
	bases  []record.Offset // of its segments
}

func (c *Checker) rememberSegments(r *oracle.Recovery) {
	l := recoveredLog{id: r.ID, folder: strings.TrimSuffix(r.Folder, "/")}
	for _, s := range r.Opened.Segments {
		l.bases = append(l.bases, s.Base)
	}
	c.recovered = append(c.recovered, l)
}

// followSegments records rolls, and forgets the logs whose segments are replaced, moved or truncated.
func (c *Checker) followSegments(s *oracle.Step) {
	for i := range s.Effects.Disk {
		if op := &s.Effects.Disk[i]; op.All || op.Kind == contract.DiskSwap || op.Kind == contract.DiskMove ||
			op.Kind == contract.DiskTruncate {
			c.recovered = slices.DeleteFunc(c.recovered, func(l recoveredLog) bool { return l.id == op.Stream })
			delete(c.rolled, op.Stream)
		} else if op.Kind == contract.DiskRoll {
			c.rolled[op.Stream] = op.Base
		}
	}
}

// overdueSnapshot describes a producer snapshot that has outlived the deleted segment at whose base it was taken. It
// returns "" if there is none.
func (c *Checker) overdueSnapshot(core oracle.Core) string {
	for _, l := range c.recovered {
		if state, here := core.Look(l.id); !here || state.Failed {
			continue
		}
		names, _ := c.node.Disk.Names(l.folder) // S5 reports a missing directory
		files := oracle.LogFiles(l.folder, names)
		for _, base := range l.bases {
			if name := formats.SnapshotName(base); len(files) > 0 && base < oracle.BaseOffset(files[0]) &&
				slices.Contains(names, name) {
				return fmt.Sprintf("%s keeps %s/%s, although its segment is deleted; ", c.node.Name, l.folder, name)
			}
		}
	}
	return ""
}

// overdueIndex describes an index that still has its unused space although this process has closed its segment, or
// returns "". Kafka would take the zeros for the last entry.
func (c *Checker) overdueIndex(img *image.Image, core oracle.Core) string {
	for t := range img.Topics() {
		for i := range int32(len(t.Partitions)) {
			id := stream.ID{Topic: t.ID, Partition: i}
			if state, here := core.Look(id); !here || state.Failed || c.rolled[id] == 0 {
				continue
			}
			folder := c.node.Disk.FolderOf(fmt.Sprint(t.Name, "-", i))
			names, _ := c.node.Disk.Names(folder) // S5 reports a missing directory
			files := oracle.LogFiles(folder, names)
			next := slices.IndexFunc(files, func(path string) bool { return oracle.BaseOffset(path) == c.rolled[id] })
			if next < 1 {
				continue
			}
			for _, kind := range []string{"index", "timeindex"} {
				path := strings.TrimSuffix(files[next-1], "log") + kind
				data, _ := c.node.Disk.Peek(path) // a missing file has no unused space
				if bytes.HasSuffix(data, make([]byte, 24)) && !c.node.Disk.Rotten[path] {
					return fmt.Sprintf("%s has not trimmed %s, although its segment is closed; ", c.node.Name, path)
				}
			}
		}
	}
	return ""
}
