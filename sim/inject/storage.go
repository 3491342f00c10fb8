package inject

import (
	"path"
	"slices"
	"strings"

	"odradek/core/base/prng"
	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
)

// A storage fault applies a random effect to a random place in a file of a partition, a checkpoint file or the journal.

// fileKind is a class of files. A fault first chooses the class, so that rare files are hit as often as numerous ones.
type fileKind string

const (
	segmentFile    fileKind = "segment"
	indexFile      fileKind = "index"
	txnIndexFile   fileKind = "transaction index"
	snapshotFile   fileKind = "producer snapshot"
	epochFile      fileKind = "leader epochs"
	emptyFile      fileKind = "label or start file"
	topicIDFile    fileKind = "partition.metadata"
	checkpointFile fileKind = "checkpoint"
	journalFile    fileKind = "journal"
)

// kindOf returns the class of a file in a partition directory, or "" if storage faults leave it alone.
func kindOf(name string) fileKind {
	switch {
	case strings.HasSuffix(name, formats.LogSuffix):
		return segmentFile
	case scenario.IndexRot.CorruptsFile(name):
		return indexFile
	case strings.HasSuffix(name, formats.TxnIndexSuffix):
		return txnIndexFile
	case strings.HasSuffix(name, ".snapshot"):
		return snapshotFile
	case name == "leader-epoch-checkpoint":
		return epochFile
	case name == "partition.metadata":
		return topicIDFile
	case formats.IsLabel(name), isStartFile(name):
		return emptyFile
	}
	return ""
}

// storageFile is a file that a storage fault can hit.
type storageFile struct {
	path string
	kind fileKind
}

// storageFiles lists the durable files of a node that a storage fault can hit.
func storageFiles(n *cluster.Node) (files []storageFile) {
	for _, dir := range partitionDirs(n) {
		names, _ := n.Disk.DurableNames(dir)
		if slices.ContainsFunc(names, func(name string) bool { return strings.HasSuffix(name, formats.SwapSuffix) }) {
			continue // recovery is about to replace some of the files
		}
		for _, name := range names {
			// No oracle can follow a coordinator that has lost records.
			if kind := kindOf(name); kind != "" && !(kind == segmentFile && strings.HasPrefix(path.Base(dir), "__")) {
				files = append(files, storageFile{dir + "/" + name, kind})
			}
		}
	}
	for i := range n.W.Opt.Dirs {
		root := n.Disk.Root(i)
		names, _ := n.Disk.DurableNames(strings.TrimSuffix(root, "/"))
		for _, name := range names {
			if strings.HasSuffix(name, "-checkpoint") || name == contract.CleanMark {
				files = append(files, storageFile{root + name, checkpointFile})
			}
		}
		if _, ok := n.Disk.DurableData(root + oracle.JournalFile); ok {
			files = append(files, storageFile{root + oracle.JournalFile, journalFile})
		}
	}
	return files
}

// injectStorageFault damages a file of one node, or a segment of the same partition on every node. The nodes keep
// running, or the damage happens while they are down.
func (w *Injector) injectStorageFault(b *cluster.Strike) {
	rng := prng.FromNumber(w.Opt.Seed, b.RNG.Uint64())
	e := scenario.Pick(&rng, wrong, zeroed, old, unreadable, short, missing)
	file, ok := pickFile(&rng, storageFiles(b.N))
	if !ok {
		return
	}
	nodes := []*cluster.Node{b.N}
	if w.Opt.Storage.AllReplicas && file.kind == segmentFile && b.Half {
		nodes = w.Nodes
	}
	readOnlyAtStart := file.kind == journalFile || file.kind == topicIDFile
	for _, n := range nodes {
		damageFile := func() { w.damageLike(n, file, e, &rng) }
		if !e.shortens() && !readOnlyAtStart && rng.IntN(3) > 0 {
			damageFile()
		} else if n.Strike(scenario.Pick(&rng, scenario.PowerLoss, scenario.CleanRestart)) {
			n.DamageAtStart = damageFile
		}
	}
	w.rememberFiles()
}

// pickFile chooses a segment half of the time, and otherwise any kind of file with equal probability.
func pickFile(rng *prng.Source, files []storageFile) (file storageFile, ok bool) {
	var kinds []fileKind
	for _, f := range files {
		if !slices.Contains(kinds, f.kind) {
			kinds = append(kinds, f.kind)
		}
	}
	if len(kinds) == 0 {
		return file, false
	}
	kind := scenario.Pick(rng, kinds...)
	if slices.Contains(kinds, segmentFile) && rng.IntN(2) == 0 {
		kind = segmentFile
	}
	return scenario.Pick(rng, slices.DeleteFunc(files, func(f storageFile) bool { return f.kind != kind })...), true
}

// placeAttempts is how many places a storage fault tries, because the atlas rules out many of them.
const placeAttempts = 4

// damageLike damages one of the node's files that has the same kind and the same partition as the given file.
func (w *Injector) damageLike(n *cluster.Node, like storageFile, e effect, rng *prng.Source) {
	files := slices.DeleteFunc(storageFiles(n), func(f storageFile) bool {
		inPartition := like.kind != checkpointFile && like.kind != journalFile
		return f.kind != like.kind || inPartition && path.Base(path.Dir(f.path)) != path.Base(path.Dir(like.path))
	})
	for i := 0; i < placeAttempts && len(files) > 0; i++ {
		d := w.drawDamage(n, scenario.Pick(rng, files...).path, e, rng)
		switch w.hit(n, like.kind, d) {
		case injected:
			w.RecordFault(scenario.StorageFault, n.Name)
			return
		case losesEnd:
			if w.loseEnd(n, like.kind, d) {
				return
			}
		}
	}
}

// drawDamage chooses where an effect hits a file. An empty file can only be missing.
func (w *Injector) drawDamage(n *cluster.Node, file string, e effect, rng *prng.Source) damage {
	data, _ := n.Disk.DurableData(file)
	if e == missing || len(data) == 0 {
		return damage{path: file, effect: missing}
	}
	// Zeros fill the rest of a preallocated file.
	pos := int64(rng.IntN(max(len(strings.TrimRight(string(data), "\x00")), 1)))
	switch e {
	case short:
		return damage{path: file, effect: short, at: pos}
	case unreadable:
		return unreadableBlock(n, file, pos)
	}
	d := damage{path: file, effect: e, at: pos / sector * sector}
	d.bytes = make([]byte, min(sector, int64(len(data))-d.at))
	switch earlier := w.earlier[nodeFile{n.ID, file}]; {
	case e == old:
		copy(d.bytes, earlier[min(d.at, int64(len(earlier))):])
	case e == wrong && rng.IntN(2) == 0:
		rng.Bytes(d.bytes)
	case e == wrong:
		d.at, d.bytes = pos, []byte{data[pos] ^ 1<<rng.IntN(8)}
	}
	return d
}

// hit applies a damage to a file of any kind.
func (w *Injector) hit(n *cluster.Node, kind fileKind, d damage) verdict {
	_, err := n.Disk.Peek(d.path)
	isDown := n.P == nil || !n.P.Booted
	switch {
	case err != nil, d.effect.shortens() && !isDown, w.restoring != nil, grows(n, d.path):
		return skipped
	case kind == segmentFile:
		return d.hitSegment(n)
	case kind == journalFile:
		return losesEnd
	case losesEvidence(n, kind, d):
		return skipped
	}
	return d.hitOtherFile(n)
}

// losesEvidence reports whether a file is needed to detect other damage on the same node. A label proves the size of
// its segment and the contents of its transaction index, and the checkpoint files prove the end of the active segment.
// A start file replaces the checkpoint of log start offsets.
func losesEvidence(n *cluster.Node, kind fileKind, d damage) bool {
	switch dir := path.Dir(d.path); kind {
	case emptyFile:
		lostStarts := n.Disk.Rotten[path.Join(dir, "..", contract.LogStartCheckpoint)]
		return lostStarts || n.W.Ledger.In(dir).HurtHere(n) || n.Disk.HasCorruptFile(dir+"/")
	case topicIDFile: // without it, an empty log looks like one that has lost all its files
		return d.effect == missing && len(n.LogPaths(cluster.SplitPartitionDir(dir))) == 0
	}
	losesStarts := path.Base(d.path) == contract.LogStartCheckpoint && lacksStartFile(n)
	return kind == checkpointFile && n.HasHarm() || losesStarts
}

// lacksStartFile reports whether a partition directory has no durable start file.
func lacksStartFile(n *cluster.Node) bool {
	return slices.ContainsFunc(partitionDirs(n), func(dir string) bool {
		names, _ := n.Disk.DurableNames(dir)
		return !strings.Contains(dir, stream.MetadataName) && !slices.ContainsFunc(names, isStartFile)
	})
}

// loseEnd applies a damage after which a stopped node may lack committed records without knowing it. That is the
// restore of an earlier state, so it needs the same conditions, and the oracles treat it as one.
func (w *Injector) loseEnd(n *cluster.Node, kind fileKind, d damage) bool {
	if n.P != nil && n.P.Booted || w.Newest == nil || n.HasHarm() || !w.SparesCopies(n) {
		return false
	}
	r := &restore{kind: scenario.StorageFault, node: n, dir: wholeDisk, incarnations: len(n.Incarnations)}
	if kind != journalFile {
		_, replays := n.Disk.DurableData(path.Join(d.path, "../..", oracle.JournalFile))
		if replays && d.effect.shortens() {
			return false // the replay may leave a hole in the segment, which the atlas would not know
		}
		topic, partition := cluster.SplitPartitionDir(path.Dir(d.path))
		t, exists := w.Newest.Topic(topic)
		if !exists {
			return false
		}
		r.folder, r.part = path.Dir(d.path), stream.ID{Topic: t.ID, Partition: partition}
	}
	isAssigned := len(w.affectedPartitions(r)) > 0
	if !isAssigned || w.includesVoter(r) && len(w.Voters()) < 3 || !w.isSafeToRestore(r) {
		return false
	}
	if w.hasUnpublishedMetadata() || !d.apply(n) {
		return false
	}
	w.Reach(mark.LogEndDamaged)
	if kind == segmentFile {
		n.Disk.DamagedEnds[d.path] = true
	}
	w.restoring, r.copied, n.LostLogEnd = r, true, true
	w.recordRollback(r)
	w.poll(func() bool { return w.advanceRestore(r) })
	return true
}

// hasUnpublishedMetadata reports whether a voter has records that no node has published. They may have removed the
// other replicas from an ISR.
func (w *Injector) hasUnpublishedMetadata() bool {
	return !w.Alone() && slices.ContainsFunc(w.Voters(), func(v *cluster.Node) bool {
		return w.Quorum.EndOf(v.Self()) > w.Newest.Offset()+1
	})
}

// nodeFile names a file of a node.
type nodeFile struct {
	node int32
	path string
}

// rememberFiles copies all files, so that the next storage fault can bring back their earlier contents.
func (w *Injector) rememberFiles() {
	w.earlier = map[nodeFile][]byte{}
	for _, n := range w.Nodes {
		for _, f := range storageFiles(n) {
			data, _ := n.Disk.DurableData(f.path)
			w.earlier[nodeFile{n.ID, f.path}] = slices.Clone(data)
		}
	}
}

func isStartFile(name string) bool { return strings.HasPrefix(name, "odradek-log-start-") }
