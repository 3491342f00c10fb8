package cluster

import (
	"bytes"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/sim/mark"
	"odradek/sim/oracle"
)

// The fault atlas tracks the corrupt batches of a cluster. A fault may destroy a batch only while another replica that
// may lead has an intact copy, so any loss is a bug in the broker.

// Harm is the damage that one fault has done to a segment file.
type Harm struct {
	Path string
	At   int64
	From int64 // where the first batch that it hit begins
	Bad  []byte
	Hit  []record.Batch // as they were before the fault
	node *Node
	told bool // a start has found it
	// late is set if the current reassignment may already have verified or copied these bytes (design record 136).
	late bool

	// Size is the earlier size of a file that was removed or cut short at At, and otherwise 0.
	Size int64
}

// Offsets returns the range from the first to the last batch that was hit.
func (h *Harm) Offsets() oracle.Span {
	return oracle.Span{From: h.Hit[0].BaseOffset, To: h.Hit[len(h.Hit)-1].NextOffset()}
}

// persistsOn reports whether a node's disk still has the damage.
func (h *Harm) persistsOn(n *Node) bool {
	data, _ := n.Disk.DurableData(h.Path)
	if h.Size == 0 {
		return h.liesIn(data)
	}
	// The label tells the segment from a later one of the same name.
	names, _ := n.Disk.DurableNames(path.Dir(h.Path))
	return int64(len(data)) < h.Size && slices.ContainsFunc(names, func(name string) bool {
		label, ok := formats.ParseLabel(name)
		return ok && label.Base == oracle.BaseOffset(h.Path) && label.Size == h.Size
	})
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

// HurtHere reports whether a node's replica of the partition is corrupt.
func (p *partLedger) HurtHere(n *Node) bool {
	if n.W.Alone() {
		return len(p.Damaged) > 0
	}
	return p.hasHarm(func(h *Harm) bool { return h.node == n })
}

func (p *partLedger) hasHarm(matches func(*Harm) bool) bool {
	for i := range p.harms {
		if matches(&p.harms[i]) {
			return true
		}
	}
	return false
}

// hurtNodes returns the nodes whose replicas are corrupt.
func (p *partLedger) hurtNodes() (nodes []*Node) {
	for i := range p.harms {
		if n := p.harms[i].node; !slices.Contains(nodes, n) {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// hurtElsewhere reports whether all of a node's damage is outside a log directory. It is then in the directory that an
// earlier replica has left, because its log directory was offline when the replica moved away.
func (p *partLedger) hurtElsewhere(n *Node, root string) bool {
	return len(p.harms) > 0 && !p.hasHarm(func(h *Harm) bool { return h.node == n && strings.HasPrefix(h.Path, root) })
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

// MayHurt reports whether a fault may destroy batches of the node's replica in a partition directory. Another replica
// that may lead must have each of them. They must be committed, and so must a later intact batch, because nobody can
// tell what the corrupt end of a log has held.
func (n *Node) MayHurt(dir string, batches []record.Batch) bool {
	w := n.W
	topic, _, ofClient := w.PartOf(dir + "/")
	if w.Alone() { // Transactional applications cannot finish without every record of their input.
		return ofClient && (topic > 0 || w.Opt.Txns.Version == 0)
	}
	p := w.Ledger.In(dir)
	w.mended(p)
	id, state := w.placeOf(p)
	if state == nil || len(batches) == 0 || !p.admitsHarm(n, len(state.Replicas)) {
		return false
	}
	hit := oracle.Span{From: batches[0].BaseOffset, To: batches[len(batches)-1].NextOffset()}
	if !p.staysRepairable(n.Self(), hit, state.Replicas) {
		return false
	}
	if n.isSwapping(id) {
		return false // the oracles read the new file when the core learns of it
	}
	isCommitted := func(b *record.Batch) bool { return w.Replicas.Committed(id, oracle.BatchOf(b)) }
	hasCopy := func(b *record.Batch) bool { return w.Replicas.HasOtherCopy(id, oracle.BatchOf(b), n.Self()) }
	later := slices.DeleteFunc(n.BatchesOf(n.LogPaths(p.topic, p.partition)), func(s BatchLocation) bool {
		return s.Batch.BaseOffset < batches[len(batches)-1].NextOffset()
	})
	if !ofClient {
		return slices.ContainsFunc(later, func(s BatchLocation) bool { return n.sharesPrefix(p, batches, &s.Batch) })
	}
	for i := range batches {
		if !hasCopy(&batches[i]) || !n.RotsTail && !isCommitted(&batches[i]) {
			return false
		}
	}
	return n.RotsTail || slices.ContainsFunc(later, func(s BatchLocation) bool { return isCommitted(&s.Batch) })
}

// admitsHarm reports whether the node's replica may be corrupt together with those that already are. A reassignment
// could remove the only intact one.
func (p *partLedger) admitsHarm(n *Node, replicas int) bool {
	admitsAll := n.W.Opt.Storage.AllReplicas && n.W.Opt.Moves.Every == 0
	return admitsAll || p.HurtHere(n) || len(p.hurtNodes()) < max((replicas-1)/2, 1)
}

// staysRepairable reports whether, after further damage to one replica, each replica has a partner that is intact
// wherever it is corrupt itself. A repair combines only two logs: those of the leader and of one follower.
func (p *partLedger) staysRepairable(victim record.NodeID, hit oracle.Span, replicas []record.NodeID) bool {
	lostBy := func(id record.NodeID) oracle.Corruption {
		if id == victim {
			return append(slices.Clip(p.lostSinceIntact[id]), hit)
		}
		return p.lostSinceIntact[id]
	}
	lacksPartner := func(id record.NodeID) bool {
		return len(lostBy(id)) > 0 && !slices.ContainsFunc(replicas, func(partner record.NodeID) bool {
			return partner != id && !slices.ContainsFunc(lostBy(id), lostBy(partner).Overlaps)
		})
	}
	return len(p.lostSinceIntact) == 0 || !slices.ContainsFunc(replicas, lacksPartner)
}

// sharesPrefix reports whether an in-sync replica on another node has a later committed batch of this node's log, and
// no damage at the offsets of the given batches. It then has their records, unless it has compacted them.
func (n *Node) sharesPrefix(p *partLedger, batches []record.Batch, later *record.Batch) bool {
	_, state := n.W.placeOf(p)
	if _, leader, ok := n.W.Leads(p.topic, p.partition); !ok || leader.HighWatermark < later.NextOffset() {
		return false
	}
	lost := contract.OffsetRange{From: batches[0].BaseOffset, To: batches[len(batches)-1].NextOffset()}
	return slices.ContainsFunc(state.Isr, func(id record.NodeID) bool {
		other := n.W.Nodes[id-1]
		has, _ := other.Disk.Keeps(other.Disk.FolderOf(p.name()), oracle.BatchOf(later))
		return has && other != n && !p.hasHarm(func(h *Harm) bool { return h.node == other && h.within(lost) })
	})
}

// placeOf finds a partition in the newest metadata. The state is nil if it does not exist.
func (w *World) placeOf(p *partLedger) (stream.ID, *image.Partition) {
	if w.Newest == nil {
		return stream.ID{}, nil
	}
	t, ok := w.Newest.Topic(p.topic)
	if !ok || int(p.partition) >= len(t.Partitions) {
		return stream.ID{}, nil
	}
	return stream.ID{Topic: t.ID, Partition: p.partition}, t.Partitions[p.partition]
}

// Harmed records damage to the node's replica in a partition directory.
func (n *Node) Harmed(dir string, h Harm) {
	p := n.W.Ledger.In(dir)
	h.node = n
	if n.W.Alone() {
		p.destroyed, p.LedDamaged = append(p.destroyed, h.Hit...), true
		return
	}
	if _, state := n.W.placeOf(p); state != nil {
		h.late = state.LeavesOnly(n.Self()) && state.Leader == n.Self() || slices.Contains(state.Adding, n.Self())
	}
	p.harms, p.HurtBy = append(p.harms, h), n
	if p.lostSinceIntact == nil {
		p.lostSinceIntact = map[record.NodeID]oracle.Corruption{}
	}
	p.lostSinceIntact[n.Self()] = append(p.lostSinceIntact[n.Self()], h.Offsets())
	if len(p.hurtNodes()) > 1 {
		p.severalHurt = true
		n.W.Reach(mark.SeveralReplicasCorrupt)
	}
	if slices.ContainsFunc(h.Hit, func(b record.Batch) bool { return b.Control() }) {
		n.W.Reach(mark.MarkerCorrupt)
	}
}

// mended forgets the damage that is no longer on a disk, because its file was removed or rewritten.
func (w *World) mended(p *partLedger) {
	if len(p.harms) == 0 {
		return
	}
	before := p.hurtNodes()
	p.harms = slices.DeleteFunc(p.harms, func(h Harm) bool { return !h.persists() })
	for _, n := range before {
		if p.HurtHere(n) {
			p.HurtBy = n
			continue
		}
		w.Replicas.ReplicaRecopied(n.Self(), p.name())
		w.Note(n.Name, "all corrupt data has been repaired in this node's replica of partition "+p.name())
		w.Reach(mark.ReplicaMended)
	}
	if len(p.harms) > 0 {
		return
	}
	if p.LedDamaged {
		p.Unserved = append(p.Unserved, p.Damaged...)
		p.RepairedIn = int64(w.Events)
	}
	p.Damaged, p.Posed, p.WasHurt, p.MendedAt, p.HurtBy = nil, nil, true, w.Now, nil
	p.retries, p.lostSinceIntact = nil, nil
}

func (h *Harm) persists() bool { return h.persistsOn(h.node) || h.node.movedAway(h) }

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
		if h.Size > 0 {
			return exists && int64(len(data)) < h.Size
		}
		return h.liesIn(data)
	})
}

// mendedAll calls mended for all partitions.
func (w *World) mendedAll() {
	for _, p := range w.Ledger.all {
		w.mended(p)
	}
}

// foundLost records which damage a node's recovery has reported. A later recovery need not report it again, because the
// segment has a valid index by then.
func (p *partLedger) foundLost(n *Node, lost []contract.OffsetRange) {
	for i := range p.harms {
		if h := &p.harms[i]; h.node == n {
			h.told = slices.ContainsFunc(lost, h.within)
		}
	}
}

// within reports whether a range has a batch that was hit.
func (h *Harm) within(x contract.OffsetRange) bool {
	return slices.ContainsFunc(h.Hit,
		func(b record.Batch) bool { return b.BaseOffset < x.To && x.From < b.NextOffset() })
}

// emptied reports whether a range has damage that an earlier recovery of the node has found. The log may have been
// partly emptied since, so that the segments after that damage are gone.
func (p *partLedger) emptied(n *Node, x contract.OffsetRange) bool {
	return p.hasHarm(func(h *Harm) bool { return h.node == n && h.told && h.within(x) })
}

// Unmended describes the damage that was found and is not repaired, and the brokers that have not looked for any since
// the last power loss.
func (w *World) Unmended() (text string) {
	w.mendedAll()
	for i, n := range w.Nodes {
		if w.Opt.Nodes[i].Broker && !n.Serving() {
			text += n.Name + " is not serving requests; "
		}
	}
	for _, p := range w.Ledger.all {
		if p.onlyHurt() {
			continue
		}
		if i := slices.IndexFunc(p.harms, func(h Harm) bool { return h.told }); i >= 0 {
			text += fmt.Sprintf("partition %s is still corrupt on node %s; ", p.name(), p.harms[i].node.Name)
		}
		if _, s, ok := w.Leads(p.topic, p.partition); ok && p.ofClient && s.HighWatermark < s.LogEnd {
			// with acks=1 it is acknowledged before
			text += fmt.Sprintf("the log of %s ends at offset %d, but the high watermark has reached only %d; ",
				p.name(), s.LogEnd, s.HighWatermark)
		}
	}
	return text + w.Unscrubbed()
}

// SparesCopies reports whether no other node has damage, for which this node may have the intact copy.
func (w *World) SparesCopies(n *Node) bool {
	w.mendedAll()
	return !w.Ledger.hasHarm(func(h *Harm) bool { return h.node != n })
}

// HasHarm reports whether any replica on the node is damaged.
func (n *Node) HasHarm() bool { return n.W.Ledger.hasHarm(func(h *Harm) bool { return h.node == n }) }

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

// noteLateHarms records the partitions that a reassignment has left with one replica, which a fault corrupted too
// late for the verification. The outcome is that of corruption just after the reassignment.
func (w *World) noteLateHarms() {
	for _, p := range w.Ledger.all {
		if !p.hasHarm(func(h *Harm) bool { return h.late }) {
			continue
		}
		_, state := w.placeOf(p)
		if state == nil || len(state.Withdrawn()) > 0 {
			continue
		}
		for i := range p.harms {
			h := &p.harms[i]
			if h.late && slices.Equal(state.Former(), []record.NodeID{h.node.Self()}) && h.persists() {
				p.LedDamaged = true
				w.Note(h.node.Name, "the only remaining replica of "+p.name()+" was corrupted during its reassignment")
			}
			h.late = h.late && state.Moving()
		}
	}
}

// onlyHurt reports whether a corrupt leader has lost a batch that no other replica can supply. Its followers then
// cannot catch up, so the partition need not make progress.
func (p *partLedger) onlyHurt() bool {
	if p.HurtBy == nil {
		return p.awaitsTxnIndex()
	}
	w := p.HurtBy.W
	switch {
	case !p.severalHurt:
		return p.LedDamaged
	case w.mayHaveRemovedTombstones(p.topic):
		leader, _, ok := w.Leads(p.topic, p.partition)
		return w.Exempt(ok && p.HurtHere(leader), mark.ExemptCompactedCopies)
	}
	return false
}

// awaitsTxnIndex reports whether a corrupt transaction index keeps a leader from serving an offset, which a follower
// that was corrupt too may not take from its own former segments. A restart of the leader rebuilds the index.
func (p *partLedger) awaitsTxnIndex() bool {
	if !p.WasHurt || len(p.TxnIndexHitOn) == 0 {
		return false
	}
	w := p.TxnIndexHitOn[0].W
	leader, log, ok := w.Leads(p.topic, p.partition)
	blocks := ok && log.Damaged && slices.Contains(p.TxnIndexHitOn, leader)
	return w.Exempt(blocks && w.mayHaveRemovedTombstones(p.topic), mark.ExemptCompactedCopies)
}

// mayHaveRemovedTombstones reports whether a topic is compacted, and the run has outlasted its delete.retention.ms. The
// logs of its replicas can then no longer be combined.
func (w *World) mayHaveRemovedTombstones(topic string) bool {
	value, _ := w.Newest.ConfigValue(image.ResourceTopic, topic, "delete.retention.ms")
	ms, err := strconv.ParseInt(value, 10, 64)
	return oracle.Compacts(w.Newest, topic) && err == nil && ms < int64(w.Now/Millisecond)
}

// OnlyHurtCopies reports whether there is such a partition, for which clients wait.
func (w *World) OnlyHurtCopies() bool {
	return slices.ContainsFunc(w.Ledger.all, (*partLedger).onlyHurt)
}

// Unfound returns the corrupt batches of a node's replica that no recovery has reported.
func (p *partLedger) Unfound(n *Node) (list []oracle.Batch) {
	for _, h := range p.harms {
		for i := 0; i < len(h.Hit) && h.node == n && !h.told; i++ {
			list = append(list, oracle.BatchOf(&h.Hit[i]))
		}
	}
	return list
}

// corrupt reports whether a fault has damaged a segment file of the node.
func (n *Node) corrupt(path string) bool {
	return n.W.Ledger.hasHarm(func(h *Harm) bool { return h.node == n && h.Path == path })
}
