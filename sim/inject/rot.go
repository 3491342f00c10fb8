package inject

import (
	"bytes"
	"path"
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/disk/segment/formats"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
)

// filesOf lists the files on the platter that a kind of rot can hit.
func filesOf(n *cluster.Node, k scenario.FaultKind) (paths []string) {
	for i := range n.W.Opt.Dirs {
		root := n.Disk.Root(i)
		names, _ := n.Disk.DurableNames(strings.TrimSuffix(root, "/"))
		for _, name := range names {
			if k.CorruptsFile(name) {
				paths = append(paths, root+name)
			}
			inner, _ := n.Disk.DurableNames(root + name)
			for _, file := range inner {
				if k.CorruptsFile(file) {
					paths = append(paths, root+name+"/"+file)
				}
			}
		}
	}
	return paths
}

// spoilFile has a file rot: at rest, or when the power fails next.
func spoilFile(n *cluster.Node, k scenario.FaultKind, b *cluster.Strike) bool {
	if b.Small%3 == 0 {
		n.AwaitsLoss = append(n.AwaitsLoss, cluster.DeferredFault{Kind: k, Blow: *b})
		return false
	}
	_, hit := SpoilNow(n, k, b)
	return hit
}

// spoilAtLoss has files rot with which the power failed.
func spoilAtLoss(n *cluster.Node) {
	for i := range n.AwaitsLoss {
		a := &n.AwaitsLoss[i]
		if _, hit := SpoilNow(n, a.Kind, &a.Blow); hit {
			n.W.Reach(mark.RotAtLoss)
			n.W.RecordFault(a.Kind, n.Name)
		}
	}
	n.AwaitsLoss = nil
}

// SpoilNow turns a few bits of a file, or makes a sector's part of it zeros or anything.
func SpoilNow(n *cluster.Node, k scenario.FaultKind, b *cluster.Strike) (file string, hit bool) {
	draw, at := b.RNG.Uint64(), b.RNG.Uint64()
	noise := prngBytes(b, sector)
	paths := filesOf(n, k)
	if len(paths) == 0 {
		return file, false
	}
	file = paths[draw%uint64(len(paths))]
	was, _ := n.Disk.DurableData(file)
	if len(was) == 0 || grows(n, file) {
		return file, false
	}
	is := slices.Clone(was)
	if from := int(at % uint64(len(is))); b.Half {
		for i := range 1 + b.Small%3 {
			turn(is, (from+i*(b.Small%7))%len(is), at>>(32+3*i)&7, strings.HasSuffix(file, "leader-epoch-checkpoint"))
		}
	} else {
		for i := from / sector * sector; i < min((from/sector+1)*sector, len(is)); i++ {
			if is[i] = noise[i%sector]; b.Small%2 == 0 {
				is[i] = 0
			}
		}
	}
	if (damage{path: file, effect: wrong, bytes: is}).hitOtherFile(n) != injected {
		return file, false
	}
	if isUnreadable(n, b) && !k.IsLast() {
		start := int64(at%uint64(len(is))) / sector * sector
		makeUnreadable(n, file, start, min(start+sector, int64(len(is))))
	}
	return file, true
}

// turn turns a bit of a byte; of a digit in a text one of those that mostly make another digit of it, so that the text can still be read.
func turn(p []byte, at int, bit uint64, text bool) {
	if text && p[at] >= '0' && p[at] <= '9' {
		bit %= 3
	}
	p[at] ^= 1 << bit
}

// grows reports whether a process has an index mapped that it adds to. Its pages are dirty: what the platter has of them is not read again.
func grows(n *cluster.Node, file string) bool {
	if n.P == nil || !scenario.IndexRot.CorruptsFile(file) {
		return false
	}
	folder := path.Dir(file)
	names, _ := n.Disk.DurableNames(folder)
	logs := oracle.WrittenFiles(folder, names)
	return len(logs) == 0 || strings.TrimSuffix(strings.TrimSuffix(logs[len(logs)-1], ".next"), ".log") == strings.TrimSuffix(file, path.Ext(file))
}

// keepsChecksum reports whether a damaged text file still has the name of its checksum. The answer does not depend on
// the broker's parser, which could otherwise hide its own bug from the simulator.
func keepsChecksum(damaged []byte) bool {
	return bytes.Contains(damaged, []byte("\n"+contract.ChecksumTopic+" ")) ||
		bytes.Contains(damaged, []byte(`,"odradekChecksum":`))
}

// tells reports whether the format can tell what a file has become from what it was, or it does no harm.
func tells(n *cluster.Node, file string, was, is []byte) bool {
	if strings.HasSuffix(file, ".snapshot") && alone(n, file) {
		return false
	}
	switch path.Base(file) {
	case contract.RecoveryPointCheckpoint, contract.HighWatermarkCheckpoint:
		return saysNoMore(was, is)
	case contract.LogStartCheckpoint:
		_, err := contract.ParseCheckpoint(is)
		return err != nil
	case "meta.properties":
		before, _ := formats.ParseProperties(was)
		after, err := formats.ParseProperties(is)
		return err != nil || after == before || after.NodeID != before.NodeID ||
			n.W.Opt.Dirs > 1 && after.ClusterID != before.ClusterID
	// a damaged last line may be one that was never written to its end: if it struck a stream, that one is looked for
	// again
	case formats.StreamsFile:
		before, _, _, _ := formats.ParseStreams(was)
		after, _, _, err := formats.ParseStreams(is)
		return err != nil || !slices.ContainsFunc(after,
			func(s formats.ListedStream) bool { return !slices.Contains(before, s) })
	case "quorum-state":
		before, _ := image.ParseQuorumState(was)
		after, err := image.ParseQuorumState(is)
		return err != nil || after.Epoch <= before.Epoch
	}
	return true
}

// alone reports whether a snapshot is all that tells of producers: what their batches were in is deleted.
func alone(n *cluster.Node, snapshot string) bool {
	folder := path.Dir(snapshot)
	names, _ := n.Disk.DurableNames(folder)
	logs := oracle.LogFiles(folder, names)
	return len(logs) > 0 && oracle.BaseOffset(logs[0]) > 0 &&
		strings.TrimSuffix(path.Base(snapshot), ".snapshot") <= strings.TrimSuffix(path.Base(logs[0]), ".log")
}

// saysNoMore reports whether a checkpoint cannot be read, or says of no partition more than it did: then more is read at a start, and no more.
func saysNoMore(was, is []byte) bool {
	before, _ := contract.ParseCheckpoint(was)
	after, err := contract.ParseCheckpoint(is)
	if err != nil {
		return true
	}
	for _, a := range after {
		if !slices.ContainsFunc(before, func(b contract.CheckpointEntry) bool {
			return a.Topic == b.Topic && a.Partition == b.Partition && a.Offset <= b.Offset
		}) {
			return false
		}
	}
	return true
}

// Rot of what lies beside the logs. An index, the state of a log and most checkpoints can be made anew from the log or done without, and nobody must notice. The
// rest says whose a directory is and what was promised: damaged, it stops the start with a reason that names the file, and these runs end there.
//
// What Kafka's text files cannot tell from good text, for they have no CRC, is not drawn: see docs/FAULTS.md.
