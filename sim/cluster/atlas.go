package cluster

import (
	"bytes"
	"fmt"
	"path"
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/mark"
	"odradek/sim/oracle"
)

// The fault atlas of several nodes: of every batch that a disk damages another replica that may come to lead has a good copy, and of a partition one replica is damaged at a time, until
// that damage is gone. So whatever is lost is a bug: what a start finds damaged is copied anew from others. What no start has found yet is refused to readers, as on one copy.

// Harm is damage that lies on a platter.
type Harm struct {
	Path string
	At   int64
	From int64 // where the first batch that it hit begins
	Bad  []byte
	Hit  []oracle.Batch
	told bool // a start has found it

	// A file that was removed or cut short at At has no Bad bytes.
	Size  int64  // before the fault
	Label string // the path of the segment's label, which tells it from a later segment of the same name
}

// persistsOn reports whether a node's disk still has the damage.
func (h *Harm) persistsOn(n *Node) bool {
	data, _ := n.Disk.DurableData(h.Path)
	if h.Label == "" {
		return h.liesIn(data)
	}
	_, labelled := n.Disk.DurableData(h.Label)
	return labelled && int64(len(data)) < h.Size
}

// liesIn reports whether a log file is damaged still. The journal may have written a part of it again: what it hit is whole when the batches up to behind it are.
func (h *Harm) liesIn(data []byte) bool {
	end := h.At + int64(len(h.Bad))
	if int64(len(data)) < end || bytes.Equal(data[h.At:end], h.Bad) {
		return int64(len(data)) >= end
	}
	badFrom := func(pos int64) bool {
		for it := record.Batches(data[pos:]); pos < end && it.Next() && it.Batch.CheckCRC() == nil; {
			pos += int64(it.Batch.Size)
		}
		return pos < end && len(bytes.Trim(data[pos:end], "\x00")) > 0
	}
	return badFrom(0) && badFrom(h.From) // other damage may lie before it
}

// HurtHere reports whether damage lies in a partition on a node.
func (p *partLedger) HurtHere(n *Node) bool {
	return len(p.Damaged) > 0 && (n.W.Alone() || p.HurtBy == n)
}

// hurtElsewhere reports whether all damage lies in other directories than one: in the folder that an
// earlier replica has left, whose directory was down when it moved away.
func (p *partLedger) hurtElsewhere(root string) bool {
	here := func(h Harm) bool { return strings.HasPrefix(h.Path, root) }
	return len(p.harms) > 0 && !slices.ContainsFunc(p.harms, here)
}

// streamOf finds a partition of a client's topic in the newest metadata.
func (w *World) streamOf(topic int, partition int32) (stream.ID, bool) {
	if w.Newest == nil {
		return stream.ID{}, false
	}
	t, ok := w.Newest.Topic(w.Opt.Topics[topic].Name)
	if !ok || int(partition) >= len(t.Partitions) {
		return stream.ID{}, false
	}
	return stream.ID{Topic: t.ID, Partition: partition}, true
}

// MayHurt reports whether others can do without batches of a node's replica: somebody who may come to lead has each of them on its platter, and nothing else of the partition is damaged. They
// are committed, and so is a good one behind them: where a log's end is damaged nobody can tell what it held, and if all others have left the ISR meanwhile nobody can come back.
func (n *Node) MayHurt(topic int, partition int32, batches []oracle.Batch) bool {
	w := n.W
	if w.Alone() { // Transactional applications cannot finish without every record of their input.
		return topic > 0 || w.Opt.Txns.Version == 0
	}
	if len(batches) == 0 {
		return false // the blow leaves every byte as it was
	}
	w.mended(topic, partition)
	id, ok := w.streamOf(topic, partition)
	part := w.Ledger.Part(topic, partition)
	if !ok || len(part.harms) > 0 && part.HurtBy != n {
		return false
	}
	if n.isSwapping(id) {
		return false // judges look at the new file when the core hears of it
	}
	if n.RotsTail {
		return !slices.ContainsFunc(batches,
			func(b oracle.Batch) bool { return !w.Replicas.HasOtherCopy(id, b, n.Self()) })
	}
	all := n.BatchesOf(n.LogPaths(w.Opt.Topics[topic].Name, partition))
	last := batches[len(batches)-1]
	if !slices.ContainsFunc(all, func(s BatchLocation) bool {
		return s.Batch.BaseOffset >= last.Next && w.Replicas.Committed(id, oracle.BatchOf(&s.Batch))
	}) {
		return false
	}
	for _, b := range batches {
		if !w.Replicas.Committed(id, b) || !w.Replicas.HasOtherCopy(id, b, n.Self()) {
			return false
		}
	}
	return true
}

// Harmed enters damage.
func (n *Node) Harmed(topic int, partition int32, h Harm) {
	part := n.W.Ledger.Part(topic, partition)
	if !n.W.Alone() {
		part.harms, part.HurtBy = append(part.harms, h), n
	}
}

// mended forgets damage that is not on the platter any more: its file is gone, or was written anew.
func (w *World) mended(topic int, partition int32) {
	part := w.Ledger.Part(topic, partition)
	if len(part.harms) == 0 {
		return
	}
	part.harms = slices.DeleteFunc(part.harms, func(h Harm) bool {
		return !h.persistsOn(part.HurtBy) && !part.HurtBy.movedAway(&h)
	})
	if len(part.harms) > 0 {
		return
	}
	name := fmt.Sprintf("%s-%d", w.Opt.Topics[topic].Name, partition)
	w.Replicas.ReplicaRecopied(part.HurtBy.Self(), name)
	w.Note(part.HurtBy.Name, "all corrupt data has been repaired in this node's replica of partition "+name)
	w.Reach(mark.ReplicaMended)
	if part.LedDamaged {
		part.Unserved = append(part.Unserved, part.Damaged...)
		part.RepairedIn = int64(w.Events)
	}
	part.Damaged, part.Posed, part.WasHurt, part.MendedAt, part.HurtBy = nil, nil, true, w.Now, nil
	part.retries = nil
}

// movedAway reports whether damage lies in a folder from which a copy in another directory has
// taken over. Judges still compare the two.
func (n *Node) movedAway(h *Harm) bool {
	folder, file := path.Split(h.Path)
	root, name := path.Split(path.Clean(folder))
	names, _ := n.Disk.DurableNames(strings.TrimSuffix(root, "/"))
	return slices.ContainsFunc(names, func(old string) bool {
		if !strings.HasPrefix(old, name+".") || !strings.HasSuffix(old, "-moved") {
			return false
		}
		data, exists := n.Disk.DurableData(root + old + "/" + file)
		if h.Label != "" {
			return exists && int64(len(data)) < h.Size
		}
		return h.liesIn(data)
	})
}

// mendedAll looks at all partitions.
func (w *World) mendedAll() {
	for i := range w.Ledger.topics {
		for p := range w.Ledger.topics[i] {
			w.mended(i, int32(p))
		}
	}
}

// foundLost notes what a start has told of damage: it is to be copied anew. What one start has found the next one need not, if no recovery point was stored between them: the index of
// the segment is good by then.
func (p *partLedger) foundLost(lost []contract.OffsetRange) {
	for i := range p.harms {
		h := &p.harms[i]
		h.told = slices.ContainsFunc(lost, h.within)
	}
}

// within reports whether a range has a batch that was hit.
func (h *Harm) within(x contract.OffsetRange) bool {
	return slices.ContainsFunc(h.Hit, func(b oracle.Batch) bool { return b.Base < x.To && x.From < b.Next })
}

// emptied reports whether a range has damage that a start before has found: the log is being emptied since, and segments behind that damage may be gone.
func (p *partLedger) emptied(x contract.OffsetRange) bool {
	return slices.ContainsFunc(p.harms, func(h Harm) bool { return h.told && h.within(x) })
}

// Unmended says which damage was found and is there still, and which broker has not looked since the power failed last.
func (w *World) Unmended() (text string) {
	w.mendedAll()
	for i, n := range w.Nodes {
		if w.Opt.Nodes[i].Broker && !n.Serving() {
			text += n.Name + " is not serving requests; "
		}
	}
	for i := range w.Ledger.topics {
		for p := range w.Ledger.topics[i] {
			part := &w.Ledger.topics[i][p]
			if part.onlyHurt() {
				continue
			}
			if slices.ContainsFunc(part.harms, func(h Harm) bool { return h.told }) {
				text += fmt.Sprintf("partition %s-%d is still corrupt on node %s; ", w.Opt.Topics[i].Name, p,
					part.HurtBy.Name)
			}
			if _, s, ok := w.Leads(w.Opt.Topics[i].Name, int32(p)); ok && s.HighWatermark < s.LogEnd {
				// with acks=1 it is acknowledged before
				text += fmt.Sprintf("the log of %s-%d ends at offset %d, but the high watermark has reached only %d; ",
					w.Opt.Topics[i].Name, p,
					s.LogEnd, s.HighWatermark)
			}
		}
	}
	return text + w.Unscrubbed()
}

// SparesCopies reports whether no partition is damaged of which a node may have the good copy.
func (w *World) SparesCopies(n *Node) bool {
	w.mendedAll()
	for i := range w.Ledger.topics {
		if slices.ContainsFunc(w.Ledger.topics[i],
			func(p partLedger) bool { return len(p.harms) > 0 && p.HurtBy != n }) {
			return false
		}
	}
	return true
}

// HasHarm reports whether any replica on the node is damaged.
func (n *Node) HasHarm() bool {
	for _, parts := range n.W.Ledger.topics {
		if slices.ContainsFunc(parts, func(p partLedger) bool { return len(p.harms) > 0 && p.HurtBy == n }) {
			return true
		}
	}
	return false
}

// onlyCopy reports whether nobody but a node was eligible to lead a partition, as it sees it: then it serves what is whole, as on one copy.
func (n *Node) onlyCopy(id stream.ID) bool {
	img := n.P.View.Image
	if n.P.Fx.Publish != nil {
		img = n.P.Fx.Publish
	}
	t, ok := img.TopicByID(id.Topic)
	if !ok {
		return false
	}
	p := t.Partitions[id.Partition]
	other := func(r record.NodeID) bool { return r != n.Self() }
	return !slices.ContainsFunc(p.Isr, other) && !slices.ContainsFunc(p.Elr, other)
}

// leadsHurt reports whether a node that begins to lead is damaged, and there is nobody else.
func (n *Node) leadsHurt(id stream.ID) bool {
	p := n.ledgerOf(id)
	if p == nil || !p.HurtHere(n) || !n.onlyCopy(id) {
		return false
	}
	p.LedDamaged = true
	n.W.Reach(mark.HurtLeads)
	return true
}

// onlyHurt reports whether the one copy of a partition is damaged: what is damaged is refused for good, followers, who need it, do not come to be in sync, and where two must be
// nothing more is taken before somebody lowers min.insync.replicas and deletes the records. So nobody promises that it gets on.
func (p *partLedger) onlyHurt() bool { return p.LedDamaged && p.HurtBy != nil }

// OnlyHurtCopies reports whether there is such a partition, for which clients wait.
func (w *World) OnlyHurtCopies() bool {
	return slices.ContainsFunc(w.Ledger.topics, func(parts []partLedger) bool {
		return slices.ContainsFunc(parts, func(p partLedger) bool { return p.onlyHurt() })
	})
}

// Unfound are the batches of a node's replica that are damaged, and no start has found that.
func (p *partLedger) Unfound() (list []oracle.Batch) {
	for _, h := range p.harms {
		if !h.told {
			list = append(list, h.Hit...)
		}
	}
	return list
}

// corrupt reports whether a fault has damaged a segment file of the node.
func (n *Node) corrupt(path string) bool {
	inFile := func(h Harm) bool { return h.Path == path }
	for _, topic := range n.W.Ledger.topics {
		for i := range topic {
			if topic[i].HurtHere(n) && slices.ContainsFunc(topic[i].harms, inFile) {
				return true
			}
		}
	}
	return false
}
