package inject

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/vfs"
	"odradek/sim/cluster"
	"odradek/sim/mark"
)

// isTidied ends a node whose directories somebody works in before it starts again.
func isTidied(n *cluster.Node, b *cluster.Strike) bool {
	if n.P == nil || !n.P.Booted {
		return false
	}
	n.Tidy = b.Small + 1
	n.LosePower()
	n.Down("and its folders are moved")
	return true
}

// tidied does the work. Nothing strikes meanwhile.
func tidied(n *cluster.Node) {
	draw := n.Tidy - 1
	if n.Tidy = 0; draw < 0 || n.W.Phase != cluster.PhaseSafety || n.RoomAt > 0 {
		return
	}
	before := n.Disk.Before
	n.Disk.Before = nil
	defer func() { n.Disk.Before = before }()
	fs := n.Disk.Mount()
	// the oracles know what has rotted by where it lay
	folders := slices.DeleteFunc(partitionFolders(n), func(f string) bool { return !isWhole(n, f) })
	if len(folders) == 0 {
		return
	}
	err := copyBack(n, fs, folders[draw%len(folders)])
	if moved := folders[draw/2%len(folders)]; err == nil && n.W.Opt.Dirs > 1 {
		name := moved[len(n.Disk.Root(0)):]
		to := n.Disk.Root(0) + name
		if strings.HasPrefix(moved, n.Disk.Root(0)) {
			to = n.Disk.Root(1) + name
		}
		if _, twin := n.Disk.DurableNames(to); twin {
			n.W.Note(n.Name, moved+" is not moved, because both log directories contain this partition")
		} else if err = fs.Rename(moved, to); err == nil {
			n.W.Note(n.Name, fmt.Sprintf("the simulator moves partition directory %s to %s", moved, to))
			n.W.Reach(mark.FolderMoved)
		}
	}
	if err == nil {
		err = fs.SyncAll()
	}
	if err != nil {
		n.W.Fail(cluster.Crash, "tidied", err.Error())
	}
}

// partitionFolders are the folders of clients' partitions, with their roots.
func partitionFolders(n *cluster.Node) (all []string) {
	for i := range n.W.Opt.Dirs {
		names, _ := n.Disk.Names(strings.TrimSuffix(n.Disk.Root(i), "/"))
		for _, name := range names {
			if _, err := n.Disk.Peek(n.Disk.Root(i) + name + "/partition.metadata"); err == nil &&
				!strings.HasPrefix(name, stream.MetadataName) && !strings.ContainsAny(name, ".") {
				all = append(all, n.Disk.Root(i)+name)
			}
		}
	}
	return all
}

// copyBack puts a copy of a folder beside it, of a topic that was never there.
func copyBack(n *cluster.Node, fs vfs.FS, folder string) error {
	names, err := n.Disk.Names(folder)
	if err != nil {
		return err
	}
	root := folder[:strings.LastIndexByte(folder, '/')+1]
	back := cluster.PutBack{Name: fmt.Sprintf("archive%d-0", n.Copies)}
	if err := fs.Mkdir(root + back.Name); err != nil {
		return err
	}
	for _, name := range names {
		data, err := n.Disk.Peek(folder + "/" + name)
		if err != nil {
			return err
		}
		if name == "partition.metadata" {
			data = []byte("version: 0\ntopic_id: " + n.NewUUID().String() + "\n")
		} else if strings.HasSuffix(name, ".log") && back.Log == nil {
			back.Log = wholeBatches(data)
		}
		file, err := fs.Create(root + back.Name + "/" + name)
		if err == nil {
			_, err = file.WriteAt([][]byte{data}, 0)
		}
		if err != nil {
			return err
		}
	}
	n.Back = append(n.Back, back)
	n.Copies++
	n.W.Note(n.Name, fmt.Sprintf("the simulator restores a copy of partition directory %s as %s%s", folder, root,
		back.Name))
	return nil
}

// isWhole reports whether nothing has hit a partition's files: each log is good to its end, and the next one goes on from there, and none is about to take the place of others.
func isWhole(n *cluster.Node, folder string) bool {
	if topic, partition, ok := n.W.PartOf(folder + "/"); ok && n.W.Ledger.Part(topic, partition).HurtHere(n) {
		return false // a write that went astray may have left a whole batch
	}
	names, _ := n.Disk.Names(folder)
	next := record.NoOffset
	for _, name := range names { // sorted, so by base
		path := folder + "/" + name
		data, err := n.Disk.Peek(path)
		if err != nil || n.Disk.Rotten[path] || strings.HasSuffix(name, ".swap") {
			return false
		}
		if !strings.HasSuffix(name, ".log") {
			continue
		}
		whole := wholeBatches(data)
		base, err := strconv.ParseInt(strings.TrimSuffix(name, ".log"), 10, 64)
		if err != nil || next >= 0 && record.Offset(base) != next || len(whole) < len(bytes.TrimRight(data, "\x00")) {
			return false
		}
		next = record.Offset(base) // a power loss may have left nothing of it
		for it := record.Batches(whole); it.Next(); {
			next = it.Batch.NextOffset()
		}
	}
	return true
}

// wholeBatches is a copy of the batches with which a file begins. No CRC covers an offset: where a write was torn it may be 0.
func wholeBatches(data []byte) []byte {
	end, next := 0, record.Offset(0)
	for it := record.Batches(data); it.Next() && it.Batch.CheckCRC() == nil && it.Batch.BaseOffset >= next; {
		end, next = end+int(it.Batch.Size), it.Batch.NextOffset()
	}
	return bytes.Clone(data[:end])
}

// Somebody works in a node's log directories while it is down, as people do with Kafka: a copy of a partition's folder is put back that the metadata knows nothing of, and a folder is moved
// from one directory to the other. Nothing of it may go, and what was moved is served from there.
