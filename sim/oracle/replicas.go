package oracle

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/mark"
)

// Replicas judges the replicated partitions of several nodes. It knows what each replica has in its
// log and on disk, what each says to be committed, and who is in the ISR by the newest committed
// metadata.
type Replicas struct {
	findings
	moves  *Moves
	rules  Rules
	damage Damage
	nodes  []*replicaNode // by node.id, from 1
	parts  map[stream.ID]*partition
	newest *image.Image // that anybody has published

	settings epochSettings
}

// Rules are what a run has of replicated topics.
type Rules struct {
	Topics   []Topic // of clients: others are not judged
	Eligible bool    // eligible leader replicas are on, at least at first
	Deletes  bool    // somebody deletes records
	Moves    bool    // somebody moves partitions
	Nearest  bool    // consumers read from their rack
	Forgets  bool    // producer ids expire within the run
	ExpiryMs int64   // producer.id.expiration.ms, if they do
	Fill     int64   // zeros that a durable log's file is given at a time
}

// Topic is a topic of clients.
type Topic struct {
	Name                string
	Durable             bool // what is acknowledged survives a power loss
	MinInsync, Replicas int
	Partitions          int32
	AppendTime          bool // records have the broker's time
}

// Damage is what the run knows of bytes that a disk has changed. Nobody promises that they are
// there.
type Damage interface {
	// IsDamaged reports whether damage lies in a node's replica.
	IsDamaged(node record.NodeID, topic string, partition int32) bool
	// Unfound are the damaged batches of a partition that no start has found.
	Unfound(topic string, partition int32) []Batch
	// LeadsDamaged is asked when a node begins to lead: is its replica damaged, and was there
	// nobody else?
	LeadsDamaged(node record.NodeID, id stream.ID) bool
}

// replicaNode is a node with its replicas, in the order in which they came.
type replicaNode struct {
	Node
	logs    []*replica
	newDisk bool     // a disk or a directory of it came back empty
	remade  []string // partitions of which its replica was damaged, and is copied anew
	ended   int64    // the epoch of its broker when a process last did not stop in order

	dropped    map[stream.ID][]Batch // what replicas had that have moved away
	rolledBack map[hadBatch]bool     // what it had when it was restored or wiped

	had        map[hadBatch]bool
	anew       map[stream.ID]record.Offset // where a log last restarted, after an earlier leader deleted the rest
	proposal   *kmsg.AlterPartitionRequest // its last one
	proposedIn map[stream.ID]int32         // the partition epoch of its last proposal
}

// replica is a replica on one node.
type replica struct {
	id      stream.ID
	batches []Batch // rising
	uncut   []Batch // as they were before the last Truncate
	hw      record.Offset
	checked int // of batches: those below hw
	leads   bool

	part *partition   // nil: not known yet
	in   *image.Image // in which it was looked for last
}

// partition is what is known of a partition over all nodes and processes.
type partition struct {
	name      string
	topic     *Topic
	committed []Batch        // by a leader's word
	in        []record.Epoch // by place: the epoch whose leader made it so
	batches   map[batchPlace]Batch
	relaxed   []relaxedBatch // committed, of a relaxed topic
	overrun   bool           // somebody led without some of them, since too many had lost them
}

// batchPlace is where a batch begins, and of which epoch it is: no two differ that agree in both
// (R3).
type batchPlace struct {
	base  record.Offset
	epoch record.Epoch
}

// NewReplicas returns a judge of the replicas of some nodes, in the order of their ids from 1.
func NewReplicas(run Run, nodes []Node, rules Rules, damage Damage) *Replicas {
	r := &Replicas{findings: findings{run}, rules: rules, damage: damage, parts: map[stream.ID]*partition{}}
	for _, n := range nodes {
		r.nodes = append(r.nodes, &replicaNode{Node: n, had: map[hadBatch]bool{}, anew: map[stream.ID]record.Offset{},
			rolledBack: map[hadBatch]bool{}, proposedIn: map[stream.ID]int32{}})
	}
	return r
}

func (r *Replicas) node(id record.NodeID) *replicaNode { return r.nodes[id-1] }

// On are the partitions of which a node has a replica.
func (r *Replicas) On(id record.NodeID) (list []stream.ID) {
	for _, l := range r.node(id).logs {
		list = append(list, l.id)
	}
	return list
}

// log returns what is known of a node's replica.
func (n *replicaNode) log(id stream.ID) *replica {
	for _, l := range n.logs {
		if l.id == id {
			return l
		}
	}
	l := &replica{id: id}
	n.logs = append(n.logs, l)
	return l
}

// part returns what is known of a partition; nil if no client asked for it, or nobody has heard of
// it.
func (r *Replicas) part(id stream.ID) *partition {
	if p := r.parts[id]; p != nil {
		return p
	}
	if r.newest == nil {
		return nil
	}
	t, ok := r.newest.TopicByID(id.Topic)
	if !ok {
		return nil
	}
	of := r.rules.topic(t.Name)
	if of == nil {
		return nil
	}
	p := &partition{name: fmt.Sprintf("%s-%d", t.Name, id.Partition), topic: of, batches: map[batchPlace]Batch{}}
	r.parts[id] = p
	return p
}

func (r *Rules) topic(name string) *Topic {
	for i := range r.Topics {
		if t := &r.Topics[i]; t.Name == name {
			return t
		}
	}
	return nil
}

// Started is told that a node starts: what it has, Recovered says.
func (r *Replicas) Started(id record.NodeID) { r.node(id).logs = nil }

// DiskLost is told that a node has an empty disk, or an empty log directory, and which replicas lay
// there.
func (r *Replicas) DiskLost(id record.NodeID, lost []stream.ID) {
	n := r.node(id)
	n.newDisk = true
	n.logs = slices.DeleteFunc(n.logs, func(l *replica) bool { return slices.Contains(lost, l.id) })
}

// HasNewDisk reports whether a disk or log directory of a node was ever replaced with an empty one.
func (r *Replicas) HasNewDisk(id record.NodeID) bool { return r.node(id).newDisk }

// Remade is told that a node's damaged replica is whole again.
func (r *Replicas) Remade(id record.NodeID, partition string) {
	n := r.node(id)
	n.remade = append(n.remade, partition)
}

// Recovered reads what recovery has left of a replica in a folder.
func (r *Replicas) Recovered(node record.NodeID, id stream.ID, o *contract.Opened, folder string) {
	n := r.node(node)
	l, hit := n.log(id), r.damage.IsDamaged(node, o.Topic, id.Partition)
	for _, s := range o.Segments {
		data, err := n.Disk.Peek(fmt.Sprintf("%s%020d.log", folder, s.Base))
		if err != nil {
			continue
		}
		data = data[:min(int64(s.Size), int64(len(data)))]
		if hit {
			l.batches = append(l.batches, goodBatches(data)...)
			continue
		}
		for it := record.Batches(data); it.Next(); {
			l.batches = append(l.batches, BatchOf(&it.Batch))
		}
	}
	if hit { // what nobody has found is there, as far as the node can know
		l.batches = append(l.batches, r.damage.Unfound(o.Topic, id.Partition)...)
		slices.SortFunc(l.batches, func(a, b Batch) int { return cmp.Compare(a.Base, b.Base) })
		l.batches = slices.Compact(l.batches)
	}
}

// goodBatches finds the batches of a damaged log file.
func goodBatches(data []byte) (list []Batch) {
	for i := 0; len(data)-i >= record.HeaderSize; {
		it := record.Batches(data[i:])
		if data[i+16] == 2 && it.Next() && it.Batch.CheckCRC() == nil {
			list = append(list, BatchOf(&it.Batch))
			i += int(it.Batch.Size)
			continue
		}
		i++
	}
	return list
}

// Observe is shown each Step of a node. What it publishes is shown to Published before.
func (r *Replicas) Observe(s *Step) {
	n := r.node(s.Node)
	r.checkMends(n, s)
	if ev := s.Event; ev.Kind == contract.EvTruncated && ev.Stream != stream.Metadata && len(ev.Opened.Lost) > 0 {
		n.notCut(ev.Stream)
	}
	for i := range s.Effects.Disk {
		if op := &s.Effects.Disk[i]; op.Stream != stream.Metadata {
			r.logChanged(n, op)
		} else if op.Kind == contract.DiskAppend && !op.Copied {
			r.settings.note(&op.Batch)
		}
	}
	r.checkClaims(n, s)
	r.checkProposals(n, s)
	for _, l := range n.logs {
		if now, here := s.Core.Look(l.id); here && !now.Failed {
			r.checkReplica(n, l, s, &now)
		}
	}
}

// logChanged follows a replica's log: equal epoch and offset are equal bytes (R3), and what is
// committed is cut by nobody who may come to lead (R7).
func (r *Replicas) logChanged(n *replicaNode, op *contract.DiskOp) {
	l, p := n.log(op.Stream), r.part(op.Stream)
	switch op.Kind {
	case contract.DiskAppend:
		b := BatchOf(&op.Batch)
		l.batches, n.had[hadBatch{l.id, b}] = append(l.batches, b), true
		if p == nil {
			return
		}
		at := batchPlace{b.Base, b.Epoch}
		if other, known := p.batches[at]; known && other != b && p.topic.Durable {
			r.broken("R3", "%s: the replicas diverged: %s has batch %+v, but another replica has %+v",
				p.name, n.Name, b, other)
		}
		p.batches[at] = b
	case contract.DiskTruncate:
		if l.uncut = slices.Clone(l.batches); op.All {
			n.anew[l.id] = op.Base
		}
		for k := len(l.batches); k > 0 && (op.All || l.batches[k-1].Next > op.To); k-- {
			b := l.batches[k-1]
			below := op.All && b.Next <= op.Base // its leader's log start: there all may go
			if p != nil && p.topic.Durable && p.has(b) && !below && r.mayLead(l.id, n.ID) {
				r.broken("R7", "%s: replica %s truncated its log to %d and removed the committed batch at offset %d "+
					"(epoch %d), although the replica is eligible to become leader",
					p.name, n.Name, op.To, b.Base, b.Epoch)
			}
			l.batches = l.batches[:k-1]
		}
		l.checked = min(l.checked, len(l.batches))
		r.reach(mark.ReplicaCut)
	case contract.DiskDelete:
		if op.All {
			if n.dropped == nil {
				n.dropped = map[stream.ID][]Batch{}
			}
			n.dropped[l.id] = append(n.dropped[l.id], l.batches...)
			n.logs = slices.DeleteFunc(n.logs, func(o *replica) bool { return o == l })
		}
	}
}

// notCut gives a replica its batches back: the disk has met damage, and cut nothing.
func (n *replicaNode) notCut(id stream.ID) {
	for _, l := range n.logs {
		if l.id == id && l.uncut != nil {
			l.batches, l.uncut = l.uncut, nil
		}
	}
}

func (p *partition) has(b Batch) bool {
	i, ok := findBatch(p.committed, b.Base)
	return ok && p.committed[i] == b
}

func (p *partition) end() record.Offset {
	if k := len(p.committed); k > 0 {
		return p.committed[k-1].Next
	}
	return 0
}

// checkReplica: who begins to lead has all that was committed before (R1). What anybody says to be
// committed is the same everywhere (R3), and on the disk of every member of the ISR when a leader
// says so first (R5, R9).
func (r *Replicas) checkReplica(n *replicaNode, l *replica, s *Step, now *LogState) {
	if l.part == nil && l.in != r.newest {
		l.part, l.in = r.part(l.id), r.newest
	}
	p := l.part
	if p == nil {
		return
	}
	more := l.checked < len(l.batches) && l.batches[l.checked].Next <= now.HighWatermark
	if now.Leading == l.leads && !more { // nobody begins to lead, and nothing more is committed
		l.hw = now.HighWatermark
		return
	}
	began := now.Leading && !l.leads
	l.leads, l.hw = now.Leading, now.HighWatermark
	if !p.topic.Durable {
		r.checkRelaxed(n, l, s, now, began)
		return
	}
	epoch, isr := leaderEpoch(s.image(), l.id)
	if began && !r.damage.LeadsDamaged(n.ID, l.id) {
		for i, b := range p.committed {
			if p.in[i] < epoch && b.Next > now.LogStart && !slices.Contains(l.batches, b) {
				r.broken("R1",
					"partition %s: node %s is the leader in epoch %d, but its log is missing the committed batch at "+
						"offset %d (epoch %d)",
					p.name, n.Name, epoch, b.Base, b.Epoch)
				return
			}
		}
	}
	for l.checked < len(l.batches) && l.batches[l.checked].Next <= l.hw {
		b := l.batches[l.checked]
		if !p.has(b) && r.exempt(now.Shortened && !now.Leading, mark.ExemptShortenedFollower) {
			return // it serves no consumer, and the batch is checked again when the log is repaired or leads
		}
		l.checked++
		switch {
		case p.has(b):
		case b.Base < p.end() &&
			!slices.ContainsFunc(p.committed, func(c Batch) bool { return c.Base < b.Next && b.Base < c.Next }):
			// It had rotted on the leader before that committed what follows it.
		case b.Base < p.end():
			r.broken("R3",
				"partition %s: node %s considers batch %+v committed, but other replicas committed a different batch "+
					"at those offsets",
				p.name, n.Name, b)
		case !now.Leading:
			r.broken("R4", "%s: follower %s considers offset %d committed, but no leader has committed it", p.name,
				n.Name, b.Base)
		default:
			p.committed, p.in = append(p.committed, b), append(p.in, epoch)
			r.checkMembers(s.image(), l.id, p, b, isr)
		}
	}
}

// image is what the node went by in its last Step: what it publishes acts within it.
func (s *Step) image() *image.Image {
	if s.Effects.Publish != nil {
		return s.Effects.Publish
	}
	return s.Image
}

// leaderEpoch is that of a partition by some metadata, and who is in the ISR.
func leaderEpoch(img *image.Image, id stream.ID) (record.Epoch, []record.NodeID) {
	if img != nil {
		if t, ok := img.TopicByID(id.Topic); ok && int(id.Partition) < len(t.Partitions) {
			return t.Partitions[id.Partition].LeaderEpoch, t.Partitions[id.Partition].Isr
		}
	}
	return record.NoEpoch, nil
}

// checkMembers: what has just been committed is on the disk of all who are in the ISR, by the
// leader's word and by the newest metadata, and of min.insync.replicas at least.
func (r *Replicas) checkMembers(img *image.Image, id stream.ID, p *partition, b Batch, isr []record.NodeID) {
	have := 0
	for _, n := range r.nodes {
		has, may := r.mustKeep(n, id, p, b), r.mayLead(id, n.ID)
		// A leader that has not heard of the end of a move counts what a replica had before it went.
		if has || !may && slices.Contains(n.dropped[id], b) ||
			r.exempt(n.lostToRestore(img, id, b), mark.ExemptRestoredReplica) {
			have++
			continue
		}
		// A leader that has not heard yet who has left the ISR counts what that one had said before
		// its disk was lost, or its log damaged.
		left := !may && (n.newDisk || slices.Contains(n.remade, p.name))
		if slices.Contains(isr, n.ID) && !left {
			r.broken("R5", "%s: offset %d is committed but is not on the disk of %s, which is in the ISR %v",
				p.name, b.Base, n.Name, isr)
		}
		if may {
			r.broken("R2",
				"%s: offset %d is committed but is not on the disk of replica %s, which is eligible to become leader",
				p.name,
				b.Base, n.Name)
		}
	}
	if least := min(max(p.topic.MinInsync, 1), max(p.topic.Replicas, 1)); have < least {
		r.broken("R9", "%s: offset %d is committed, but only %d replicas have it on disk; min.insync.replicas is %d",
			p.name, b.Base, have, least)
	}
}

// mustKeep reports whether a batch would be there after a power loss, or need not be: it is
// deleted, or the replica is damaged, and its headers may tell nothing.
func (r *Replicas) mustKeep(n *replicaNode, id stream.ID, p *partition, b Batch) bool {
	if r.damage.IsDamaged(n.ID, p.topic.Name, id.Partition) {
		return true
	}
	has, below := n.keeps(p, b)
	return has || r.rules.Deletes && (below || n.durableStart(p, id) >= b.Next)
}

// durableStart returns the log start in a replica's checkpoint file, or 0. A restored partition directory can still
// have segments below it.
func (n *replicaNode) durableStart(p *partition, id stream.ID) record.Offset {
	text, _ := n.Disk.DurableData(strings.TrimSuffix(n.Disk.FolderOf(p.name), p.name) + contract.LogStartCheckpoint)
	entries, _ := contract.ParseCheckpoint(text) // a file that is missing or corrupt has no entries
	for _, e := range entries {
		if e.Topic == p.topic.Name && e.Partition == id.Partition {
			return e.Offset
		}
	}
	return 0
}

func (n *replicaNode) keeps(p *partition, b Batch) (has, below bool) {
	return n.Disk.Keeps(n.Disk.FolderOf(p.name), b)
}

// mayLead reports whether a node may come to lead a partition by the newest metadata: it is in its
// ISR or an eligible leader.
func (r *Replicas) mayLead(id stream.ID, who record.NodeID) bool {
	if r.newest == nil {
		return false
	}
	t, ok := r.newest.TopicByID(id.Topic)
	if !ok || int(id.Partition) >= len(t.Partitions) {
		return false
	}
	p := t.Partitions[id.Partition]
	return slices.Contains(p.Isr, who) || slices.Contains(p.Elr, who)
}

// Committed reports whether a leader has said that a batch is committed.
func (r *Replicas) Committed(id stream.ID, b Batch) bool {
	p := r.part(id)
	return p != nil && (p.has(b) || slices.ContainsFunc(p.relaxed, func(l relaxedBatch) bool { return l.Batch == b }))
}

// Spare reports whether another node that may come to lead a partition has one of its batches on
// disk.
func (r *Replicas) Spare(id stream.ID, b Batch, but record.NodeID) bool {
	p := r.part(id)
	return p != nil && slices.ContainsFunc(r.nodes, func(n *replicaNode) bool {
		if n.ID == but || !r.mayLead(id, n.ID) {
			return false
		}
		has, _ := n.keeps(p, b)
		return has
	})
}

// Published is shown each image that is newer than all before. Whoever comes to be in an ISR has
// all that is committed (R2).
func (r *Replicas) Published(img *image.Image) {
	was := r.newest
	if r.newest = img; was == nil {
		return
	}
	r.checkEpochs(was, img)
	for _, n := range r.nodes {
		before, there := was.Broker(n.ID)
		after, _ := img.Broker(n.ID)
		if there && (after == nil || after.Epoch != before.Epoch && after.Incarnation == before.Incarnation) {
			r.EndedUnclean(n.ID) // unregistered while it lived: nobody need believe that it has kept anything
		}
		for _, l := range n.logs {
			if r.writtenOff(n, l.id) {
				r.mayHaveLost(n, l)
			}
		}
	}
	for t := range img.Topics() {
		for i := range t.Partitions {
			r.checkJoins(was, t, i)
		}
	}
}

func (r *Replicas) checkJoins(was *image.Image, t *image.Topic, partition int) {
	id, isr := stream.ID{Topic: t.ID, Partition: int32(partition)}, t.Partitions[partition].Isr
	p := r.parts[id]
	if p == nil || !p.topic.Durable || len(p.committed) == 0 {
		return
	}
	var before []record.NodeID
	if old, ok := was.TopicByID(t.ID); ok && partition < len(old.Partitions) {
		before = old.Partitions[partition].Isr
	}
	for _, n := range r.nodes {
		if !slices.Contains(isr, n.ID) || slices.Contains(before, n.ID) {
			continue
		}
		if last := p.committed[len(p.committed)-1]; !r.mustKeep(n, id, p, last) && !n.lostToRestore(was, id, last) {
			r.broken("R2",
				"partition %s: node %s joined the ISR %v without the committed batch at offset %d (epoch %d)", p.name,
				n.Name, isr, last.Base, last.Epoch)
		} else {
			r.reach(mark.ISRJoined)
		}
	}
}

// acknowledged: what a node acknowledges to a producer with acks=all is committed (R9).
func (r *Replicas) acknowledged(node string, id stream.ID, end record.Offset) {
	if p := r.part(id); p != nil && p.topic.Durable && end > p.end() {
		r.broken("R9", "%s: %s acknowledged offset %d with acks=all, but only offsets below %d are committed",
			p.name, node, end-1, p.end())
	}
}

// toldLatest: a leader that tells the latest offset tells none below what was committed in epochs
// before its own. Its high watermark may lag behind that at first: then it answers
// OFFSET_NOT_AVAILABLE.
func (r *Replicas) toldLatest(node string, id stream.ID, told record.Offset, epoch record.Epoch) {
	p := r.part(id)
	if p == nil || !p.topic.Durable {
		return
	}
	for k := len(p.committed) - 1; k >= 0; k-- {
		if p.in[k] >= epoch {
			continue
		}
		if told < p.committed[k].Next {
			r.broken("watermark",
				"partition %s: node %s, the leader in epoch %d, returned %d as the latest offset, but an earlier "+
					"leader had committed up to %d", p.name, node, epoch, told, p.committed[k].Next)
		}
		return
	}
}
