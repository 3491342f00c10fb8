package inject

import (
	"bytes"
	"fmt"
	"path"
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
	"odradek/sim/cluster"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
)

// hitSegment damages a segment file, and records the batches that it destroys. Only those may be reported as lost.
func (d damage) hitSegment(n *cluster.Node) verdict {
	dir := path.Dir(d.path)
	if strings.HasSuffix(dir, "-future") { // the atlas follows damage by its path
		return skipped
	}
	survey := d.surveyBytes
	if d.effect.shortens() {
		survey = d.surveyLength
	}
	loss, v := survey(n)
	if v != injected {
		return v
	}
	data, _ := n.Disk.DurableData(d.path)
	intact := slices.Clone(data[d.at:d.end()])
	if !n.MayHurt(dir, loss.harm.Hit) || len(loss.harm.Hit) == 0 || !d.apply(n) {
		return skipped
	}
	n.KeepCached(d.path, d.at, intact, d.bytes)
	n.Harmed(dir, loss.harm)
	part := n.W.Ledger.In(dir)
	part.Posed = append(part.Posed, loss.posed...)
	part.Altered = append(part.Altered, loss.altered...)
	for _, s := range loss.offsets {
		n.W.Ledger.RecordCorruption(dir, s)
		n.W.Note(n.Name, fmt.Sprintf("damaged: %s offsets %d to %d (%s at %d)", path.Base(dir), s.From, s.To, d.path,
			d.at))
	}
	return injected
}

// segmentLoss is what a damage would destroy.
type segmentLoss struct {
	harm    cluster.Harm
	offsets []oracle.Span
	altered []oracle.Batch // the corrupt headers that can still be parsed
	posed   []oracle.Span  // the offsets that corrupt headers claim
}

func (l *segmentLoss) add(b record.Batch) {
	b.Data = slices.Clone(b.Data)
	l.harm.Hit = append(l.harm.Hit, b)
}

// surveyBytes finds the batches that a damage overwrites.
func (d damage) surveyBytes(n *cluster.Node) (loss segmentLoss, _ verdict) {
	data, _ := n.Disk.DurableData(d.path)
	after, isActive := d.result(data), nextSegment(n, d.path) == record.NoOffset
	failsAppends := d.effect == unreadable && isActive && len(d.bytes) < vfs.Block
	if failsAppends || makesBatch(data, after, int(d.at), len(d.bytes)) {
		return loss, skipped
	}
	loss.harm = cluster.Harm{Path: d.path, At: d.at, Bad: slices.Clone(d.bytes)}
	var pos, end int64
	for it := record.Batches(data); it.Next(); pos = end {
		b := it.Batch
		end = pos + int64(b.Size)
		if bytes.Equal(after[pos:end], data[pos:end]) {
			continue
		}
		if b.CheckCRC() != nil {
			return loss, skipped
		}
		// Unreadable bytes never resemble a torn write, and below the floor everything is known to be written.
		newLength := !bytes.Equal(after[pos+8:pos+12], data[pos+8:pos+12])
		looksTorn := isActive && d.effect != unreadable && (newLength || readsUnwritten(after, pos, end))
		if looksTorn && b.NextOffset() > floor(n, path.Dir(d.path)) {
			if len(loss.harm.Hit) > 0 { // recovery would not read the first of the damaged batches
				return loss, skipped
			}
			return loss, losesEnd
		}
		if len(loss.harm.Hit) == 0 {
			loss.harm.From = pos
		}
		loss.add(b)
		loss.offsets = append(loss.offsets, oracle.Span{From: b.BaseOffset, To: b.NextOffset()})
		if h, err := record.ParseHeader(after[pos:]); err == nil && oracle.BatchOf(&h) != oracle.BatchOf(&b) {
			loss.altered = append(loss.altered, oracle.BatchOf(&h))
			if h.BaseOffset != b.BaseOffset {
				loss.posed = append(loss.posed, oracle.Span{From: h.BaseOffset, To: h.NextOffset()})
			}
		}
	}
	if d.end() > end { // what follows was not written yet, or was hit before
		return loss, skipped
	}
	if d.effect == unreadable && len(loss.offsets) > 0 { // a block has many batches, which are lost together
		loss.offsets = []oracle.Span{loss.harm.Offsets()}
	}
	return loss, injected
}

// surveyLength finds the batches that are lost if a segment is cut short or removed.
func (d damage) surveyLength(n *cluster.Node) (loss segmentLoss, _ verdict) {
	next := nextSegment(n, d.path)
	if next == record.NoOffset {
		return loss, losesEnd
	}
	size := labelledSize(n, d.path)
	loss.harm = cluster.Harm{Path: d.path, At: d.at, Size: size}
	lost, intactBytes := oracle.Span{From: oracle.BaseOffset(d.path), To: next}, int64(0)
	for _, s := range n.BatchesOf([]string{d.path}) {
		intactBytes += s.End - s.Pos
		if s.End <= d.at {
			lost.From = s.Batch.NextOffset()
		} else {
			loss.add(s.Batch)
		}
	}
	if size == 0 || intactBytes != size {
		return loss, skipped
	}
	loss.offsets = []oracle.Span{lost}
	return loss, injected
}

// nextSegment returns the base offset of the durable segment that follows a segment file, or NoOffset.
func nextSegment(n *cluster.Node, file string) record.Offset {
	names, _ := n.Disk.DurableNames(path.Dir(file))
	for _, other := range oracle.LogFiles(path.Dir(file), names) {
		if other > file {
			return oracle.BaseOffset(other)
		}
	}
	return record.NoOffset
}

// labelledSize returns the size in the label of a closed segment, or 0 if there is no such label.
func labelledSize(n *cluster.Node, file string) int64 {
	names, _ := n.Disk.Names(path.Dir(file))
	for _, name := range names {
		l, ok := formats.ParseLabel(name)
		isClosed := ok && l.Kind == formats.LabelClosed && l.Size > 0
		if isClosed && l.Base == oracle.BaseOffset(file) && nextSegment(n, file) != record.NoOffset {
			return l.Size
		}
	}
	return 0
}

// floor returns the offset below which the durable checkpoint files prove that a partition was written. It is 0 if
// the fault checkpoint rot may damage those files later.
func floor(n *cluster.Node, dir string) (floor record.Offset) {
	if n.W.Opt.Faults[scenario.CheckpointRot] > 0 {
		return 0
	}
	topic, partition := cluster.SplitPartitionDir(dir)
	for i := range n.W.Opt.Dirs {
		root := n.Disk.Root(i)
		if _, here := n.Disk.DurableNames(root + path.Base(dir)); !here {
			continue
		}
		for _, name := range []string{contract.RecoveryPointCheckpoint, contract.HighWatermarkCheckpoint} {
			text, _ := n.Disk.DurableData(root + name)
			entries, _ := contract.ParseCheckpoint(text)
			for _, e := range entries {
				if e.Topic == topic && e.Partition == partition {
					floor = max(floor, e.Offset)
				}
			}
		}
	}
	return floor
}

// makesBatch reports whether a change of size bytes at a position creates a valid batch. Its header may begin before
// that position.
func makesBatch(data, after []byte, at, size int) bool {
	for i := max(0, at-record.HeaderSize+1); i < at+size && len(after)-i >= record.HeaderSize; i++ {
		if after[i+16] != 2 {
			continue
		}
		it := record.Batches(after[i:])
		if it.Next() && it.Batch.CheckCRC() == nil && !bytes.Equal(it.Batch.Data, data[i:i+int(it.Batch.Size)]) {
			return true
		}
	}
	return false
}

// readsUnwritten reports whether a sector's part of a batch is all zeros, as it is where a write was lost (decision 2).
func readsUnwritten(data []byte, pos, end int64) bool {
	for at := pos; at < end; at = (at/sector + 1) * sector {
		if len(bytes.Trim(data[at:min((at/sector+1)*sector, end)], "\x00")) == 0 {
			return true
		}
	}
	return false
}
