package inject

import (
	"path"
	"slices"
	"unicode"

	"odradek/core/base/prng"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// This file injects the races that corrupt a file just before the broker reads it. Corruption at a random time and
// place is mostly overwritten or deleted before that.

// rotBeforeRecovery flips a bit in one small file of each partition. It takes the newest file of its kind, because
// recovery relies on that one.
func (w *Injector) rotBeforeRecovery(n *cluster.Node) {
	if w.ActiveRace() != scenario.RotAtStart || n.RoomAt > 0 {
		return
	}
	for _, dir := range partitionDirs(n) {
		_, _, ofClient := w.PartOf(dir + "/")
		if !ofClient || len(n.LogPaths(cluster.SplitPartitionDir(dir))) == 0 {
			continue
		}
		kind := scenario.Pick(&w.raceRNG, indexFile, snapshotFile, snapshotFile, epochFile, epochFile, topicIDFile)
		file, data := newestFile(n, dir, kind)
		if len(data) == 0 || n.Disk.Rotten[file] { // Two flips could fit each other.
			continue
		}
		at, flipped := plausibleFlip(&w.raceRNG, data, kind == epochFile || kind == topicIDFile)
		if w.hit(n, kind, damage{path: file, effect: wrong, at: int64(at), bytes: []byte{flipped}}) == injected {
			w.RecordFault(scenario.StorageFault, n.Name)
		}
	}
}

// newestFile returns the last file of a kind in a partition directory that has durable contents and no longer grows.
func newestFile(n *cluster.Node, dir string, kind fileKind) (file string, data []byte) {
	names, _ := n.Disk.DurableNames(dir)
	for _, name := range slices.Backward(names) {
		file = path.Join(dir, name)
		if kindOf(name) != kind || grows(n, file) {
			continue
		}
		if data, _ = n.Disk.DurableData(file); len(data) > 0 {
			return file, data
		}
	}
	return "", nil
}

// newestEntryBytes is about the size of the last entry of a producer snapshot, and of the last few of other files.
const newestEntryBytes = 46

// plausibleFlip chooses a byte near the end of a file, and returns it with one bit flipped. In a text, it turns a digit
// into a digit or a letter into a letter if it can, so that only a comparison with other data reveals the change.
func plausibleFlip(rng *prng.Source, data []byte, isText bool) (at int, flipped byte) {
	const attempts = 16
	for range attempts {
		at = len(data) - 1 - rng.IntN(min(len(data), newestEntryBytes))
		flipped = data[at] ^ 1<<rng.IntN(4)
		bothAre := func(class func(rune) bool) bool { return class(rune(data[at])) && class(rune(flipped)) }
		if !isText || bothAre(unicode.IsDigit) || bothAre(unicode.IsLetter) {
			break
		}
	}
	return at, flipped
}

// rotBeforeReads may corrupt the first batch that a fetch is about to read.
func (w *Injector) rotBeforeReads(n *cluster.Node) {
	for i := range n.P.Fx.Jobs {
		job := &n.P.Fx.Jobs[i]
		isFetch := job.Kind == contract.JobLocate && len(job.Locate) > 0 && !job.Locate[0].ByTime
		if !isFetch || w.raceRNG.IntN(2) == 0 {
			continue
		}
		id, from := job.Locate[0].Stream, job.Locate[0].From
		w.later(0, func() { w.zeroBatchAndCrash(n, id, from) })
	}
}

// zeroBatchAndCrash zeroes a batch's part of a sector, so that it resembles a torn write. The node crashes soon after,
// while it may still be recording what it has found.
func (w *Injector) zeroBatchAndCrash(n *cluster.Node, id stream.ID, offset record.Offset) {
	if !n.Serving() || w.Now < w.nextRotAt {
		return
	}
	log, _ := n.P.Core.Look(id)
	all := n.BatchesOf(n.LogPaths(log.Topic, id.Partition))
	i := slices.IndexFunc(all, func(v cluster.BatchLocation) bool { return v.Batch.NextOffset() > offset })
	if i < 0 {
		return
	}
	v := all[i]
	at := max(v.Pos, (v.End-1)/sector*sector)
	d := damage{path: v.Path, effect: zeroed, at: at, bytes: make([]byte, v.End-at)}
	if d.hitSegment(n) != injected {
		return
	}
	w.RecordFault(scenario.BitRot, n.Name)
	w.nextRotAt = w.Now + Second
	w.later(Time(w.raceRNG.N(uint64(300*Millisecond))), func() {
		if n.Strike(scenario.ProcessCrash) {
			w.RecordFault(scenario.ProcessCrash, n.Name)
		}
	})
}
