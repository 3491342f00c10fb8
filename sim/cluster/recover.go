package cluster

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/request/query"
	"odradek/core/security/access"
	"odradek/core/stream"
	"odradek/disk/segment"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
	"odradek/net/wire"
	"odradek/sim/mark"
	"odradek/sim/scenario"
)

// config reads the configuration of a start. It is that of the start before, mostly.
func (n *Node) config(entries []config.Entry) (cfg *config.Node, err error) {
	if n.Cfg == nil || !slices.Equal(entries, n.entries) {
		n.Cfg, err = config.ParseNode(entries)
		n.entries = entries
	}
	return n.Cfg, err
}

// recoverDirs returns Boot and then, in drawn order, Opened for each stream.
func (n *Node) recoverDirs() ([]contract.Event, error) {
	p := n.P
	boot := &contract.Boot{NodeID: n.Self(), Incarnation: n.NewUUID()}
	boot.ComparesClocks = n.W.Opt.Groups.WallSpeed <= 1
	p.Incarnation, n.Incarnations = boot.Incarnation, append(n.Incarnations, boot.Incarnation)
	n.ids.Bytes(boot.Seed[:])
	promptAborts := []contract.KeyValue{{Key: config.TimeoutCheckKey, Value: "1"}} // The oracles expect no delay.
	boot.Config = slices.Concat(n.identity(), n.W.Opt.Node, n.Settings, promptAborts)
	boot.Config = n.RetentionMistake.apply(boot.Config)
	if n.W.Opt.Nodes[n.ID].Kafkas {
		boot.Config = append(boot.Config, scenario.KafkaHeartbeatTiming()...)
	}
	if err := n.openDirs(boot); err != nil {
		return nil, err
	}
	var entries []config.Entry
	for _, kv := range boot.Config {
		entries = append(entries, config.Entry{Key: kv.Key, Value: kv.Value})
	}
	cfg, err := n.config(entries)
	if err != nil {
		return nil, err
	}
	if boot.Snapshots, boot.Bootstrap, err = p.Dirs[0].Dir.Snapshots(); err != nil {
		return nil, err
	}
	events, err := recoverLogs(n, boot)
	if err != nil {
		return nil, err
	}
	for i := len(events) - 1; i > 1; i-- {
		j := 1 + n.RNG.IntN(i)
		events[i], events[j] = events[j], events[i]
	}
	if err := n.readQuorum(boot); err != nil {
		return nil, err
	}
	isDiscarded := boot.Metadata.LogEnd == 0 && len(boot.Snapshots) == 0 && boot.Metadata.Damage == ""
	n.HasCorruptMetadata = n.HasCorruptMetadata && !isDiscarded
	for _, d := range p.Dirs {
		n.Logs.CheckEntries(d.oracleView(), events[1:])
	}
	n.observeStart(events[1:])
	n.noteDoubts()
	boot.Streams = len(events) - 1
	p.Streams = boot.Streams
	p.View = query.View{Self: boot.NodeID, ClusterID: boot.ClusterID, Config: cfg}
	empty := p.View
	empty.Image = image.Empty()
	p.env = wire.NewEnv(&empty, n.prepare, nil)
	p.rights, _ = access.SettingsOf(cfg)
	p.env.Authorize(p.rights, nil, false)
	return events, nil
}

// readQuorum reads the files that say how the node takes part in the quorum.
func (n *Node) readQuorum(boot *contract.Boot) (err error) {
	dir := n.P.Dirs[0].Dir
	if boot.QuorumState, err = dir.ReadOptional(contract.QuorumStateSlot.Name); err != nil {
		return err
	}
	if n.W.Membership != nil {
		boot.Quorum = n.W.Membership.Start(n)
	}
	boot.Quorum.Conflict, err = dir.ReadOptional(evidence.ConflictFile)
	return err
}

// openDirs opens and identifies the directories: the whole disk if there is one, else a folder for each. Clean marks go before anything is written.
func (n *Node) openDirs(boot *contract.Boot) error {
	disk, tails := n.Disk.Mount(), newTailPool(n.W.Opt.Tails)
	for i := range n.W.Opt.Dirs {
		d := &LogDir{n: n}
		var fs vfs.FS = disk
		if n.W.Opt.Dirs > 1 {
			d.root = fmt.Sprintf("d%d/", i)
			if err := disk.Mkdir(d.root[:2]); err != nil && !errors.Is(err, vfs.ErrExist) {
				return err
			}
			if err := disk.SyncDir(""); err != nil {
				return err
			}
			fs = below{disk, d.root}
		}
		if n.W.Opt.Operated {
			fs = hardLinkFS{fs, disk, d.root}
		}
		d.Dir = segment.OpenDirWith(fs, stream.DirID(i), segment.Options{IndexInterval: int64(n.W.Opt.Index.Interval),
			IndexBytes: int64(n.W.Opt.Index.Bytes), SyncAllAbove: n.W.Opt.SyncAll,
			SealAbove: n.W.Opt.Seal, FillStep: n.W.Opt.Fill, JournalPart: n.W.Opt.Journal.Part,
			JournalLeast: n.W.Opt.Journal.Least, Limits: n.W.Opt.Limits, Tails: tails,
			JournalPerLog: n.W.Opt.Tails.PerLog, OverlapCommits: true, JournalStart: uint64(len(n.Incarnations)) << 34})
		d.Dir.OnWarning(func(w segment.Warning) { noteWarning(n, w) })
		if !n.W.Opt.ParallelWrites && n.W.Opt.Seed%2 == 0 { // A node does this only for wide requests.
			d.Dir.SpreadWrites(1+int(n.W.Opt.Seed/2%2), backwards) // Few appends here touch two logs at once.
		}
		n.P.Dirs = append(n.P.Dirs, d)
		if _, err := d.Dir.Lock(); err != nil {
			return err
		}
	}
	props := make([]formats.Properties, len(n.P.Dirs))
	for i, d := range n.P.Dirs {
		var err error
		if props[i], err = d.Dir.Identity(boot.NodeID, boot.ClusterID); err != nil && !errors.Is(err, vfs.ErrNotExist) {
			return err
		}
		if err == nil {
			if err = props[i].Belongs(boot.NodeID, boot.ClusterID); err != nil {
				return err
			}
			boot.ClusterID = props[i].ClusterID
		}
	}
	if boot.ClusterID == "" && len(n.W.Nodes) > 1 {
		boot.ClusterID = n.W.Cluster // as kafka-storage format was told
	}
	if boot.ClusterID == "" {
		boot.ClusterID = n.NewUUID().String()
	}
	for i, d := range n.P.Dirs {
		if err := n.claim(d.Dir, props[i], boot); err != nil {
			return err
		}
	}
	if !n.discardsMetadata {
		return nil
	}
	n.discardsMetadata = false
	_, err := segment.OpenDir(n.P.Dirs[0].Dir.FS(), contract.MetadataDir).DiscardCorruptMetadata()
	return err
}

// MountMetadataDir returns the directory with the metadata log of a stopped node.
func (n *Node) MountMetadataDir() vfs.FS {
	if n.W.Opt.Dirs > 1 {
		return below{n.Disk.Mount(), n.Disk.Root(0)}
	}
	return n.Disk.Mount()
}

// backwards runs parallel writes in another order than that of their appends.
func backwards(n int, do func(i int)) {
	for i := n - 1; i >= 0; i-- {
		do(i)
	}
}

// claim makes a directory the node's own, if it is new, and takes the clean mark away before anything is written.
func (n *Node) claim(dir *segment.Dir, props formats.Properties, boot *contract.Boot) error {
	if props.ClusterID == "" {
		props = formats.Properties{ClusterID: boot.ClusterID, NodeID: boot.NodeID, DirectoryID: n.NewUUID()}
		if err := dir.WriteProperties(props); err != nil {
			return err
		}
	}
	if n.W.Opt.Operated { // Only that profile corrupts meta.properties and continues.
		if err := dir.KeepIdentity(props); err != nil {
			return err
		}
	}
	marked := n.Disk.Root(int(dir.ID())) + contract.CleanMark
	_, lacks := n.Disk.Peek(marked)
	clean, epoch, err := dir.DropCleanMark()
	if err != nil {
		return err
	}
	n.Logs.CheckCleanShutdownMarker(marked, lacks == nil, clean)
	history, err := dir.ReadOptional(evidence.HistoryFile)
	if err != nil {
		return err
	}
	free, err := dir.FS().Free()
	if free = min(free, freeSpaceIn(n, int(dir.ID()))); clean {
		n.W.Reach(mark.CleanStart)
	}
	if n.RoomAt > 0 {
		n.full() // the core learns of the quota before a write meets it
	}
	if clean && n.W.Opt.Operated {
		dir.TakeUpClean()
	}
	boot.Dirs = append(boot.Dirs, contract.Dir{ID: props.DirectoryID, Path: DirPath(int(dir.ID())), Clean: clean,
		Epoch: epoch, Free: free})
	boot.Dirs[len(boot.Dirs)-1].History = history
	return err
}

// recoverLogs returns Boot, and Opened for each partition.
func recoverLogs(n *Node, boot *contract.Boot) ([]contract.Event, error) {
	p := n.P
	var dirs []*segment.Dir
	for _, d := range p.Dirs {
		dirs = append(dirs, d.Dir)
	}
	found, err := segment.RecoverAll(dirs, func(recoveries []segment.LogRecovery) {
		var scratch segment.Scratch
		for i := range recoveries {
			r := &recoveries[i]
			d := p.Dirs[r.Dir.ID()]
			n.Logs.MarkPreallocatedZeros(d.root + r.Folder.Name)
			if !r.Run(&scratch) {
				return
			}
			if r.Opened != nil {
				p.Where[r.Stream] = d
				n.checkLost(d.root, r.Folder.Name, r.Opened)
			}
		}
	})
	if err != nil {
		return nil, err
	}
	for _, d := range dirs {
		for _, id := range d.Streams() {
			p.router.Found(id, d.ID())
		}
	}
	for _, f := range found.Missing {
		if f.Stream == stream.Metadata && n.HasCorruptMetadata {
			continue
		}
		if r := n.W.Refusal; !n.mayMissLog(f.Stream) && (r == nil || !r.LacksName(f.Opened.Topic, f.Stream.Partition)) {
			n.W.Fail(Correctness, "damage", fmt.Sprintf(
				"the broker reported log %s as corrupt, but the simulator had not corrupted that log: %s",
				f.Stream, f.Opened.Damage))
		}
	}
	boot.Futures = found.Futures
	events := []contract.Event{{Kind: contract.EvBoot, Boot: boot}}
	for _, f := range append(found.Logs, found.Missing...) {
		if f.Stream == stream.Metadata {
			boot.Metadata = *f.Opened
		} else {
			events = append(events, contract.Event{Kind: contract.EvOpened, Stream: f.Stream, Opened: f.Opened})
		}
	}
	return events, nil
}

// below is a folder of a file system as a file system of its own.
type below struct {
	fs   vfs.FS
	root string // with a slash
}

func (b below) at(path string) string {
	if path == "" {
		return b.root[:len(b.root)-1]
	}
	return b.root + path
}

func (b below) Open(path string) (vfs.File, error)   { return b.fs.Open(b.at(path)) }
func (b below) Create(path string) (vfs.File, error) { return b.fs.Create(b.at(path)) }
func (b below) Mkdir(path string) error              { return b.fs.Mkdir(b.at(path)) }
func (b below) Rename(from, to string) error         { return b.fs.Rename(b.at(from), b.at(to)) }
func (b below) Remove(path string) error             { return b.fs.Remove(b.at(path)) }
func (b below) List(path string) ([]string, error)   { return b.fs.List(b.at(path)) }
func (b below) SyncDir(path string) error            { return b.fs.SyncDir(b.at(path)) }
func (b below) Free() (int64, error)                 { return b.fs.Free() }
func (b below) Total() (int64, error)                { return b.fs.Total() }
func (b below) Lock(path string) (vfs.File, error)   { return b.fs.Lock(b.at(path)) }

// SyncsAll returns false, because a node with several log directories simulates file systems that ignore syncfs.
func (b below) SyncsAll() bool { return false }

// SyncAll reports success and makes nothing durable, as a FUSE file system may.
func (b below) SyncAll() error { return nil }

// DirOf finds the directory of a partition; nil while its topic is not known, or it is not made.
func (n *Node) DirOf(topic string, partition int32) *LogDir {
	if t, ok := n.topic(topic); ok {
		return n.P.Where[stream.ID{Topic: t.ID, Partition: partition}]
	}
	return nil
}

// topic finds a topic in the metadata that the node has published.
func (n *Node) topic(name string) (*image.Topic, bool) {
	if n.P.View.Image == nil {
		return nil, false
	}
	return n.P.View.Image.Topic(name)
}
