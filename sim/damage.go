package sim

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/vfs/memory"
	"odradek/sim/mark"
	"odradek/sim/oracle"
)

// Damage is what a disk does to bytes that it had: rot, and writes of others that land on them. With one copy they are lost. The promise is that this is found
// and told, that everything else is served, and that nothing is served in their place. So the world knows which offsets were hit, and the ledger excuses these
// and no others.
//
// What Kafka's format cannot tell from good bytes is outside the promise and is not drawn: see docs/FAULTS.md.

// sector is the unit in which disks write.
const sector = 512

// place of a batch on the platter.
type Stored struct {
	Path     string
	Pos, End int64
	Batch    record.Batch
	Last     bool // in the last file of its log
}

// partitionDraw draws a partition of a client's topic.
func (w *Injector) partitionDraw(b *Strike) (topic int, partition int32) {
	topic = b.RNG.IntN(len(w.Opt.Topics))
	return topic, int32(b.RNG.IntN(int(w.Opt.Topics[topic].Partitions)))
}

// LogPaths returns the paths of a partition's log files on the platter, in order of their offsets.
func (n *Node) LogPaths(topic string, partition int32) []string {
	folder := n.Disk.FolderOf(fmt.Sprintf("%s-%d", topic, partition))
	names, _ := n.Disk.DurableNames(folder)
	return oracle.LogFiles(folder, names)
}

// BatchesOf returns what the platter has of logs: whole batches, as processes see them, too.
func (n *Node) BatchesOf(paths []string) (all []Stored) {
	for i, path := range paths {
		data, _ := n.Disk.DurableData(path)
		seen, err := n.Disk.Peek(path)
		if err != nil {
			continue // its name is about to change
		}
		pos := int64(0)
		for it := record.Batches(data); it.Next(); {
			b := it.Batch
			end := pos + int64(b.Size)
			if b.CheckCRC() == nil && end <= int64(len(seen)) && bytes.Equal(data[pos:end], seen[pos:end]) {
				b.Data = nil
				all = append(all, Stored{path, pos, end, b, i == len(paths)-1})
			}
			pos = end
		}
	}
	return all
}

// victim draws a batch of a partition that the platter has.
func (w *Injector) victim(n *Node, b *Strike) (topic int, partition int32, v Stored, ok bool) {
	topic, partition = w.partitionDraw(b)
	draw := b.RNG.Uint64()
	all := n.BatchesOf(n.LogPaths(w.Opt.Topics[topic].Name, partition))
	if len(all) == 0 {
		return topic, partition, v, false
	}
	return topic, partition, all[draw%uint64(len(all))], true
}

// Rot turns a few bits of a batch, or makes its part of a sector anything.
func (w *Injector) Rot(n *Node, b *Strike) bool {
	topic, partition, v, ok := w.victim(n, b)
	noise := prngBytes(b, sector)
	at := uint64(b.Size)
	if !ok {
		return false
	}
	data, _ := n.Disk.DurableData(v.Path)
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

func prngBytes(b *Strike, n int) []byte {
	p := make([]byte, n)
	b.RNG.Bytes(p)
	return p
}

// misdirect has a sector of another file, or of elsewhere in the same, land on a sector of a log.
func (w *Injector) misdirect(n *Node, b *Strike) bool {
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
func overwrite(n *Node, topic int, partition int32, v *Stored, at int64, bad []byte) bool {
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
		unwritten := v.Last && (length || readsUnwritten(after, pos, end))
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
	if err := n.Disk.Corrupt(v.Path, at, bad); err != nil {
		return false // processes see another file under that name
	}
	n.Harmed(topic, partition, Harm{Path: v.Path, At: at, From: from, Bad: slices.Clone(bad), Hit: batches})
	part := n.W.Ledger.Part(topic, partition)
	part.Posed = append(part.Posed, posed...)
	for _, h := range hit {
		n.W.Ledger.Hurt(topic, partition, h)
		n.W.Note(n.Name, fmt.Sprintf("damaged: %s-%d offsets %d to %d (%s at %d)", t, partition, h.From, h.To,
			v.Path, at))
	}
	return len(hit) > 0
}

// floor is the offset below which the checkpoint files on the platter say that all of a partition was durable: what the next start goes by. Where those may rot it
// says nothing.
func floor(n *Node, topic string, partition int32) (floor record.Offset) {
	if n.W.Opt.Faults[CheckpointRot] > 0 {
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
func mayRead(n *Node, op memory.Op, p []byte) {
	k := StaleRead
	if n.Armed[MisdirectedRead] {
		k = MisdirectedRead
	}
	if !n.Armed[k] || !n.Serving() || n.Recovers || !strings.HasSuffix(op.Path, ".log") || len(p) < record.HeaderSize {
		return
	}
	topic, partition, ok := n.W.PartOf(op.Path)
	if !ok {
		return
	}
	wrong := make([]byte, len(p)) // stale: as it was before anything was written
	if k == MisdirectedRead {
		data, _ := n.Disk.Peek(op.Path)
		from := int64(n.Keep) % int64(len(data)) / sector * sector
		copy(wrong, data[from:])
	} else {
		keep := int64(n.Keep) % int64(len(p))
		copy(wrong, p[:max(keep-(op.Off+keep)%sector, 0)])
	}
	if it := record.Batches(wrong); bytes.Equal(wrong, p) || it.Next() && it.Batch.CheckCRC() == nil && k == MisdirectedRead {
		return // a reader could take it for good
	}
	place := fmt.Sprintf("%s %d", op.Path, op.Off)
	if n.Misread[place] == misreadMost {
		return
	}
	n.Misread[place]++
	copy(p, wrong)
	n.Disarm(k)
	n.W.Ledger.Part(topic, partition).Doubts++
}

// PartOf finds whose log a path is.
func (w *World) PartOf(path string) (topic int, partition int32, ok bool) {
	parts := strings.Split(path, "/")
	if len(parts) < 2 {
		return 0, 0, false
	}
	for i := range w.Opt.Topics {
		t := &w.Opt.Topics[i]
		for p := range t.Partitions {
			if parts[len(parts)-2] == fmt.Sprintf("%s-%d", t.Name, p) {
				return i, p, true
			}
		}
	}
	return 0, 0, false
}

// checkLost compares what recovery calls lost with what was hit: nothing else may be, and of a durable topic no offset that was hit may be given out again.
func (n *Node) checkLost(root, folder string, o *contract.Opened) {
	topic, partition, ok := n.W.PartOf(folder + "/")
	if !ok {
		if r := n.W.Refusal; len(o.Lost) > 0 && (r == nil || !r.Rotten) {
			n.W.Fail(Correctness, "damage", fmt.Sprintf("%s: offsets %d to %d: %s", folder, o.Lost[0].From, o.Lost[0].To, o.Lost[0].Why))
		}
		return
	}
	p := n.W.Ledger.Part(topic, partition)
	n.W.mended(topic, partition)
	known := slices.DeleteFunc(slices.Clone(o.Lost), func(x contract.OffsetRange) bool { return !p.emptied(x) })
	if p.HurtHere(n) {
		p.foundLost(o.Lost)
	}
	for _, x := range o.Lost {
		n.W.Reach(mark.LostRange)
		if x.From >= x.To {
			n.W.Fail(Correctness, "damage", fmt.Sprintf("%s: offsets from %d to %d are called lost, which are none: %s", folder, x.From, x.To, x.Why))
		}
		if x.To == o.LogEnd {
			n.W.Reach(mark.LostAtEnd)
		}
		if at, bad := p.unexplained(x); bad && !slices.Contains(known, x) || !p.HurtHere(n) {
			n.W.Fail(Correctness, "damage", fmt.Sprintf("%s: offset %d is called lost, and nothing has hit it: %s", folder, at, x.Why))
			return
		}
		// What was not hit was never acknowledged: a reader finds nothing there.
		p.Damaged = append(p.Damaged, oracle.Span{From: x.From, To: x.To})
	}
	if n.W.Alone() {
		n.W.ClientHooks.OnLogRecovered(topic, partition, o.LogStart, o.LogEnd)
	}
	if !n.W.Opt.Topics[topic].Durable() || !p.HurtHere(n) || p.hurtElsewhere(root) {
		return
	}
	for _, h := range p.Damaged {
		if o.LogEnd < min(h.To, p.AckedEnd) {
			n.W.Fail(Correctness, "damage", fmt.Sprintf("%s: offsets %d to %d were hit, and the log now ends at "+
				"%d: they will be given out again", folder, h.From, h.To, o.LogEnd))
		}
	}
}

// unexplained finds an offset in a range called lost that was acknowledged and not hit.
func (p *partLedger) unexplained(x contract.OffsetRange) (record.Offset, bool) {
	for at := x.From; at < min(x.To, p.AckedEnd); at++ {
		to, hit := p.DamagedAt(at)
		if !hit {
			return at, true
		}
		at = to - 1
	}
	return 0, false
}

// Hurt enters offsets that damage has hit.
func (l *ledger) Hurt(topic int, partition int32, s oracle.Span) {
	p := l.Part(topic, partition)
	for _, h := range p.Damaged {
		// One good batch between two damaged ones: where no header is left behind it, nothing tells it from the contents of a record.
		for _, between := range []oracle.Span{{From: h.To, To: s.From}, {From: s.To, To: h.From}} {
			if n := between.To - between.From; n > 0 && n <= l.batchMost {
				p.Damaged = append(p.Damaged, between)
			}
		}
	}
	p.Damaged = append(p.Damaged, s)
}

// HurtFrom reports whether anything at or behind an offset was hit.
func (p *partLedger) HurtFrom(offset record.Offset) bool {
	return slices.ContainsFunc(p.Damaged, func(h oracle.Span) bool { return h.To > offset })
}

// hurtIn reports whether a partition was hit.
func (n *Node) hurtIn(topic string, partition int32) bool {
	p := n.W.Ledger.Named(topic, partition)
	return p != nil && p.HurtHere(n)
}

// Named finds a partition; nil if no client's ledger has it.
func (l *ledger) Named(topic string, partition int32) *partLedger {
	for i := range l.topics {
		if l.w.Opt.Topics[i].Name == topic && int(partition) < len(l.topics[i]) {
			return &l.topics[i][partition]
		}
	}
	return nil
}

// ledgerOf finds the partition of a stream; nil if no client's ledger has it.
func (n *Node) ledgerOf(id stream.ID) *partLedger {
	if n.P.View.Image == nil {
		return nil
	}
	t, ok := n.P.View.Image.TopicByID(id.Topic)
	if !ok {
		return nil
	}
	return n.W.Ledger.Named(t.Name, id.Partition)
}
