package cluster

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/mark"
	"odradek/sim/oracle"
)

// place of a batch on the platter.
type Stored struct {
	Path     string
	Pos, End int64
	Batch    record.Batch
	Last     bool // in the last file of its log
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

// checkLost compares what recovery calls lost with what was hit: nothing else may be, and of a durable topic
// no offset that was hit may be given out again.
func (n *Node) checkLost(root, folder string, o *contract.Opened) {
	topic, partition, ok := n.W.PartOf(folder + "/")
	if !ok {
		if r := n.W.Refusal; len(o.Lost) > 0 && (r == nil || !r.Rotten) {
			n.W.Fail(Correctness, "damage",
				fmt.Sprintf("%s: log recovery reported offsets %d to %d as lost, but the simulator had not corrupted "+
					"those offsets: %s",
					folder, o.Lost[0].From, o.Lost[0].To, o.Lost[0].Why))
		}
		return
	}
	if hasStaleCopy(n, n.W.Opt.Topics[topic].Name, partition) {
		if len(o.Lost) > 0 {
			n.W.Reach(mark.ShortLogFound)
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
			n.W.Fail(Correctness, "damage", fmt.Sprintf(
				"%s: log recovery reported a loss of data, but the reported offset range %d to %d is empty: %s",
				folder, x.From, x.To, x.Why))
		}
		if x.To == o.LogEnd {
			n.W.Reach(mark.LostAtEnd)
		}
		if at, bad := p.unexplained(x); bad && !slices.Contains(known, x) || !p.HurtHere(n) {
			n.W.Fail(Correctness, "damage",
				fmt.Sprintf(
					"%s: log recovery reported offset %d as lost, but the simulator had not corrupted that offset: %s",
					folder, at, x.Why))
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
			n.W.Fail(Correctness, "damage", fmt.Sprintf("%s: offsets %d to %d were corrupted, and after recovery the "+
				"log ends at %d, so new records would reuse acknowledged offsets",
				folder, h.From, h.To, o.LogEnd))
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
		// One good batch between two damaged ones: where no header is left behind it, nothing tells it from
		// the contents of a record.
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
	return p != nil && p.HurtHere(n) || hasStaleCopy(n, topic, partition)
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
