package local

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/contract"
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

// followSegments forgets the logs whose recovered segments do not simply stay until they are deleted.
func (c *Checker) followSegments(s *oracle.Step) {
	for i := range s.Effects.Disk {
		if op := &s.Effects.Disk[i]; op.All || op.Kind == contract.DiskSwap || op.Kind == contract.DiskMove ||
			op.Kind == contract.DiskTruncate {
			c.recovered = slices.DeleteFunc(c.recovered, func(l recoveredLog) bool { return l.id == op.Stream })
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
