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

// This fault changes a node's log directories while it is down, as operators do with Kafka. It adds a copy of a
// partition directory that the metadata does not know, and moves a partition directory to the other log directory. The
// node must delete neither, and must serve the moved partition from its new location.

// crashAndMoveDirs stops a node, and arranges for its directories to be changed before it restarts.
func crashAndMoveDirs(n *cluster.Node, b *cluster.Strike) bool {
	if n.P == nil || !n.P.Booted {
		return false
	}
	n.Tidy = b.Small + 1
	n.LosePower()
	n.Down("and its folders are moved")
	return true
}

// moveDirs makes the changes. No other fault is injected in the meantime.
func moveDirs(n *cluster.Node) {
	choice := n.Tidy - 1
	if n.Tidy = 0; choice < 0 || n.W.Phase != cluster.PhaseSafety || n.RoomAt > 0 {
		return
	}
	before := n.Disk.Before
	n.Disk.Before = nil
	defer func() { n.Disk.Before = before }()
	fs := n.Disk.Mount()
	// Use only intact partitions, because the oracles track corruption by path.
	dirs := slices.DeleteFunc(partitionDirs(n), func(f string) bool { return !isIntact(n, f) })
	if len(dirs) == 0 {
		return
	}
	err := addUnknownPartitionDir(n, fs, dirs[choice%len(dirs)])
	if moved := dirs[choice/2%len(dirs)]; err == nil && n.W.Opt.Dirs > 1 {
		name := moved[len(n.Disk.Root(0)):]
		to := n.Disk.Root(0) + name
		if strings.HasPrefix(moved, n.Disk.Root(0)) {
			to = n.Disk.Root(1) + name
		}
		if _, exists := n.Disk.DurableNames(to); exists {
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

// partitionDirs returns the paths of the directories of client partitions.
func partitionDirs(n *cluster.Node) (all []string) {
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

// addUnknownPartitionDir copies a partition directory under the name and ID of a topic that never existed.
func addUnknownPartitionDir(n *cluster.Node, fs vfs.FS, dir string) error {
	names, err := n.Disk.Names(dir)
	if err != nil {
		return err
	}
	root := dir[:strings.LastIndexByte(dir, '/')+1]
	back := cluster.PlacedDir{Name: fmt.Sprintf("archive%d-0", n.Copies)}
	if err := fs.Mkdir(root + back.Name); err != nil {
		return err
	}
	for _, name := range names {
		data, err := n.Disk.Peek(dir + "/" + name)
		if err != nil {
			return err
		}
		if name == "partition.metadata" {
			data = []byte("version: 0\ntopic_id: " + n.NewUUID().String() + "\n")
		} else if strings.HasSuffix(name, ".log") && back.Log == nil {
			back.Log = validPrefix(data)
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
	n.W.Note(n.Name, fmt.Sprintf("the simulator restores a copy of partition directory %s as %s%s", dir, root,
		back.Name))
	return nil
}

// isIntact reports whether no fault has affected a partition's files. Each segment must be valid to its end, the next
// must continue from there, and no swap may be pending.
func isIntact(n *cluster.Node, dir string) bool {
	if topic, partition, ok := n.W.PartOf(dir + "/"); ok && n.W.Ledger.Part(topic, partition).HurtHere(n) {
		return false // A misdirected write may have left a valid batch.
	}
	names, _ := n.Disk.Names(dir)
	next := record.NoOffset
	for _, name := range names { // The names are sorted, so segments come in offset order.
		path := dir + "/" + name
		data, err := n.Disk.Peek(path)
		if err != nil || n.Disk.Rotten[path] || strings.HasSuffix(name, ".swap") {
			return false
		}
		if !strings.HasSuffix(name, ".log") {
			continue
		}
		whole := validPrefix(data)
		base, err := strconv.ParseInt(strings.TrimSuffix(name, ".log"), 10, 64)
		if err != nil || next >= 0 && record.Offset(base) != next || len(whole) < len(bytes.TrimRight(data, "\x00")) {
			return false
		}
		next = record.Offset(base) // A power loss may have left the segment empty.
		for it := record.Batches(whole); it.Next(); {
			next = it.Batch.NextOffset()
		}
	}
	return true
}

// validPrefix returns a copy of the valid batches at the start of a file. It also checks the offsets, because no CRC
// covers them and a torn write may leave one at 0.
func validPrefix(data []byte) []byte {
	end, next := 0, record.Offset(0)
	for it := record.Batches(data); it.Next() && it.Batch.CheckCRC() == nil && it.Batch.BaseOffset >= next; {
		end, next = end+int(it.Batch.Size), it.Batch.NextOffset()
	}
	return bytes.Clone(data[:end])
}
