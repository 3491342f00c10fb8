package oracle

import (
	"math"
	"slices"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/mark"
	"odradek/sim/oracle/imagesum"
)

// Quorum checks the metadata quorum of a multi-node cluster. Across restarts, it tracks each node's log, the contents
// of each disk, and what each node reports as committed.
type Quorum struct {
	findings
	nodes          []*quorumNode  // indexed by node ID minus one
	committed      []Batch        // batches that any node has reported as committed
	committedIn    []record.Epoch // for each committed batch, the epoch in which it was committed
	leaders        map[record.Epoch]record.NodeID
	epoch          record.Epoch // the latest epoch that had a leader
	votes          map[vote]record.NodeID
	images         map[record.Offset]publishedImage
	controlBatches map[Batch]bool // control batches, which only record a leader or the start of a snapshot
	hasher         imagesum.Hasher
	// The metadata offset that a restored voter must reach before it votes.
	requiredEnd map[record.NodeID]record.Offset
	Forked      record.NodeID                  // the leader of a second cluster, or 0
	rolledBack  []confirmation                 // the batches that voters had when they were restored or wiped
	replaced    map[record.NodeID]record.Epoch // see MetadataReplica.RejoinedIn
	dynamic     *voterHistory                  // nil if the voters never change

	untracked bool // see MetadataReplica
}

// quorumNode holds a node's metadata log as its core sees it, and the node's high watermark.
type quorumNode struct {
	Node
	directory record.UUID                       // directory ID of its disk, if the voters can change
	hwAtFetch map[contract.CallID]record.Offset // the high watermark at the time each pending fetch was sent
	batches   []Batch                           // sorted by offset
	start     record.Offset                     // records below this offset exist only in a snapshot
	hw        record.Offset
	checked   int // number of batches below hw that have been checked
	epoch     record.Epoch
	leads     bool

	lastState struct { // cached contents of the quorum-state file
		text  []byte
		state image.QuorumState
	}
}

// publishedImage holds the hash of the metadata image at an offset, and the node that published it first.
type publishedImage struct {
	sum       uint64
	publisher string
}

const metadataDir = stream.MetadataName + "-0"

// NewQuorum returns the quorum checker. nodes is indexed by node ID minus one.
func NewQuorum(run Run, nodes []Node) *Quorum {
	q := &Quorum{findings: findings{run}, leaders: map[record.Epoch]record.NodeID{},
		votes: map[vote]record.NodeID{}, images: map[record.Offset]publishedImage{}, controlBatches: map[Batch]bool{},
		requiredEnd: map[record.NodeID]record.Offset{},
		replaced:    map[record.NodeID]record.Epoch{}}
	for _, n := range nodes {
		q.nodes = append(q.nodes, &quorumNode{Node: n})
	}
	return q
}

func (q *Quorum) node(id record.NodeID) *quorumNode { return q.nodes[id-1] }

// Epoch returns the latest epoch that had a leader.
func (q *Quorum) Epoch() record.Epoch { return q.epoch }

// EpochOf returns a node's latest epoch.
func (q *Quorum) EpochOf(id record.NodeID) record.Epoch { return q.node(id).epoch }

// EndOf returns the end offset of a node's metadata log.
func (q *Quorum) EndOf(id record.NodeID) record.Offset {
	if n := q.node(id); len(n.batches) > 0 {
		return n.batches[len(n.batches)-1].Next
	}
	return 0
}

// Recovered reads a node's metadata log after recovery.
func (q *Quorum) Recovered(id record.NodeID) {
	n := q.node(id)
	*n = quorumNode{Node: n.Node, directory: n.directory, hwAtFetch: map[contract.CallID]record.Offset{}}
	dir := n.Disk.Root(0) + metadataDir
	names, err := n.Disk.Names(dir)
	if err != nil {
		return
	}
	for i, path := range LogFiles(dir, names) {
		if i == 0 {
			n.start = BaseOffset(path)
		}
		data, _ := n.Disk.Peek(path)
		for it := record.Batches(data); it.Next(); {
			n.batches = append(n.batches, BatchOf(&it.Batch))
		}
	}
}

// Observe checks one step of a node that does not halt.
func (q *Quorum) Observe(s *Step) {
	n, now := q.node(s.Node), s.Core.Quorum()
	for i := range s.Effects.Disk {
		if op := &s.Effects.Disk[i]; op.Stream == stream.Metadata {
			q.logChanged(n, op, now.Epoch)
		}
	}
	q.checkMessages(n, s)
	q.checkTold(n, s.Event, now.Epoch)
	q.checkLeader(n, &now)
	q.checkCommitted(n, &now)
	for i := range s.Effects.Stores {
		q.checkSnapshot(n, &s.Effects.Stores[i])
	}
}

// logChanged applies a disk operation to a node's log, and verifies that no committed batch is truncated.
func (q *Quorum) logChanged(n *quorumNode, op *contract.DiskOp, epoch record.Epoch) {
	switch op.Kind {
	case contract.DiskAppend:
		b := BatchOf(&op.Batch)
		if k := len(n.batches); k > 0 && (b.Base != n.batches[k-1].Next || b.Epoch < n.batches[k-1].Epoch) {
			q.fail("Q3", "%s appended a metadata batch at offset %d (epoch %d) that does not continue its metadata "+
				"log, which ends at offset %d (epoch %d)",
				n.Name, b.Base, b.Epoch, n.batches[k-1].Next, n.batches[k-1].Epoch)
		}
		if q.dynamic != nil {
			q.checkChangeOfVoters(n, &op.Batch)
		}
		if n.batches = append(n.batches, b); !op.Copied {
			q.trackFeatures(&op.Batch)
		}
		if op.Batch.Control() {
			if !q.controlBatches[b] && !op.Copied {
				q.checkLeaderChange(n, &op.Batch)
			}
			q.controlBatches[b] = true
		}
	case contract.DiskTruncate:
		for k := len(n.batches); k > 0 && (op.All || n.batches[k-1].Next > op.To); k-- {
			if b := n.batches[k-1]; !op.All && q.committedBy(b, epoch) {
				q.fail(q.oracleName("Q3", "V3"),
					"%s truncated its metadata log to offset %d, which removed the committed batch at offset %d "+
						"(epoch %d)", n.Name, op.To,
					b.Base, b.Epoch)
			}
			if q.dynamic != nil && !op.All && q.dynamic.written[n.batches[k-1]] != nil {
				q.reach(mark.VotersCut)
			}
			n.batches = n.batches[:k-1]
		}
		if op.All {
			n.start = op.Base
			q.reach(mark.SnapshotFetched)
		}
		n.checked = min(n.checked, len(n.batches))
		q.reach(mark.MetadataCut)
	}
}

// find returns the index of the committed batch that starts at an offset.
func (q *Quorum) find(base record.Offset) (i int, ok bool) {
	return findBatch(q.committed, base)
}

// committedBy reports whether a batch was committed in the given epoch or earlier. A node that has not learned of a
// later epoch may still follow a leader that lacks what was committed in it, because that node was not part of the
// majority.
func (q *Quorum) committedBy(b Batch, epoch record.Epoch) bool {
	i, ok := q.find(b.Base)
	return ok && q.committed[i] == b && q.committedIn[i] <= epoch
}

// end returns the end offset of the committed batches.
func (q *Quorum) end() record.Offset {
	if n := len(q.committed); n > 0 {
		return q.committed[n-1].Next
	}
	return 0
}

// checkLeader verifies that each epoch has at most one leader (oracle Q1), and that the leader has everything committed
// in earlier epochs (Raft's leader completeness).
func (q *Quorum) checkLeader(n *quorumNode, now *QuorumState) {
	if now.Epoch < n.epoch {
		q.fail("Q1", "the controller quorum epoch on %s must never decrease, but went from %d to %d",
			n.Name, n.epoch, now.Epoch)
	}
	led := n.leads && n.epoch == now.Epoch
	// A node that needs only its own vote counts as leader once the epoch is durable. Until then, no other node knows
	// of it.
	n.epoch, n.leads = now.Epoch, now.Leads && (led || now.Active || q.durableState(n).Epoch >= now.Epoch)
	if !n.leads || led {
		return
	}
	if other, known := q.leaders[n.epoch]; known && other != n.ID {
		q.fail("Q1",
			"nodes %d and %d are both quorum leader in epoch %d, but an epoch may have only "+
				"one leader", other, n.ID, n.epoch)
	}
	q.leaders[n.epoch] = n.ID
	q.epoch = max(q.epoch, n.epoch)
	if len(q.leaders) > 1 {
		q.reach(mark.LeaderChanged)
	}
	if b, ok := q.firstMissingBatch(n, n.epoch); ok {
		q.fail(q.oracleName("Q3", "V3"),
			"%s is quorum leader in epoch %d but is missing the committed batch at offset %d (epoch %d)",
			n.Name, n.epoch, b.Base, b.Epoch)
	}
}

// firstMissingBatch returns the first batch that was committed before an epoch and that the node lacks. A log that
// starts with a snapshot counts as having everything below it.
func (q *Quorum) firstMissingBatch(n *quorumNode, epoch record.Epoch) (Batch, bool) {
	has := n.batches
	for i, b := range q.committed {
		if q.committedIn[i] >= epoch {
			break
		}
		if b.Base < n.start {
			continue
		}
		for len(has) > 0 && has[0].Base < b.Base {
			has = has[1:]
		}
		if len(has) == 0 || has[0] != b {
			return b, true
		}
	}
	return Batch{}, false
}

// checkCommitted verifies that all nodes agree on the committed batches (oracle Q4). When a batch is first reported as
// committed, a majority of the voters must have it on disk (Q3), together with a batch of the leader's own epoch (Q5).
// The high watermark never decreases.
func (q *Quorum) checkCommitted(n *quorumNode, now *QuorumState) {
	if now.HighWatermark < n.hw {
		q.fail(q.oracleName("Q3", "V4"),
			"the metadata high watermark of node %s must never decrease, but went from offset %d to %d",
			n.Name, n.hw, now.HighWatermark)
	}
	n.hw = now.HighWatermark
	for n.checked < len(n.batches) && n.batches[n.checked].Next <= n.hw {
		b := n.batches[n.checked]
		n.checked++
		if i, known := q.find(b.Base); known && q.committed[i] != b {
			q.fail("Q4", "the committed metadata diverged: %s has batch %+v, but another node has %+v",
				n.Name, b, q.committed[i])
			return
		} else if known || b.Base < q.end() {
			continue
		}
		q.committed, q.committedIn = append(q.committed, b), append(q.committedIn, now.Epoch)
		if q.dynamic != nil && q.dynamic.written[b] != nil {
			q.dynamic.committed = append(q.dynamic.committed, b)
		}
		keeps := func(v Voter) bool { return q.voterKeeps(v, b) }
		confirmed := func(v Voter) bool {
			return keeps(v) || slices.Contains(q.rolledBack, confirmation{v.ID, now.Epoch, b})
		}
		if voters := q.votersOf(n); !voters.Majority(keeps) &&
			!q.exempt(voters.Majority(confirmed), mark.ExemptRestoredVoter) {
			q.fail(q.oracleName("Q3", "V3"),
				"%s considers metadata offset %d committed, but no majority of the voters %v has it on disk",
				n.Name, b.Base, voters)
		}
		if last := n.batches[n.checked-1]; n.leads && last.Next == n.hw && last.Epoch != n.epoch {
			q.fail("Q5",
				"quorum leader %s (epoch %d) committed offset %d from the earlier epoch %d, but Raft requires a "+
					"leader to commit a batch of its own epoch first",
				n.Name, n.epoch, last.Base, last.Epoch)
		}
	}
}

// isDurable reports whether a batch of the metadata log would survive a power loss. A snapshot covers everything below
// the log start offset.
func (n *quorumNode) isDurable(b Batch) bool {
	has, below := n.Disk.Keeps(n.Disk.Root(0)+metadataDir, b)
	return has || below
}

// Replaces reports whether a voter's disk holds everything that is committed, and also the last batch of the node lost.
// If so, that node's disk can safely be wiped.
func (q *Quorum) Replaces(voter, lost record.NodeID) bool {
	v, other := q.node(voter), q.node(lost)
	if _, misses := q.firstMissingBatch(v, math.MaxInt32); misses {
		return false
	}
	return (len(q.committed) == 0 || v.isDurable(q.committed[len(q.committed)-1])) &&
		(len(other.batches) == 0 || v.isDurable(other.batches[len(other.batches)-1]))
}

// Published verifies that all nodes have the same metadata image at the same offset (oracle Q4). It reports whether
// this is the first metadata image at its offset.
func (q *Quorum) Published(id record.NodeID, img *image.Image) (first bool) {
	n, sum := q.node(id), q.hasher.Sum(img)
	if was, seen := q.images[img.Offset()]; seen {
		if was.sum != sum {
			q.fail("Q4",
				"nodes %s and %s should have identical cluster metadata at metadata log offset %d, but their "+
					"metadata differs", n.Name, was.publisher, img.Offset())
		}
		return false
	}
	q.images[img.Offset()] = publishedImage{sum, n.Name}
	return true
}
