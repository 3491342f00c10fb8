package cluster

// scripts/compare-recovery adds this file to the simulators of two trees. With EXPORT, a sweep writes that many crashed
// disks to the file DISKS. Without it, the program recovers them and prints the results.

import (
	"encoding/gob"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"

	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/disk/segment"
	"odradek/disk/vfs"
	"odradek/disk/vfs/memory"
	"odradek/sim/oracle"
)

type crashedDisk struct {
	Options struct{ IndexInterval, IndexBytes, JournalPart int64 }
	Roots   []string
	Files   []diskEntry
}

type diskEntry struct {
	Path  string
	IsDir bool
	Data  []byte
}

var (
	diskWriter *gob.Encoder
	disksLeft  int
)

func succeed(err error) {
	if err != nil {
		panic(err)
	}
}

func valueOf[T any](value T, err error) T {
	succeed(err)
	return value
}

func init() {
	file := os.Getenv("DISKS")
	if count := os.Getenv("EXPORT"); count != "" {
		diskWriter, disksLeft = gob.NewEncoder(valueOf(os.Create(file))), valueOf(strconv.Atoi(count))
		return
	}
	for i, reader := 0, gob.NewDecoder(valueOf(os.Open(file))); ; i++ {
		var c crashedDisk
		err := reader.Decode(&c)
		if err == io.EOF {
			os.Exit(0)
		}
		succeed(err)
		c.printRecovery(fmt.Sprint(file, "/", i))
	}
}

func diskEntries(disk *memory.Disk, prefix string) (list []diskEntry) {
	for _, name := range valueOf(disk.Names(strings.TrimSuffix(prefix, "/"))) {
		file := prefix + name
		if _, err := disk.Mount().List(file); err == nil {
			list = append(append(list, diskEntry{Path: file, IsDir: true}), diskEntries(disk, file+"/")...)
		} else {
			list = append(list, diskEntry{Path: file, Data: valueOf(disk.Peek(file))})
		}
	}
	return list
}

func (c *crashedDisk) has(suffix string) bool {
	return slices.ContainsFunc(c.Files, func(e diskEntry) bool { return strings.HasSuffix(e.Path, suffix) })
}

// lacksTopicID reports whether a directory has a segment, but no partition.metadata with any content.
func (c *crashedDisk) lacksTopicID() bool {
	return slices.ContainsFunc(c.Files, func(segment diskEntry) bool {
		isID := func(e diskEntry) bool {
			return e.Path == path.Dir(segment.Path)+"/partition.metadata" && len(e.Data) > 0
		}
		return strings.HasSuffix(segment.Path, ".log") && !slices.ContainsFunc(c.Files, isID)
	})
}

// isSwapping reports whether the crash has interrupted the swap of a segment in a partition directory. Unlike 0.6.0,
// recovery may then rebuild the producers and the transaction indexes from the batches that compaction has left.
func (c *crashedDisk) isSwapping(folder string) bool {
	return slices.ContainsFunc(c.Files, func(e diskEntry) bool {
		return strings.HasSuffix(e.Path, ".log.swap") && path.Base(path.Dir(e.Path)) == folder
	})
}

// sampleRunningDisk adds disks that have a journal, which few of the simulator's own crashes leave. It takes what the
// end of the process would leave, or a power loss that drops everything unsynced.
func sampleRunningDisk(n *Node, op memory.Op) {
	if op.N%53 != 0 {
		return
	}
	if _, err := n.Disk.Peek(n.Disk.Root(0) + oracle.JournalFile); err != nil {
		return
	}
	if op.N%2 == 0 {
		exportCopy(n, n.Disk.Snapshot(""))
	} else {
		exportCrashedDisk(n)
	}
}

func exportCrashedDisk(n *Node) { exportCopy(n, valueOf(n.Disk.Backup(""))) }

func exportCopy(n *Node, backup memory.Backup) {
	disk := memory.New()
	succeed(disk.Restore("", backup))
	c, o := crashedDisk{Files: diskEntries(disk, "")}, n.W.Opt
	// Unlike 0.6.0, recovery detects corrupt checkpoint files, and restores partition.metadata.
	if c.has(contract.CleanMark) || !c.has(".log") || len(n.Disk.Rotten) > 0 || c.lacksTopicID() {
		return
	}
	c.Options.IndexInterval, c.Options.IndexBytes = int64(o.Index.Interval), int64(o.Index.Bytes)
	c.Options.JournalPart = o.Journal.Part
	for i := range o.Dirs {
		c.Roots = append(c.Roots, n.Disk.Root(i))
	}
	succeed(diskWriter.Encode(c))
	disksLeft--
	if disksLeft <= 0 {
		os.Exit(0)
	}
}

func (c *crashedDisk) open(fs vfs.FS) (dirs []*segment.Dir) {
	for _, e := range c.Files {
		if e.IsDir {
			succeed(fs.Mkdir(e.Path))
		} else {
			valueOf(valueOf(fs.Create(e.Path)).WriteAt([][]byte{e.Data}, 0))
		}
	}
	succeed(fs.SyncAll())
	for i, root := range c.Roots {
		in := fs
		if root != "" {
			in = below{fs, root}
			_ = in.Mkdir("") // It usually exists.
		}
		dirs = append(dirs, segment.OpenDirWith(in, stream.DirID(i), segment.Options{IndexBytes: c.Options.IndexBytes,
			IndexInterval: c.Options.IndexInterval, JournalPart: c.Options.JournalPart}))
	}
	return dirs
}

// printRecovery prints what the core would learn, and a checksum of each segment and transaction index. It omits the
// recovery point, which shows only how much of a log a release reads again.
func (c *crashedDisk) printRecovery(name string) {
	fmt.Println(name, "disk", map[bool]string{true: "with", false: "without"}[c.has(oracle.JournalFile)], "a journal")
	disk := memory.New()
	logs, err := recoverByReleasedAPI(c.open(disk.Mount()))
	if err != nil {
		fmt.Println(name, "fails:", strings.SplitN(err.Error(), ":", 2)[0])
		return
	}
	for _, l := range logs {
		o := l.Opened
		if c.isSwapping(fmt.Sprint(o.Topic, "-", l.Stream.Partition)) {
			o.Producers = nil
		}
		fmt.Println(name, "log", o.Topic, l.Stream, o.Dir, o.LogStart, o.LogEnd, o.HighWatermark, o.Cleaned, o.Lost,
			o.Damage, o.Epochs, crc32.ChecksumIEEE(fmt.Append(nil, o.Producers)))
	}
	for _, e := range diskEntries(disk, "") {
		isKeptIndex := strings.HasSuffix(e.Path, ".txnindex") && !c.isSwapping(path.Base(path.Dir(e.Path)))
		if strings.Contains(e.Path, ".log") || isKeptIndex {
			fmt.Println(name, "file", e.Path, len(e.Data), crc32.ChecksumIEEE(e.Data))
		}
	}
}

func recoverByReleasedAPI(dirs []*segment.Dir) (logs []segment.Found, _ error) {
	folders, err := segment.AllFolders(dirs)
	if err != nil {
		return nil, err
	}
	var scratch segment.Scratch
	for i, d := range dirs {
		for _, f := range folders[i] {
			l, opened, err := d.Recover(f, &scratch)
			if l != nil {
				logs, err = append(logs, segment.Found{Stream: l.ID(), Opened: opened}), d.Add(l)
			}
			if err != nil {
				return nil, err
			}
		}
	}
	segment.Moved(dirs)
	valueOf(segment.Futures(dirs))
	for _, d := range dirs {
		logs = append(logs, valueOf(d.Enlist())...)
	}
	return logs, nil
}
