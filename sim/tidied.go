package sim

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/vfs"
	"odradek/sim/mark"
)

// Somebody works in a node's log directories while it is down, as people do with Kafka: a copy of a partition's folder is put back that the metadata knows nothing of, and a folder is moved
// from one directory to the other. Nothing of it may go, and what was moved is served from there.

// putBack is a folder that nobody but its owner may remove.
type putBack struct {
	name string // what its own begins with, whatever is added to it
	log  []byte // of its first segment
}

// isTidied ends a node whose directories somebody works in before it starts again.
func isTidied(n *node, b *blow) bool {
	if n.p == nil || !n.p.booted {
		return false
	}
	n.tidy = b.small + 1
	n.losePower()
	n.down("and its folders are moved")
	return true
}

// tidied does the work. Nothing strikes meanwhile.
func tidied(n *node) {
	draw := n.tidy - 1
	if n.tidy = 0; draw < 0 || n.w.phase != phaseSafety || n.roomAt > 0 {
		return
	}
	before := n.disk.Before
	n.disk.Before = nil
	defer func() { n.disk.Before = before }()
	fs := n.disk.Mount()
	folders := slices.DeleteFunc(partitionFolders(n), func(f string) bool { return !isWhole(n, f) }) // the oracles know what has rotted by where it lay
	if len(folders) == 0 {
		return
	}
	err := copyBack(n, fs, folders[draw%len(folders)])
	if moved := folders[draw/2%len(folders)]; err == nil && n.w.opt.Dirs > 1 {
		name := moved[len(n.disk.Root(0)):]
		to := n.disk.Root(0) + name
		if strings.HasPrefix(moved, n.disk.Root(0)) {
			to = n.disk.Root(1) + name
		}
		if _, twin := n.disk.DurableNames(to); twin {
			n.w.note(n.name, moved+" is in both directories")
		} else if err = fs.Rename(moved, to); err == nil {
			n.w.note(n.name, fmt.Sprintf("%s is moved to %s", moved, to))
			n.w.reach(mark.FolderMoved)
		}
	}
	if err == nil {
		err = fs.SyncAll()
	}
	if err != nil {
		n.w.fail(Crash, "tidied", err.Error())
	}
}

// partitionFolders are the folders of clients' partitions, with their roots.
func partitionFolders(n *node) (all []string) {
	for i := range n.w.opt.Dirs {
		names, _ := n.disk.Names(strings.TrimSuffix(n.disk.Root(i), "/"))
		for _, name := range names {
			if _, err := n.disk.Peek(n.disk.Root(i) + name + "/partition.metadata"); err == nil &&
				!strings.HasPrefix(name, stream.MetadataName) && !strings.ContainsAny(name, ".") {
				all = append(all, n.disk.Root(i)+name)
			}
		}
	}
	return all
}

// copyBack puts a copy of a folder beside it, of a topic that was never there.
func copyBack(n *node, fs vfs.FS, folder string) error {
	names, err := n.disk.Names(folder)
	if err != nil {
		return err
	}
	root := folder[:strings.LastIndexByte(folder, '/')+1]
	back := putBack{name: fmt.Sprintf("archive%d-0", n.copies)}
	if err := fs.Mkdir(root + back.name); err != nil {
		return err
	}
	for _, name := range names {
		data, err := n.disk.Peek(folder + "/" + name)
		if err != nil {
			return err
		}
		if name == "partition.metadata" {
			data = []byte("version: 0\ntopic_id: " + n.newUUID().String() + "\n")
		} else if strings.HasSuffix(name, ".log") && back.log == nil {
			back.log = wholeBatches(data)
		}
		file, err := fs.Create(root + back.name + "/" + name)
		if err == nil {
			_, err = file.WriteAt([][]byte{data}, 0)
		}
		if err != nil {
			return err
		}
	}
	n.back = append(n.back, back)
	n.copies++
	n.w.note(n.name, fmt.Sprintf("%s is put back as %s%s", folder, root, back.name))
	return nil
}

// isWhole reports whether nothing has hit a partition's files: each log is good to its end, and the next one goes on from there, and none is about to take the place of others.
func isWhole(n *node, folder string) bool {
	if topic, partition, ok := n.w.partOf(folder + "/"); ok && n.w.ledger.part(topic, partition).hurtHere(n) {
		return false // a write that went astray may have left a whole batch
	}
	names, _ := n.disk.Names(folder)
	next := record.NoOffset
	for _, name := range names { // sorted, so by base
		path := folder + "/" + name
		data, err := n.disk.Peek(path)
		if err != nil || n.disk.Rotten[path] || strings.HasSuffix(name, ".swap") {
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

// checkPutBack: what somebody put into a log directory is there, though the metadata does not know it.
func (n *node) checkPutBack() {
	for _, b := range n.back {
		if !n.has(&b) {
			n.w.fail(Correctness, "stray", fmt.Sprintf("%s: the folder %s, which nobody deleted, is gone, or its records are", n.name, b.name))
			return
		}
	}
}

func (n *node) has(b *putBack) bool {
	for i := range n.w.opt.Dirs {
		names, _ := n.disk.Names(strings.TrimSuffix(n.disk.Root(i), "/"))
		for _, name := range names {
			if !strings.HasPrefix(name, b.name) {
				continue
			}
			files, _ := n.disk.Names(n.disk.Root(i) + name)
			if b.log == nil || slices.ContainsFunc(files, func(file string) bool {
				data, _ := n.disk.Peek(n.disk.Root(i) + name + "/" + file)
				return strings.HasSuffix(file, ".log") && bytes.HasPrefix(data, b.log)
			}) {
				return true
			}
		}
	}
	return false
}
