package inject

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"odradek/disk/segment/formats"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// This fault deletes a partition's index files while its node is down, as is commonly advised for Kafka when a startup
// complains about them. Recovery must rebuild them from the log, with no loss of entries.

// crashAndDeleteIndexes stops a node, and arranges for index files to be deleted before it restarts.
func crashAndDeleteIndexes(n *cluster.Node, b *cluster.Strike) bool {
	if n.P == nil || !n.P.Booted {
		return false
	}
	n.Bare = b.Small + 1
	n.LosePower()
	n.Down("and index files are removed")
	return true
}

// deleteIndexes deletes the index files of one partition. No other fault is injected in the meantime.
func (w *Injector) deleteIndexes(n *cluster.Node) {
	choice := n.Bare - 1
	if n.Bare = 0; choice < 0 || w.Phase != cluster.PhaseSafety || n.RoomAt > 0 {
		return
	}
	before := n.Disk.Before
	n.Disk.Before = nil
	defer func() { n.Disk.Before = before }()
	// Use only intact partitions, so that rebuilding indexes is all that recovery has to do.
	dirs := slices.DeleteFunc(partitionDirs(n), func(f string) bool { return !isIntact(n, f) })
	if len(dirs) == 0 {
		return
	}
	gone := cluster.DeletedIndexes{Folder: dirs[choice%len(dirs)], Entries: map[string]bool{}}
	names, _ := n.Disk.Names(gone.Folder)
	same := !w.indexConfigChanges(gone.Folder) // After a change, the index interval may exceed the segment's size.
	fs := n.Disk.Mount()
	for _, name := range names {
		// A third of the faults each deletes the transaction indexes, the other indexes, or both.
		isTxnIndex := strings.HasSuffix(name, formats.TxnIndexSuffix) && choice%3 != 0
		if !isTxnIndex && (!scenario.IndexRot.CorruptsFile(name) || choice%3 == 1) {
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

// indexConfigChanges reports whether a client alters the configuration of the topic in a partition directory.
func (w *Injector) indexConfigChanges(dir string) bool {
	return slices.ContainsFunc(w.Opt.Clients, func(c scenario.ClientOptions) bool {
		return c.Alters > 0 && strings.HasPrefix(path.Base(dir), w.Opt.Topics[c.Topic].Name+"-")
	})
}
