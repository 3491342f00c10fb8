package inject

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// losesIndexes ends a node of which somebody removes index files before it starts again.
func losesIndexes(n *cluster.Node, b *cluster.Strike) bool {
	if n.P == nil || !n.P.Booted {
		return false
	}
	n.Bare = b.Small + 1
	n.LosePower()
	n.Down("and index files are removed")
	return true
}

// bared removes them. Nothing strikes meanwhile.
func (w *Injector) bared(n *cluster.Node) {
	draw := n.Bare - 1
	if n.Bare = 0; draw < 0 || w.Phase != cluster.PhaseSafety || n.RoomAt > 0 {
		return
	}
	before := n.Disk.Before
	n.Disk.Before = nil
	defer func() { n.Disk.Before = before }()
	// else the start has more to do than to make indexes
	folders := slices.DeleteFunc(partitionFolders(n), func(f string) bool { return !isWhole(n, f) })
	if len(folders) == 0 {
		return
	}
	gone := cluster.Baring{Folder: folders[draw%len(folders)], Entries: map[string]bool{}}
	names, _ := n.Disk.Names(gone.Folder)
	same := !w.alters(gone.Folder) // else entries may lie further apart now than the segment is long
	fs := n.Disk.Mount()
	for _, name := range names {
		if !scenario.IndexRot.Spoils(name) {
			continue
		}
		data, err := n.Disk.Peek(gone.Folder + "/" + name)
		if err == nil {
			err = fs.Remove(gone.Folder + "/" + name)
		}
		if err != nil {
			w.Fail(cluster.Crash, "bared", err.Error())
			return
		}
		gone.Entries[name] = same && strings.Trim(string(data), "\x00") != ""
	}
	if err := fs.SyncAll(); err != nil {
		w.Fail(cluster.Crash, "bared", err.Error())
	}
	n.Gone = &gone
	w.Note(n.Name, fmt.Sprintf("partition directory %s: the simulator deleted %d index files", gone.Folder,
		len(gone.Entries)))
}

// alters reports whether a client changes how the topic of a folder is indexed.
func (w *Injector) alters(folder string) bool {
	return slices.ContainsFunc(w.Opt.Clients, func(c scenario.ClientOptions) bool {
		return c.Alters > 0 && strings.HasPrefix(path.Base(folder), w.Opt.Topics[c.Topic].Name+"-")
	})
}

// Somebody removes the index files of a partition while its node is down, as advice for Kafka has it when a
// start complains of them. They are made anew from the log, and say no less.
