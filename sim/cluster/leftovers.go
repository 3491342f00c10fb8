package cluster

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"odradek/sim/mark"
)

// DeletedIndexes describes the index files that the fault injector deleted from a partition directory before a node
// started.
type DeletedIndexes struct {
	Folder  string
	Entries map[string]bool // for each deleted index file, whether the rebuilt file must have entries
}

// checkIndexesRebuilt checks that recovery has rebuilt the deleted index files. The index of a closed segment must have
// entries if it had any before. The last segment is exempt, because a power loss may have removed the indexed batches.
// Oracle R12 checks the content of the entries.
func (n *Node) checkIndexesRebuilt() {
	deleted := n.Gone
	if n.Gone = nil; deleted == nil {
		return
	}
	names, _ := n.Disk.Names(deleted.Folder)
	last := ""
	for _, name := range names { // sorted, and so in offset order
		if strings.HasSuffix(name, ".log") {
			last = name
		}
	}
	for _, name := range names {
		base, isLog := strings.CutSuffix(name, ".log")
		for _, suffix := range []string{".index", ".timeindex"} {
			hadEntries, removed := deleted.Entries[base+suffix]
			if !isLog || !removed {
				continue
			}
			data, err := n.Disk.Peek(deleted.Folder + "/" + base + suffix)
			hadEntries = hadEntries && !n.corrupt(deleted.Folder+"/"+name) // the indexed batch may be unreadable
			if err != nil || hadEntries && name != last && strings.Trim(string(data), "\x00") == "" {
				n.W.Fail(Correctness, "indexed",
					fmt.Sprintf("%s: index file %s/%s%s was deleted, and recovery did not rebuild it", n.Name,
						deleted.Folder, base, suffix))
				return
			}
			n.W.Reach(mark.IndexMade)
		}
	}
}

// PlacedDir is a directory that the injector placed in a log directory, and that the broker must not delete.
type PlacedDir struct {
	Name string // prefix of the directory's name; the broker may append a suffix
	Log  []byte // content of its first segment
}

// checkPlacedDirsKept checks that the directories that the injector placed in a log directory still exist, although the
// metadata does not list them.
func (n *Node) checkPlacedDirsKept() {
	for _, b := range n.Back {
		if !n.hasDirectory(&b) {
			n.W.Fail(Correctness, "stray",
				fmt.Sprintf("%s: the broker deleted the directory %s or its records, but must not modify a directory "+
					"that it does not recognize", n.Name, b.Name))
			return
		}
	}
}

func (n *Node) hasDirectory(b *PlacedDir) bool {
	for i := range n.W.Opt.Dirs {
		names, _ := n.Disk.Names(strings.TrimSuffix(n.Disk.Root(i), "/"))
		for _, name := range names {
			if !strings.HasPrefix(name, b.Name) {
				continue
			}
			files, _ := n.Disk.Names(n.Disk.Root(i) + name)
			if b.Log == nil || slices.ContainsFunc(files, func(file string) bool {
				data, _ := n.Disk.Peek(n.Disk.Root(i) + name + "/" + file)
				return strings.HasSuffix(file, ".log") && bytes.HasPrefix(data, b.Log)
			}) {
				return true
			}
		}
	}
	return false
}
