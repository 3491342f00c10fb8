package cluster

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"odradek/sim/mark"
)

// Baring is what somebody has removed before a start.
type Baring struct {
	Folder  string
	Entries map[string]bool // of each index file that went: whether it must have entries again
}

// checkIndexed: the index files that somebody removed are there again, and those of closed segments that had
// entries have some: of the last segment the power may have taken what they
// stood for. What an entry says R12 judges.
func (n *Node) checkIndexed() {
	gone := n.Gone
	if n.Gone = nil; gone == nil {
		return
	}
	names, _ := n.Disk.Names(gone.Folder)
	last := ""
	for _, name := range names { // sorted, so by base
		if strings.HasSuffix(name, ".log") {
			last = name
		}
	}
	for _, name := range names {
		base, isLog := strings.CutSuffix(name, ".log")
		for _, ending := range []string{".index", ".timeindex"} {
			had, removed := gone.Entries[base+ending]
			if !isLog || !removed {
				continue
			}
			data, err := n.Disk.Peek(gone.Folder + "/" + base + ending)
			had = had && !n.corrupt(gone.Folder+"/"+name) // the indexed batch may be unreadable
			if err != nil || had && name != last && strings.Trim(string(data), "\x00") == "" {
				n.W.Fail(Correctness, "indexed",
					fmt.Sprintf("%s: index file %s/%s%s was deleted, and recovery did not rebuild it", n.Name,
						gone.Folder, base, ending))
				return
			}
			n.W.Reach(mark.IndexMade)
		}
	}
}

// PutBack is a folder that nobody but its owner may remove.
type PutBack struct {
	Name string // what its own begins with, whatever is added to it
	Log  []byte // of its first segment
}

// checkPutBack: what somebody put into a log directory is there, though the metadata does not know it.
func (n *Node) checkPutBack() {
	for _, b := range n.Back {
		if !n.has(&b) {
			n.W.Fail(Correctness, "stray",
				fmt.Sprintf("%s: the broker deleted the directory %s or its records, but must not modify a directory "+
					"that it does not recognize", n.Name, b.Name))
			return
		}
	}
}

func (n *Node) has(b *PutBack) bool {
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
