package inject

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/vfs/memory"
	"odradek/sim/cluster"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
)

// Damage is what a disk does to bytes that it had: rot, and writes of others that land on them. With one copy they are lost. The promise is that this is found
// and told, that everything else is served, and that nothing is served in their place. So the world knows which offsets were hit, and the ledger excuses these
// and no others.
//
// What Kafka's format cannot tell from good bytes is outside the promise and is not drawn: see docs/FAULTS.md.

// sector is the unit in which disks write.
const sector = 512

// partitionDraw draws a partition of a client's topic.
func (w *Injector) partitionDraw(b *cluster.Strike) (topic int, partition int32) {
	topic = b.RNG.IntN(len(w.Opt.Topics))
	return topic, int32(b.RNG.IntN(int(w.Opt.Topics[topic].Partitions)))
}

// victim draws a batch of a partition that the platter has.
func (w *Injector) victim(
	n *cluster.Node, b *cluster.Strike,
) (topic int, partition int32, v cluster.BatchLocation, ok bool) {
	topic, partition = w.partitionDraw(b)
	draw := b.RNG.Uint64()
	all := n.BatchesOf(n.LogPaths(w.Opt.Topics[topic].Name, partition))
	if len(all) == 0 {
		return topic, partition, v, false
	}
	return topic, partition, all[draw%uint64(len(all))], true
}

// Rot turns a few bits of a batch, or makes its part of a sector anything.
func (w *Injector) Rot(n *cluster.Node, b *cluster.Strike) bool {
	topic, partition, v, ok := w.victim(n, b)
	noise := prngBytes(b, sector)
	at := uint64(b.Size)
	if !ok {
		return false
	}
	if isUnreadable(n, b) && loseBlock(n, topic, partition, &v) {
		return true
	}
	data, _ := n.Disk.DurableData(v.Path)
	if it := record.Batches(data[v.End:]); w.Opt.Disks.Harsh && it.Next() {
		both := slices.Clone(data[v.End-2 : v.End+record.HeaderSize])
		both[0] ^= 1  // in the records of this batch
		both[19] ^= 1 // in the CRC of the next one
		return overwrite(n, topic, partition, &v, v.End-2, both)
	}
	bad := slices.Clone(data[v.Pos:v.End])
	if b.Half {
		for range 1 + b.Small%4 {
			// The first four bytes are the upper half of the offset; epoch and the lower half lie outside the CRC and can rot into something good.
			i := at % uint64(len(bad)-8)
			if i >= 4 {
				i += 4
			}
			if i >= 12 && i < 16 {
				i += 4
			}
			bad[i] ^= 1 << (at >> 20 & 7)
			at = at*6364136223846793005 + 1442695040888963407
		}
	} else {
		from := v.Pos + int64(at%uint64(len(bad)))/sector*sector
		for i := range bad {
			if p := v.Pos + int64(i); p/sector == from/sector && (i < 4 || i >= 16) {
				bad[i] = noise[p%sector]
			}
		}
	}
	return overwrite(n, topic, partition, &v, v.Pos, bad)
}

func prngBytes(b *cluster.Strike, n int) []byte {
	p := make([]byte, n)
	b.RNG.Bytes(p)
	return p
}

// misdirect has a sector of another file, or of elsewhere in the same, land on a sector of a log.
func (w *Injector) misdirect(n *cluster.Node, b *cluster.Strike) bool {
	topic, partition, v, ok := w.victim(n, b)
	otherTopic, otherPartition := w.partitionDraw(b)
	draw, at := b.RNG.Uint64(), b.RNG.Uint64()
	if !ok {
		return false
	}
	paths := n.LogPaths(w.Opt.Topics[otherTopic].Name, otherPartition)
	if len(paths) == 0 {
		return false
	}
	from, _ := n.Disk.DurableData(paths[draw%uint64(len(paths))])
	data, _ := n.Disk.DurableData(v.Path)
	first := v.Pos / sector
	to := (first + int64(at%uint64((v.End-1)/sector-first+1))) * sector
	src := int64(draw>>32) % (int64(len(from))/sector + 1) * sector
	size := min(sector, int64(len(from))-src, int64(len(data))-to)
	zeros := make([]byte, record.HeaderSize) // what follows there may complete a batch whose last bytes are zeros, too
	if size <= 0 || holdsBatch(append(slices.Clone(from[src:src+size]), zeros...)) || bytes.Equal(from[src:src+size], data[to:to+size]) {
		return false
	}
	return overwrite(n, topic, partition, &v, to, slices.Clone(from[src:src+size]))
}

// holdsBatch reports whether a whole batch lies anywhere in p.
func holdsBatch(p []byte) bool {
	for i := 0; len(p)-i >= record.HeaderSize; i++ {
		if size := int(int32(binary.BigEndian.Uint32(p[i+8:]))) + record.LogOverhead; p[i+16] != 2 || size < record.HeaderSize || size > len(p)-i {
			continue
		}
		it := record.Batches(p[i:])
		if it.Next() && it.Batch.CheckCRC() == nil {
			return true
		}
	}
	return false
}

// overwrite puts bad over a log's bytes and enters what it hit, if the format can tell: of every batch that changes, the CRC fails; and in the last segment none
// reads as a write that was never made, but below the floor: there everything was written.
func overwrite(n *cluster.Node, topic int, partition int32, v *cluster.BatchLocation, at int64, bad []byte) bool {
	return corruptBatches(n, topic, partition, v, at, bad, false)
}

// corruptBatches implements overwrite. Unreadable bytes may be anywhere, because they never resemble a torn write.
func corruptBatches(n *cluster.Node, topic int, partition int32, v *cluster.BatchLocation, at int64, bad []byte,
	unreadable bool) bool {
	t := n.W.Opt.Topics[topic].Name
	data, _ := n.Disk.DurableData(v.Path)
	after := slices.Clone(data)
	copy(after[at:], bad)
	if makesBatch(data, after, int(at), len(bad)) {
		return false
	}
	var hit, posed []oracle.Span
	var batches []oracle.Batch
	var from, pos, end int64
	for it := record.Batches(data); it.Next(); pos = end {
		b := it.Batch
		if end = pos + int64(b.Size); bytes.Equal(after[pos:end], data[pos:end]) {
			continue
		}
		if len(hit) == 0 {
			from = pos
		}
		length := !bytes.Equal(after[pos+8:pos+12], data[pos+8:pos+12])
		unwritten := v.Last && !unreadable && (length || readsUnwritten(after, pos, end))
		if unwritten && b.NextOffset() > floor(n, t, partition) || b.CheckCRC() != nil {
			return false
		}
		hit, batches = append(hit, oracle.Span{From: b.BaseOffset, To: b.NextOffset()}),
			append(batches, oracle.BatchOf(&b))
		if h, err := record.ParseHeader(after[pos:]); err == nil && h.BaseOffset != b.BaseOffset {
			posed = append(posed, oracle.Span{From: h.BaseOffset, To: h.NextOffset()})
		}
	}
	if at+int64(len(bad)) > end { // what follows was not written yet, or was hit before
		return false
	}
	if strings.Contains(v.Path, "-future/") || !n.MayHurt(topic, partition, batches) { // harms go by their paths
		return false
	}
	intact := slices.Clone(data[at:][:len(bad)])
	if err := n.Disk.Corrupt(v.Path, at, bad); err != nil {
		return false // processes see another file under that name
	}
	n.KeepCached(v.Path, at, intact, bad)
	n.Harmed(topic, partition, cluster.Harm{Path: v.Path, At: at, From: from, Bad: slices.Clone(bad), Hit: batches})
	part := n.W.Ledger.Part(topic, partition)
	part.Posed = append(part.Posed, posed...)
	if unreadable && len(hit) > 0 { // a block has many batches, which are lost together
		hit = []oracle.Span{{From: hit[0].From, To: hit[len(hit)-1].To}}
	}
	for _, h := range hit {
		n.W.Ledger.RecordCorruption(topic, partition, h)
		n.W.Note(n.Name, fmt.Sprintf("damaged: %s-%d offsets %d to %d (%s at %d)", t, partition, h.From, h.To,
			v.Path, at))
	}
	return len(hit) > 0
}

// floor is the offset below which the checkpoint files on the platter say that all of a partition was durable: what the next start goes by. Where those may rot it
// says nothing.
func floor(n *cluster.Node, topic string, partition int32) (floor record.Offset) {
	if n.W.Opt.Faults[scenario.CheckpointRot] > 0 {
		return 0
	}
	for i := range n.W.Opt.Dirs {
		root := n.Disk.Root(i)
		if _, here := n.Disk.DurableNames(fmt.Sprintf("%s%s-%d", root, topic, partition)); !here {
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

// makesBatch reports whether a batch whose CRC holds begins where it did not, now that size bytes at at are others: what stood before them may be the half of a header.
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

// misreadMost is how often one place is read wrongly: once more, and it counts as damaged, which it is not.
const misreadMost = 2

// mayRead makes wrong what a process reads of a log once, if a reader is bound to notice.
func mayRead(n *cluster.Node, op memory.Op, p []byte) {
	k := scenario.StaleRead
	if n.Armed[scenario.MisdirectedRead] {
		k = scenario.MisdirectedRead
	}
	if !n.Armed[k] || !n.Serving() || n.Recovers || !strings.HasSuffix(op.Path, ".log") || len(p) < record.HeaderSize {
		return
	}
	topic, partition, ok := n.W.PartOf(op.Path)
	if !ok {
		return
	}
	wrong := make([]byte, len(p)) // stale: as it was before anything was written
	if k == scenario.MisdirectedRead {
		data, _ := n.Disk.Peek(op.Path)
		from := int64(n.Keep) % int64(max(len(data), 1)) / sector * sector // another process may have removed the file
		copy(wrong, data[from:])
	} else {
		keep := int64(n.Keep) % int64(len(p))
		copy(wrong, p[:max(keep-(op.Off+keep)%sector, 0)])
	}
	if it := record.Batches(wrong); bytes.Equal(wrong, p) ||
		it.Next() && it.Batch.CheckCRC() == nil && k == scenario.MisdirectedRead {
		return // a reader could take it for good
	}
	place := fmt.Sprintf("%s %d", op.Path, op.Off)
	if n.Misread[place] == misreadMost {
		return
	}
	n.Misread[place]++
	copy(p, wrong)
	n.Disarm(k)
	n.RecordFaultyRead(topic, partition)
}
