package oracle

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// vote is who votes, and in which epoch.
type vote struct {
	by    Voter
	epoch record.Epoch
}

// checkMessages looks at what a node tells others of the quorum: it rests on what its disk has (Q2,
// Q3).
func (q *Quorum) checkMessages(n *quorumNode, s *Step) {
	for i := range s.Effects.Replies {
		q.checkReply(n, &s.Effects.Replies[i])
	}
	for i := range s.Effects.Calls {
		q.checkCall(n, &s.Effects.Calls[i])
	}
}

// checkTold: no leader tells a high watermark below that which a replica knows (Q9). A node of Kafka's
// that hears of one ends.
func (q *Quorum) checkTold(n *quorumNode, ev *contract.Event, epoch record.Epoch) {
	if ev.Kind != contract.EvAnswered {
		return
	}
	knew := n.hwAtFetch[ev.Call] // an answer that was given up may be overtaken
	delete(n.hwAtFetch, ev.Call)
	r, ok := ev.Answer.(*kmsg.FetchResponse)
	if !ok || len(r.Topics) != 1 || r.Topics[0].TopicID != stream.MetadataTopic || len(r.Topics[0].Partitions) != 1 {
		return
	}
	p := &r.Topics[0].Partitions[0]
	if p.ErrorCode != 0 || record.Epoch(p.CurrentLeader.LeaderEpoch) != epoch || p.HighWatermark < 0 {
		return
	}
	if told := record.Offset(p.HighWatermark); told < knew && record.NodeID(p.CurrentLeader.LeaderID) != q.Forked {
		found := fmt.Sprintf("quorum leader %d (epoch %d) sent %s the high watermark %d, although that follower had "+
			"already received the higher value %d",
			p.CurrentLeader.LeaderID, epoch, n.Name, told, knew)
		if q.dynamic != nil {
			q.fail("V4", "%s", found)
		} else {
			q.fail("Q9", "%s", found)
		}
	}
}

func (q *Quorum) checkReply(n *quorumNode, r *contract.Reply) {
	switch b := r.Body.(type) {
	case *kmsg.VoteResponse:
		if b.ErrorCode != int16(errcode.None) || len(b.Topics) != 1 {
			return
		}
		p := &b.Topics[0].Partitions[0]
		q.checkEpoch(n, record.Epoch(p.LeaderEpoch), "responded to a vote request")
	case *kmsg.BeginQuorumEpochResponse:
		if len(b.Topics) == 1 {
			q.checkEpoch(n, record.Epoch(b.Topics[0].Partitions[0].LeaderEpoch), "responded to BeginQuorumEpoch")
		}
	}
}

func (q *Quorum) checkCall(n *quorumNode, c *contract.Call) {
	switch b := c.Body.(type) {
	case *kmsg.VoteRequest:
		if !n.Voter {
			q.fail("Q1", "%s requested votes in a controller election, although the node is not a quorum voter",
				n.Name)
		}
		if q.dynamic != nil {
			q.checkVoteRequest(n, b)
		}
		if p := &b.Topics[0].Partitions[0]; !p.PreVote {
			q.checkVote(n, record.Epoch(p.CandidateEpoch), n.ID)
		}
	case *kmsg.BeginQuorumEpochRequest:
		q.checkEpoch(n, record.Epoch(b.Topics[0].Partitions[0].LeaderEpoch), "announced its leadership")
	case *kmsg.FetchRequest:
		if c.Lane == contract.LaneQuorum && len(b.Topics) == 1 {
			p := &b.Topics[0].Partitions[0]
			n.hwAtFetch[c.ID] = n.hw
			q.checkEpoch(n, record.Epoch(p.CurrentLeaderEpoch), "fetched metadata")
			q.checkFetchOffset(n, record.Offset(p.FetchOffset))
		}
	}
}

// Voted checks a vote that a node has granted in a response.
func (q *Quorum) Voted(id record.NodeID, epoch record.Epoch, candidate record.NodeID) {
	q.checkVote(q.node(id), epoch, candidate)
}

// checkVote enters a vote that leaves a node. It gives one in an epoch, whatever happens to it, and
// its disk knows of it (Q2).
func (q *Quorum) checkVote(n *quorumNode, epoch record.Epoch, candidate record.NodeID) {
	v := vote{n.disk(), epoch}
	if was, given := q.votes[v]; given && was != candidate {
		q.fail("Q2", "%s voted twice: for node %d in epoch %d, after voting for node %d in the same epoch",
			n.Name, candidate, epoch, was)
	}
	q.votes[v] = candidate
	q.checkCaughtUp(n, epoch)
	if has := q.durableState(n); has.Epoch < epoch || has.Epoch == epoch && has.Voted != candidate {
		q.fail("Q2",
			"%s voted for node %d in epoch %d before persisting the vote; its disk has a vote for node %d in epoch %d",
			n.Name, candidate, epoch, has.Voted, has.Epoch)
	}
}

// DiskLost forgets what a node has voted. Its disk is only lost when nobody can ask for those votes
// again.
func (q *Quorum) DiskLost(id record.NodeID) {
	q.markReplaced(id)
	for v := range q.votes { // any order: each by itself
		if v.by.ID == id {
			delete(q.votes, v)
		}
	}
}

// checkEpoch: an epoch that others hear of is on disk (Q2).
func (q *Quorum) checkEpoch(n *quorumNode, epoch record.Epoch, what string) {
	if has := q.durableState(n); has.Epoch < epoch {
		q.fail("Q2",
			"node %s %s in quorum epoch %d, but must first write that epoch to disk; the epoch on disk is %d",
			n.Name, what, epoch, has.Epoch)
	}
}

// durableState is what a node's disk has of quorum-state.
func (q *Quorum) durableState(n *quorumNode) image.QuorumState {
	path := n.Disk.Root(0) + contract.QuorumStateSlot.Name
	data, ok := n.Disk.DurableData(path)
	if !ok || n.Disk.Rotten[path] {
		return image.QuorumState{Epoch: record.NoEpoch, Voted: record.NoNode}
	}
	if l := &n.lastState; l.text == nil || !bytes.Equal(l.text, data) {
		s, err := image.ParseQuorumState(data)
		if err != nil {
			q.fail("Q2", "%s: %v", n.Name, err)
			return s
		}
		l.text, l.state = slices.Clone(data), s
	}
	return n.lastState.state
}

// checkFetchOffset: a fetch offset says that everything below it is on disk (Q3).
func (q *Quorum) checkFetchOffset(n *quorumNode, offset record.Offset) {
	for k := len(n.batches) - 1; k >= 0; k-- {
		b := n.batches[k]
		if b.Next > offset {
			continue
		}
		if !n.isDurable(b) {
			q.fail("Q3",
				"%s reported metadata offset %d in a fetch before it had synced the batch at offset %d (epoch "+
					"%d) to disk", n.Name,
				offset, b.Base, b.Epoch)
		}
		return
	}
}

// checkSnapshot: a snapshot that is stored holds what the log up to its end makes (Q7).
func (q *Quorum) checkSnapshot(n *quorumNode, s *contract.Store) {
	name, ok := strings.CutPrefix(s.Slot.Name, metadataDir+"/")
	if s.Remove || !ok || !strings.HasSuffix(name, ".checkpoint") {
		return
	}
	var end record.Offset
	if _, err := fmt.Sscanf(name, "%d-", &end); err != nil {
		q.fail("Q7", "%s: %v", s.Slot.Name, err)
		return
	}
	if q.dynamic != nil {
		q.checkSnapshotVoters(n, end, s.Bytes)
	}
	want, seen := q.images[end-1]
	if !seen {
		return
	}
	img, err := readSnapshot(s.Bytes)
	if err != nil {
		q.fail("Q7", "%s: %v", s.Slot.Name, err)
	} else if q.hasher.Sum(img) != want.sum {
		q.fail("Q7",
			"node %s stored the metadata snapshot %s, which differs from the result of replaying the metadata log",
			n.Name, s.Slot.Name)
	}
}

// readSnapshot returns the image that a snapshot makes.
func readSnapshot(file []byte) (*image.Image, error) {
	p := image.NewReplayer(image.Empty())
	it := record.Batches(file)
	for it.Next() {
		if it.Batch.Control() {
			continue
		}
		records := it.Batch.Records(nil, nil)
		for records.Next() {
			r, _, err := image.ParseRecord(slices.Clone(records.Record.Value))
			if err == nil {
				err = p.Apply(r, image.At{Offset: it.Batch.BaseOffset, Epoch: it.Batch.LeaderEpoch})
			}
			if err != nil {
				return nil, err
			}
		}
	}
	if it.Err() != nil {
		return nil, it.Err()
	}
	return p.Image()
}
