package oracle

import (
	"math"
	"slices"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier/tiermsg"
	"odradek/sim/mark"
	"odradek/sim/oracle/imagesum"
)

// Quorum judges the metadata quorum of several nodes. It knows what each has in its log, what each
// disk holds, and what each says to be committed, over all processes.
type Quorum struct {
	findings
	nodes      []*quorumNode  // by node.id, from 1
	committed  []Batch        // by anybody's word
	in         []record.Epoch // by place in committed: the epoch whose leader made it so
	leaders    map[record.Epoch]record.NodeID
	epoch      record.Epoch // the latest with a leader
	votes      map[vote]record.NodeID
	lostVotes  map[vote]record.NodeID // cast by a disk that was lost since; they still count for their candidate
	images     map[record.Offset]imageSeen
	controls   map[Batch]bool // batches that only say who leads, or where a snapshot begins
	barriers   map[Batch]bool // appended while the leader had a request in verifying
	latest     record.Offset  // in images
	hasher     imagesum.Hasher
	released   map[record.Epoch]bool           // in which a released main leads
	owed       map[record.NodeID]record.Offset // the metadata that a restored voter must regain before it votes
	Forked     record.NodeID                   // the leader of a second cluster; 0: there is none
	rolledBack []confirmation                  // what voters had when they were restored or wiped
	changing   *changing                       // nil: the voters never change
}

// quorumNode is a node with its metadata log as its core has it, and how far the node says that it
// is committed.
type quorumNode struct {
	Node
	directory record.UUID                       // of its disk, where voters change
	knew      map[contract.CallID]record.Offset // the high watermark, when each fetch without an answer left
	batches   []Batch                           // rising
	start     record.Offset                     // what lies below only a snapshot has
	hw        record.Offset
	checked   int // of batches: those below hw
	epoch     record.Epoch
	leads     bool
	asked     map[voteRequest]candidacy // requests for votes without an answer
	verifying []*contract.Request       // unanswered AlterTier requests that ask for a commit even without a change

	lastState struct { // what quorum-state said when it was read last
		text  []byte
		state image.QuorumState
	}
}

// imageSeen is what an image at some offset sums to, and who published it first.
type imageSeen struct {
	sum uint64
	by  string
}

const metadataFolder = stream.MetadataName + "-0"

// NewQuorum returns a judge of the quorum of some nodes, in the order of their ids from 1.
func NewQuorum(run Run, nodes []Node) *Quorum {
	q := &Quorum{findings: findings{run}, leaders: map[record.Epoch]record.NodeID{},
		votes: map[vote]record.NodeID{}, images: map[record.Offset]imageSeen{}, controls: map[Batch]bool{},
		released: map[record.Epoch]bool{}, owed: map[record.NodeID]record.Offset{}, barriers: map[Batch]bool{}}
	for _, n := range nodes {
		q.nodes = append(q.nodes, &quorumNode{Node: n})
	}
	return q
}

func (q *Quorum) node(id record.NodeID) *quorumNode { return q.nodes[id-1] }

// Epoch is the latest in which anybody has led.
func (q *Quorum) Epoch() record.Epoch { return q.epoch }

// EpochOf is the epoch that a node was in last.
func (q *Quorum) EpochOf(id record.NodeID) record.Epoch { return q.node(id).epoch }

// EndOf is the offset behind a node's last metadata record.
func (q *Quorum) EndOf(id record.NodeID) record.Offset {
	if n := q.node(id); len(n.batches) > 0 {
		return n.batches[len(n.batches)-1].Next
	}
	return 0
}

// Recovered reads what recovery has left of a node's metadata log.
func (q *Quorum) Recovered(id record.NodeID) {
	n := q.node(id)
	*n = quorumNode{Node: n.Node, directory: n.directory, asked: map[voteRequest]candidacy{},
		knew: map[contract.CallID]record.Offset{}}
	folder := n.Disk.Root(0) + metadataFolder
	names, err := n.Disk.Names(folder)
	if err != nil {
		return
	}
	for i, path := range LogFiles(folder, names) {
		if i == 0 {
			n.start = BaseOffset(path)
		}
		data, _ := n.Disk.Peek(path)
		for it := record.Batches(data); it.Next(); {
			n.batches = append(n.batches, BatchOf(&it.Batch))
		}
	}
}

// Observe is shown each Step of a node that does not give up.
func (q *Quorum) Observe(s *Step) {
	n, now := q.node(s.Node), s.Core.Quorum()
	if r := s.Event.Request; r != nil {
		if alter, ok := r.Body.(*tiermsg.AlterTierRequest); ok && alter.Verify {
			n.verifying = append(n.verifying, &contract.Request{Conn: r.Conn, Correlation: r.Correlation})
		}
	}
	for i := range s.Effects.Disk {
		if op := &s.Effects.Disk[i]; op.Stream == stream.Metadata {
			q.logChanged(n, op, now.Epoch)
		}
	}
	n.verifying = slices.DeleteFunc(n.verifying, func(r *contract.Request) bool {
		return slices.ContainsFunc(s.Effects.Replies, func(reply contract.Reply) bool {
			return reply.Conn == r.Conn && reply.Correlation == r.Correlation
		})
	})
	if s.Released && now.Leads {
		q.released[now.Epoch] = true
	}
	q.checkMessages(n, s)
	q.checkTold(n, s.Event, now.Epoch)
	q.checkLeader(n, &now)
	q.checkCommitted(n, &now)
	for i := range s.Effects.Stores {
		q.checkSnapshot(n, &s.Effects.Stores[i])
	}
}

// logChanged follows a node's log. What is committed is never cut.
func (q *Quorum) logChanged(n *quorumNode, op *contract.DiskOp, epoch record.Epoch) {
	switch op.Kind {
	case contract.DiskAppend:
		b := BatchOf(&op.Batch)
		if k := len(n.batches); k > 0 && (b.Base != n.batches[k-1].Next || b.Epoch < n.batches[k-1].Epoch) {
			q.broken("Q3", "%s appended a metadata batch at offset %d (epoch %d) that does not continue its metadata "+
				"log, which ends at offset %d (epoch %d)",
				n.Name, b.Base, b.Epoch, n.batches[k-1].Next, n.batches[k-1].Epoch)
		}
		if q.changing != nil {
			q.checkChangeOfVoters(n, &op.Batch)
		}
		if n.batches = append(n.batches, b); len(n.verifying) > 0 && !op.Copied {
			q.barriers[b] = true
		}
		if op.Batch.Control() {
			if !q.controls[b] && !op.Copied {
				q.checkLeaderChange(n, &op.Batch)
			}
			q.controls[b] = true
		}
	case contract.DiskTruncate:
		for k := len(n.batches); k > 0 && (op.All || n.batches[k-1].Next > op.To); k-- {
			if b := n.batches[k-1]; !op.All && q.committedBy(b, epoch) {
				q.broken(q.rule("Q3", "V3"),
					"%s truncated its metadata log to offset %d, which removed the committed batch at offset %d "+
						"(epoch %d)", n.Name, op.To,
					b.Base, b.Epoch)
			}
			if q.changing != nil && !op.All && q.changing.written[n.batches[k-1]] != nil {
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

// find returns the place of the committed batch that begins at an offset.
func (q *Quorum) find(base record.Offset) (i int, ok bool) {
	return findBatch(q.committed, base)
}

// committedBy reports whether a batch was committed in an epoch or before. A node that has not
// heard of a later one may still follow a leader that lacks what was committed in that: nobody
// counted it.
func (q *Quorum) committedBy(b Batch, epoch record.Epoch) bool {
	i, ok := q.find(b.Base)
	return ok && q.committed[i] == b && q.in[i] <= epoch
}

// end is the offset behind what is committed.
func (q *Quorum) end() record.Offset {
	if n := len(q.committed); n > 0 {
		return q.committed[n-1].Next
	}
	return 0
}

// checkLeader: one leader in an epoch (Q1), which has all that was committed in earlier ones
// (leader completeness).
func (q *Quorum) checkLeader(n *quorumNode, now *QuorumState) {
	if now.Epoch < n.epoch {
		q.broken("Q1", "the controller quorum epoch on %s must never decrease, but went from %d to %d",
			n.Name, n.epoch, now.Epoch)
	}
	led := n.leads && n.epoch == now.Epoch
	// Who needs no vote but its own leads when its disk knows of it: until then nobody has heard.
	n.epoch, n.leads = now.Epoch, now.Leads && (led || now.Active || q.durableState(n).Epoch >= now.Epoch)
	if !n.leads || led {
		return
	}
	if other, known := q.leaders[n.epoch]; known && other != n.ID {
		q.broken(q.rule("Q1", "V1"), "nodes %d and %d are both quorum leader in epoch %d, but an epoch may have only "+
			"one leader", other, n.ID, n.epoch)
	}
	if q.changing != nil {
		q.checkElected(n)
	}
	q.leaders[n.epoch] = n.ID
	q.epoch = max(q.epoch, n.epoch)
	if len(q.leaders) > 1 {
		q.reach(mark.LeaderChanged)
	}
	if b, ok := q.missing(n, n.epoch); ok {
		q.broken(q.rule("Q3", "V3"),
			"%s is quorum leader in epoch %d but is missing the committed batch at offset %d (epoch %d)",
			n.Name, n.epoch, b.Base, b.Epoch)
	}
}

// missing returns the first batch that was committed before an epoch and that a node has not. A log
// that begins with a snapshot has what lies below.
func (q *Quorum) missing(n *quorumNode, epoch record.Epoch) (Batch, bool) {
	has := n.batches
	for i, b := range q.committed {
		if q.in[i] >= epoch {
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

// checkCommitted: what a node says to be committed is what others said it is (Q4). When it is said
// first, a majority of the voters has it on disk (Q3), with a batch of the leader's own epoch (Q5).
// It is never unsaid.
func (q *Quorum) checkCommitted(n *quorumNode, now *QuorumState) {
	if now.HighWatermark < n.hw {
		q.broken(q.rule("Q3", "V4"),
			"the metadata high watermark of node %s must never decrease, but went from offset %d to %d",
			n.Name, n.hw, now.HighWatermark)
	}
	n.hw = now.HighWatermark
	for n.checked < len(n.batches) && n.batches[n.checked].Next <= n.hw {
		b := n.batches[n.checked]
		n.checked++
		if i, known := q.find(b.Base); known && q.committed[i] != b {
			q.broken("Q4", "the committed metadata diverged: %s has batch %+v, but another node has %+v",
				n.Name, b, q.committed[i])
			return
		} else if known || b.Base < q.end() {
			continue
		}
		q.committed, q.in = append(q.committed, b), append(q.in, now.Epoch)
		if q.changing != nil && q.changing.written[b] != nil {
			q.changing.committed = append(q.changing.committed, b)
		}
		confirmed := func(v Voter) bool {
			return q.voterKeeps(v, b) || slices.Contains(q.rolledBack, confirmation{v.ID, now.Epoch, b})
		}
		if voters := q.votersOf(n); !voters.Majority(confirmed) {
			q.broken(q.rule("Q3", "V3"),
				"%s considers metadata offset %d committed, but no majority of the voters %v has it on disk",
				n.Name, b.Base, voters)
		}
		if last := n.batches[n.checked-1]; n.leads && last.Next == n.hw && last.Epoch != n.epoch {
			q.broken("Q5",
				"quorum leader %s (epoch %d) committed offset %d from the earlier epoch %d, but Raft requires a "+
					"leader to commit a batch of its own epoch first",
				n.Name, n.epoch, last.Base, last.Epoch)
		}
	}
}

// keeps reports whether a batch of the metadata log would be there after a power loss. What is
// below the log start a snapshot has.
func (n *quorumNode) keeps(b Batch) bool {
	has, below := n.Disk.Keeps(n.Disk.Root(0)+metadataFolder, b)
	return has || below
}

// Replaces reports whether a voter has on its disk all that is committed, and the last batch that
// another one has said to have: then that one's disk may be lost.
func (q *Quorum) Replaces(voter, lost record.NodeID) bool {
	v, other := q.node(voter), q.node(lost)
	if _, misses := q.missing(v, math.MaxInt32); misses {
		return false
	}
	return (len(q.committed) == 0 || v.keeps(q.committed[len(q.committed)-1])) &&
		(len(other.batches) == 0 || v.keeps(other.batches[len(other.batches)-1]))
}

// Published: images of one offset are the same on all nodes (Q4). It reports whether this is the
// first of its offset.
func (q *Quorum) Published(id record.NodeID, img *image.Image) (first bool) {
	n, sum := q.node(id), q.hasher.Sum(img)
	if was, seen := q.images[img.Offset()]; seen {
		if was.sum != sum {
			q.broken("Q4",
				"nodes %s and %s should have identical cluster metadata at metadata log offset %d, but their "+
					"metadata differs", n.Name, was.by, img.Offset())
		}
		return false
	}
	q.images[img.Offset()] = imageSeen{sum, n.Name}
	q.checkChange(img.Offset())
	return true
}

// checkChange: what is committed to the metadata changes them (Q8). A record that says what is
// known already would be written again with every heartbeat, and the log would grow while nobody
// asks for anything.
func (q *Quorum) checkChange(at record.Offset) {
	before := q.latest
	if at <= before {
		return
	}
	q.latest = at
	if was, seen := q.images[before]; !seen || was.sum != q.images[at].sum {
		return
	}
	changes, barrier := 0, false
	for i := len(q.committed) - 1; i >= 0 && q.committed[i].Next > before+1; i-- {
		if b := q.committed[i]; b.Next <= at+1 && !q.controls[b] {
			changes, barrier = changes+1, q.barriers[b]
		}
	}
	if changes == 1 && !q.exempt(barrier, mark.ExemptBarrier) { // of two, the second may have undone the first
		q.broken("Q8", "the controller wrote a metadata batch that changed nothing: the cluster metadata at offset "+
			"%d equals the metadata at offset %d", at,
			before)
	}
}
