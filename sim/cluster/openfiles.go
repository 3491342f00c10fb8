package cluster

import (
	"fmt"
	"strings"

	"odradek/disk/segment"
	"odradek/disk/vfs"
	"odradek/disk/vfs/memory"
	"odradek/sim/mark"
	"odradek/sim/oracle"
)

// hardLinkFS is a log directory on a file system that supports hard links.
type hardLinkFS struct {
	vfs.FS
	disk *memory.FS
	root string
}

// Link implements vfs.Linker.
func (l hardLinkFS) Link(from, to string) error { return l.disk.HardLink(l.root+from, l.root+to) }

// CheckOpenFiles looks for segments and journals that another process has removed, as the production
// store does once per second. It returns false if a sync in flight has postponed the check of a journal.
func CheckOpenFiles(n *Node) (done bool) {
	if n.P == nil {
		return true
	}
	done = true
	for _, d := range n.P.Dirs {
		events := d.Dir.CheckSegments(d.Dir.Streams(), nil)
		if d.round == nil {
			events = d.Dir.CheckJournal(events)
		}
		if n.Cut {
			break
		}
		done = done && d.round == nil && len(d.tasks) == 0
		n.deliverUpkeep(events)
		d.armBehind()
		d.beginTasks()
	}
	n.settle()
	return done
}

// ActiveFiles returns the segment files of a partition directory, if the running process has its log open. It
// omits the log directories with a task in progress, because CheckOpenFiles skips a log that a task has detached.
func ActiveFiles(n *Node, dir string) []string {
	for _, d := range n.P.Dirs {
		if len(d.tasks) > 0 {
			continue
		}
		for _, id := range d.Dir.Streams() {
			if s, ok := n.P.Core.Look(id); ok && dir == fmt.Sprintf("%s%s-%d", d.root, s.Topic, id.Partition) {
				names, _ := n.Disk.Names(dir)
				return oracle.WrittenFiles(dir, names)
			}
		}
	}
	return nil
}

// AnyDirFailed reports whether a log directory of the running process is offline.
func AnyDirFailed(n *Node) bool { return n.anyDirFailed() }

// noteWarning checks the warnings of a log directory, and sets their coverage marks.
func noteWarning(n *Node, w segment.Warning) {
	if strings.Contains(w.Message, "page cache") {
		n.W.Reach(mark.CacheRewritten)
	}
	if strings.Contains(w.Message, "journal is corrupt") && !n.LostLogEnd {
		n.W.Fail(Correctness, "damage", n.Name+" reported its journal as corrupt, but no fault had corrupted it")
	}
}

// checkJournalWrite rejects a write that touches two parts, because logs may still depend on the second one.
func checkJournalWrite(n *Node, op memory.Op) {
	part := n.W.Opt.Journal.Part
	if op.Kind == memory.OpWrite && part > 0 && op.Off%part+op.Len > part &&
		strings.HasSuffix(op.Path, oracle.JournalFile) {
		n.W.Fail(Correctness, "durable", fmt.Sprintf("%s wrote %d bytes at position %d of its journal, beyond the "+
			"end of a part of %d bytes", n.Name, op.Len, op.Off, part))
	}
}

// reusesJournal reports whether an operation is the first write that overwrites a previously used part of a journal.
func reusesJournal(n *Node, op memory.Op) bool {
	if op.Kind != memory.OpWrite || !strings.HasSuffix(op.Path, oracle.JournalFile) ||
		op.Off%n.W.Opt.Journal.Part != 0 {
		return false
	}
	data, _ := n.Disk.DurableData(op.Path)
	return int64(len(data)) > 3*n.W.Opt.Journal.Part && op.Off < int64(len(data))
}
