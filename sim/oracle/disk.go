package oracle

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"odradek/core/record"
	"odradek/disk/vfs/memory"
)

// Disk is a node's disk as an oracle looks at it: above all, what of a log would be there after a
// power loss.
type Disk struct {
	*memory.Disk
	Rotten      map[string]bool // files that rot has hit, as far as nobody has written them anew
	dirs        int             // log directories
	journalPart int             // bytes of a part of the journal
	logs        map[string]*durableLog
	journals    map[string]durableJournal // by root
}

// durableLog is what was found out of a log's folder. It counts until that changes: oracles ask for
// the same batch again and again.
type durableLog struct {
	at    memory.Stamp // of the folder
	files []string
	bases []record.Offset

	file  memory.Stamp
	batch Batch
	has   bool // as it was answered for batch, which is to be in file
}

// NewDisk returns a disk with so many log directories, whose journals have parts of so many bytes.
func NewDisk(disk *memory.Disk, dirs, journalPart int) *Disk {
	return &Disk{Disk: disk, Rotten: map[string]bool{}, dirs: dirs, journalPart: journalPart,
		logs: map[string]*durableLog{}, journals: map[string]durableJournal{}}
}

// Root is where a log directory lies: nowhere else than the disk, if there is one, or in a folder
// with a slash.
func (d *Disk) Root(dir int) string {
	if d.dirs == 1 {
		return ""
	}
	return fmt.Sprintf("d%d/", dir)
}

// FolderOf finds a partition's folder in whichever log directory has it.
func (d *Disk) FolderOf(partition string) string {
	for i := range d.dirs {
		if _, ok := d.DurableNames(d.Root(i) + partition); ok {
			return d.Root(i) + partition
		}
	}
	return cmp.Or(d.handingOver(partition), d.Root(0)+partition)
}

// hasFolder reports whether a log directory has a partition's folder, in use or set aside.
func (d *Disk) hasFolder(partition string, topic record.UUID) bool {
	aside := fmt.Sprintf("%s.%x", partition, topic[:])
	for i := range d.dirs {
		names, _ := d.Names(strings.TrimSuffix(d.Root(i), "/"))
		if slices.ContainsFunc(names, func(name string) bool { return name == partition || strings.HasPrefix(name, aside) }) {
			return true
		}
	}
	return false
}

// Keeps reports whether a log's folder would have a whole batch after a power loss; below: the log
// is there, and begins behind the batch.
func (d *Disk) Keeps(folder string, b Batch) (has, below bool) {
	l := d.logs[folder]
	if at := d.DurableStamp(folder); l == nil || l.at != at {
		l = &durableLog{at: at}
		names, _ := d.DurableNames(folder)
		l.files = LogFiles(folder, names)
		for _, path := range l.files {
			l.bases = append(l.bases, BaseOffset(path))
		}
		d.logs[folder] = l
	}
	i := len(l.files) - 1
	for i >= 0 && l.bases[i] > b.Base {
		i--
	}
	if i < 0 {
		return false, len(l.files) > 0
	}
	// What is not in the file may have come into the journal since.
	if file := d.DurableStamp(l.files[i]); file != l.file || b != l.batch || !l.has {
		l.file, l.batch, l.has = file, b, d.fileKeeps(l.files[i], b)
	}
	return l.has, false
}

func (d *Disk) fileKeeps(path string, b Batch) bool {
	for it := record.Batches(d.DurableLog(path)); it.Next(); {
		if BatchOf(&it.Batch) == b {
			return it.Batch.CheckCRC() == nil
		}
	}
	return false
}

// LogFiles are the paths of a folder's log files, in the order of their names.
func LogFiles(folder string, names []string) []string { return pathsOf(folder, names, ".log") }

// WrittenFiles are LogFiles and, behind them, the one that begins before what is before it is
// durable.
func WrittenFiles(folder string, names []string) []string {
	return pathsOf(folder, names, ".log", ".log.next")
}

func pathsOf(folder string, names []string, suffixes ...string) (paths []string) {
	for _, name := range names {
		if slices.ContainsFunc(suffixes, func(suffix string) bool { return strings.HasSuffix(name, suffix) }) {
			paths = append(paths, folder+"/"+name)
		}
	}
	return paths
}

// BaseOffset is the base offset in the name of a segment's file.
func BaseOffset(path string) (base record.Offset) {
	name := strings.TrimSuffix(strings.TrimSuffix(path[strings.LastIndexByte(path, '/')+1:], ".next"), ".log")
	for _, digit := range name {
		base = base*10 + record.Offset(digit-'0')
	}
	return base
}
