package quorum

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// Timeout does what is due.
func (q *Quorum) Timeout(now int64, f *Facts) {
	if q.failed {
		return
	}
	if q.role == Leader {
		q.leaderTimeout(now, f)
	}
	if now >= q.due {
		switch q.role {
		case Unattached, Follower, Resigned, Candidate:
			q.becomeProspective(now, q.leader, f)
		case Prospective: // nobody could win: heard from nobody, or too many refused
			if q.wonPreVote(now) { // it has waited for a voter that does not respond
				q.becomeCandidate(now, f)
			} else {
				q.becomeProspective(now, record.NoNode, f)
			}
		case Leader:
			q.due = never
		}
	}
	q.memberTimeout(now, f)
	q.maybeCreateQuorum(now, f)
	q.maybeQueryOtherVoters(now, f)
	q.maybeFetch(now, f)
}

// turn takes a role within an epoch that is not lower than the present one. A vote and a leader are of their epoch.
func (q *Quorum) turn(role Role, epoch record.Epoch, leader, voted record.NodeID, f *Facts) {
	if epoch < q.epoch || epoch == q.epoch && q.voted != record.NoNode && voted != q.voted && voted != record.NoNode {
		panic("invariant: the quorum epoch decreased, or this node voted twice in one epoch")
	}
	changed := epoch != q.epoch || leader != q.leader || voted != q.voted
	if q.leading {
		q.leading, f.Ended = false, true
	}
	f.Moved = f.Moved || leader != q.leader || epoch != q.epoch
	if leader != q.leader {
		q.leaderAt = Address{}
	}
	q.role, q.epoch, q.leader, q.voted = role, epoch, leader, voted
	q.granted, q.rejected, q.peers = nil, nil, nil
	q.pull = pull{}
	if changed {
		q.save(f)
	}
	q.endChange(f, rejection{code: errcode.NotLeaderOrFollower})
}

// forgetLeader has this node look for a leader anew. Its disk may go on naming the last one.
func (q *Quorum) forgetLeader(now int64, f *Facts) {
	q.role, q.leader, q.leaderAt, q.pull = Unattached, record.NoNode, Address{}, pull{}
	q.granted, q.rejected, f.Moved = nil, nil, true
	q.wait(now, q.electionTime())
}

func (q *Quorum) becomeUnattached(now int64, epoch record.Epoch, f *Facts) {
	voted := record.NoNode
	if epoch == q.epoch {
		voted = q.voted
	}
	q.turn(Unattached, epoch, record.NoNode, voted, f)
	q.wait(now, q.electionTime())
}

func (q *Quorum) becomeFollower(now int64, epoch record.Epoch, leader record.NodeID, f *Facts) {
	voted := record.NoNode
	if epoch == q.epoch {
		voted = q.voted
	}
	q.turn(Follower, epoch, leader, voted, f)
	q.wait(now, q.fetchTime())
}

// becomeProspective asks whether an election could be won, without changing anything for anybody (KIP-996).
func (q *Quorum) becomeProspective(now int64, leader record.NodeID, f *Facts) {
	if q.stopping {
		q.due = never
		return
	}
	if !q.mayBeCandidate() { // an observer never stands
		q.lookAgain(now, f)
		return
	}
	q.turn(Prospective, q.epoch, leader, q.voted, f)
	q.wait(now, q.electionTime())
	if q.cutting || !q.loaded {
		return // what this log is to end with, and who votes, is not known yet
	}
	q.queryBootstrapServer(f)
	q.askVotes(now, true, f)
}

// lookAgain has an observer ask others who leads, when its leader has not answered in time.
func (q *Quorum) lookAgain(now int64, f *Facts) {
	if q.role == Follower && q.loaded && !q.cutting && q.Ends.Durable == q.Ends.Log {
		q.forgetLeader(now, f)
		return
	}
	q.wait(now, q.fetchTime())
}

func (q *Quorum) becomeCandidate(now int64, f *Facts) {
	q.votedFor = q.cfg.Directory
	q.turn(Candidate, q.epoch+1, record.NoNode, q.cfg.Self, f)
	q.wait(now, q.electionTime())
	q.askVotes(now, false, f)
}

func (q *Quorum) askVotes(now int64, pre bool, f *Facts) {
	q.granted, q.rejected = map[record.NodeID]bool{}, map[record.NodeID]bool{}
	q.restart.pending = 0
	for _, id := range q.set().ids {
		if id != q.cfg.Self {
			q.restart.pending++
			q.call(f, id, q.voteRequest(id, q.epoch, pre))
		} else if q.voter {
			q.granted[id] = true
		}
	}
	q.tally(now, f)
}

func (q *Quorum) voteRequest(to record.NodeID, epoch record.Epoch, pre bool) kmsg.Request {
	req := kmsg.NewPtrVoteRequest()
	req.Version = 2
	req.ClusterID, req.VoterID = &q.cfg.ClusterID, int32(to)
	p := kmsg.NewVoteRequestTopicPartition()
	p.CandidateEpoch, p.CandidateID, p.PreVote = int32(epoch), int32(q.cfg.Self), pre
	p.CandidateDirectoryID, p.VoterDirectoryID = q.cfg.Directory, q.set().find(to).DirectoryID
	p.LastOffsetEpoch, p.LastOffset = int32(q.lastEpoch()), int64(q.Ends.Log)
	req.Topics = []kmsg.VoteRequestTopic{{Topic: stream.MetadataName, Partitions: []kmsg.VoteRequestTopicPartition{p}}}
	return req
}

// Vote answers a request for a vote. An error that it returns is of the whole request.
func (q *Quorum) Vote(now int64, token uint64, req *kmsg.VoteRequest, f *Facts) {
	q.answerVote(now, token, req, false, f)
}

// Abstain responds to a Vote request like Vote, but never grants the vote.
func (q *Quorum) Abstain(now int64, token uint64, req *kmsg.VoteRequest, f *Facts) {
	q.answerVote(now, token, req, true, f)
}

func (q *Quorum) answerVote(now int64, token uint64, req *kmsg.VoteRequest, abstain bool, f *Facts) {
	resp := req.ResponseKind().(*kmsg.VoteResponse)
	if len(req.Topics) != 1 || len(req.Topics[0].Partitions) != 1 || req.Topics[0].Topic != stream.MetadataName || req.Topics[0].Partitions[0].Partition != 0 {
		resp.ErrorCode = int16(errcode.InvalidRequest)
		q.reply(f, token, resp)
		return
	}
	p := &req.Topics[0].Partitions[0]
	if code := q.checkRequest(req.ClusterID, req.VoterID, req.Version, p.VoterDirectoryID); code != errcode.None {
		resp.ErrorCode = int16(code)
		q.reply(f, token, resp)
		return
	}
	out := kmsg.NewVoteResponseTopicPartition()
	code, granted := q.vote(now, p, abstain, f)
	leader, at := q.Named()
	if p.PreVote && record.Epoch(p.CandidateEpoch) == q.epoch && !q.hears() {
		// The sender would end its election and follow that leader again, although the leader may be gone for good.
		leader, at = record.NoNode, Address{}
	}
	out.ErrorCode, out.VoteGranted, out.LeaderID, out.LeaderEpoch = int16(code), granted, int32(leader), int32(q.epoch)
	resp.Topics = []kmsg.VoteResponseTopic{{Topic: stream.MetadataName, Partitions: []kmsg.VoteResponseTopicPartition{out}}}
	if at.Host != "" {
		resp.NodeEndpoints = []kmsg.VoteResponseNodeEndpoint{{NodeID: int32(leader), Host: at.Host, Port: at.Port}}
	}
	q.reply(f, token, resp)
}

// vote decides. Of a dynamic quorum it does not ask whether the candidate or this node are voters:
// the candidate's log may know more than this one.
func (q *Quorum) vote(now int64, p *kmsg.VoteRequestTopicPartition, abstain bool, f *Facts) (errcode.Code, bool) {
	epoch, candidate, pre := record.Epoch(p.CandidateEpoch), record.NodeID(p.CandidateID), p.PreVote
	lastEpoch, end := record.Epoch(p.LastOffsetEpoch), record.Offset(p.LastOffset)
	switch {
	case epoch < 0 || lastEpoch < 0 || end < 0 || lastEpoch > epoch || !pre && lastEpoch >= epoch:
		return errcode.InvalidRequest, false
	case q.stranger(candidate, p.VoterDirectoryID):
		return errcode.InconsistentVoterSet, false
	case epoch < q.epoch:
		return errcode.FencedLeaderEpoch, false
	case q.otherDisk(p.VoterDirectoryID):
		return errcode.InvalidVoterKey, false
	}
	if epoch > q.epoch {
		q.becomeUnattached(now, epoch, f)
	}
	current := lastEpoch > q.lastEpoch() || lastEpoch == q.lastEpoch() && end >= q.Ends.Log
	// A static candidate takes this disk for whichever had its number, and knows nothing of what that
	// one has promised.
	if p.VoterDirectoryID == [16]byte{} && (q.abstains || !q.voter) || q.distrusted || abstain {
		return errcode.None, false
	}
	if pre {
		return errcode.None, current && !q.hears()
	}
	if !current || q.leader != record.NoNode || q.voted != record.NoNode && !q.hasVotedFor(candidate,
		p.CandidateDirectoryID) {
		return errcode.None, false
	}
	if q.voted == record.NoNode {
		q.votedFor = p.CandidateDirectoryID
		q.turn(Unattached, epoch, record.NoNode, candidate, f)
		q.wait(now, q.electionTime())
	}
	return errcode.None, true
}

// hasVotedFor reports whether the vote of this epoch is a candidate's. Version 0 of quorum-state
// keeps no directory.
func (q *Quorum) hasVotedFor(id record.NodeID, directory record.UUID) bool {
	return q.voted == id && (q.votedFor.IsZero() || q.votedFor == directory)
}

// byConfiguration reports whether a request is of a static voter, to a node that knows who votes.
// Who has the voters from its log names the directory of the one that it asks.
func (q *Quorum) byConfiguration(directory record.UUID) bool {
	return q.loaded && len(q.set().ids) > 0 && directory.IsZero()
}

// stranger reports whether a node that asks for votes, or says that it leads, cannot be a voter.
func (q *Quorum) stranger(id record.NodeID, directory record.UUID) bool {
	return id < 0 || q.byConfiguration(directory) && q.set().find(id) == nil
}

// otherDisk reports whether a request is meant for a disk that this node does not have.
func (q *Quorum) otherDisk(directory record.UUID) bool {
	return !directory.IsZero() && directory != q.cfg.Directory
}

// Led reports whether somebody leads, as far as this node can tell: itself, with a majority that fetches, or a leader that answers.
func (q *Quorum) Led() bool { return q.hears() }

// hears reports whether a leader is there as far as this node can see: then it supports no election. It takes no note of who asks: a node that is cut off
// from the leader alone must not keep this one from noticing later that the leader is gone.
func (q *Quorum) hears() bool {
	return q.role == Leader || q.role == Follower && q.pull.heard
}

// onVote counts an answer.
func (q *Quorum) onVote(now int64, from record.NodeID, req *kmsg.VoteRequest, resp *kmsg.VoteResponse, f *Facts) {
	if errcode.Code(resp.ErrorCode) != errcode.None || len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return
	}
	asked, p := &req.Topics[0].Partitions[0], &resp.Topics[0].Partitions[0]
	// Who grants a vote has lost the leader that it names, too: they must not remind one another of it for ever.
	var at Address
	for _, e := range resp.NodeEndpoints {
		if e.NodeID == p.LeaderID {
			at = Address{e.Host, e.Port}
		}
	}
	if (!p.VoteGranted || record.Epoch(p.LeaderEpoch) > q.epoch) && q.observe(now, record.Epoch(p.LeaderEpoch),
		record.NodeID(p.LeaderID), at, f) {
		return
	}
	counts := q.role == Prospective && asked.PreVote || q.role == Candidate && !asked.PreVote
	if !counts || q.granted == nil || record.Epoch(asked.CandidateEpoch) != q.epoch { // none are counted while the log is cut: one may come from a round before
		return
	}
	if q.set().find(from) == nil { // it has been removed since the request
		return
	}
	if p.VoteGranted {
		q.granted[from] = true
	} else {
		q.rejected[from] = true
	}
	q.tally(now, f)
}

// tally goes on with an election that is decided.
func (q *Quorum) tally(now int64, f *Facts) {
	switch {
	case len(q.granted) >= q.majority() && q.role == Prospective:
		if q.hasPreVotes() && !q.mustDelayCandidacy(now) {
			q.becomeCandidate(now, f)
		}
	case len(q.granted) >= q.majority():
		q.becomeLeader(now, f)
	case len(q.set().ids)-len(q.rejected) < q.majority():
		// Lost: try again after a while that differs from node to node.
		q.wait(now, 1+int64(q.random.N(uint64(max(q.cfg.BackoffMs, 1)))))
	}
}

func (q *Quorum) majority() int { return len(q.set().ids)/2 + 1 }

// observe takes note of an epoch and its leader that another node told of, with its address, if
// any. It reports whether this node's role changed. A leader that the log does not know is followed
// all the same: it may have been added since.
func (q *Quorum) observe(now int64, epoch record.Epoch, leader record.NodeID, at Address, f *Facts) bool {
	known := at.Host != ""
	if !known {
		at, known = q.Address(leader)
	}
	known = known && leader >= 0 && leader != q.cfg.Self
	switch {
	case epoch > q.epoch && known:
		q.becomeFollower(now, epoch, leader, f)
	case epoch > q.epoch:
		q.becomeUnattached(now, epoch, f)
		return true
	case epoch == q.epoch && known && q.role != Follower && q.role != Leader && (q.leader == record.NoNode || q.leader == leader):
		q.becomeFollower(now, epoch, leader, f)
		q.suspectLeader(now) // the voter that names it may be about to elect another one
	default:
		return false
	}
	q.leaderAt = at
	return true
}

// checkRequest returns why a request of another node cannot be meant for this one. From version 1
// on it names the voter that it is for.
func (q *Quorum) checkRequest(cluster *string, voter int32, version int16, directory record.UUID) errcode.Code {
	switch {
	case cluster != nil && *cluster != q.cfg.ClusterID:
		return errcode.InconsistentClusterID
	case version >= 1 && voter >= 0 && record.NodeID(voter) != q.cfg.Self:
		return errcode.InvalidVoterKey
	case q.cfg.BrokerOnly || q.byConfiguration(directory) && q.set().level == 0 && !q.voter:
		return errcode.InconsistentVoterSet
	}
	return errcode.None
}

// BeginEpoch answers a leader that says that it leads.
func (q *Quorum) BeginEpoch(now int64, token uint64, req *kmsg.BeginQuorumEpochRequest, f *Facts) {
	resp := req.ResponseKind().(*kmsg.BeginQuorumEpochResponse)
	if len(req.Topics) != 1 || len(req.Topics[0].Partitions) != 1 || req.Topics[0].Topic != stream.MetadataName {
		resp.ErrorCode = int16(errcode.InvalidRequest)
	} else {
		resp.ErrorCode = int16(q.checkRequest(req.ClusterID, req.VoterID, req.Version,
			req.Topics[0].Partitions[0].VoterDirectoryID))
	}
	if resp.ErrorCode != 0 {
		q.reply(f, token, resp)
		return
	}
	p := &req.Topics[0].Partitions[0]
	epoch, leader := record.Epoch(p.LeaderEpoch), record.NodeID(p.LeaderID)
	out := kmsg.NewBeginQuorumEpochResponseTopicPartition()
	switch {
	case epoch < q.epoch:
		out.ErrorCode = int16(errcode.FencedLeaderEpoch)
	case q.stranger(leader, p.VoterDirectoryID):
		out.ErrorCode = int16(errcode.InconsistentVoterSet)
	case q.otherDisk(p.VoterDirectoryID):
		out.ErrorCode = int16(errcode.InvalidVoterKey)
	case epoch == q.epoch && q.leader != record.NoNode && q.leader != leader: // no two lead one epoch: one of them is not speaking of this quorum
		out.ErrorCode = int16(errcode.InvalidRequest)
	default:
		var endpoints []image.VoterEndpoint
		for _, e := range req.LeaderEndpoints {
			endpoints = append(endpoints, image.VoterEndpoint{Name: e.Name, Host: e.Host, Port: e.Port})
		}
		at := q.Reach(endpoints)
		if q.observe(now, epoch, leader, at, f); q.leader == leader && at.Host != "" {
			q.leaderAt = at // it knows best
		}
	}
	named, at := q.Named()
	if at.Host != "" {
		resp.NodeEndpoints = []kmsg.BeginQuorumEpochResponseNodeEndpoint{
			{NodeID: int32(named), Host: at.Host, Port: at.Port}}
	}
	out.LeaderID, out.LeaderEpoch = int32(named), int32(q.epoch)
	q.reportReceiving(now, &out)
	resp.Topics = []kmsg.BeginQuorumEpochResponseTopic{{Topic: stream.MetadataName, Partitions: []kmsg.BeginQuorumEpochResponseTopicPartition{out}}}
	q.reply(f, token, resp)
	q.maybeFetch(now, f)
}

// EndEpoch answers a leader that stops: its successors stand at once, one after the other.
func (q *Quorum) EndEpoch(now int64, token uint64, req *kmsg.EndQuorumEpochRequest, f *Facts) {
	resp := req.ResponseKind().(*kmsg.EndQuorumEpochResponse)
	if len(req.Topics) != 1 || len(req.Topics[0].Partitions) != 1 || req.Topics[0].Topic != stream.MetadataName {
		resp.ErrorCode = int16(errcode.InvalidRequest)
	} else {
		resp.ErrorCode = int16(q.checkRequest(req.ClusterID, -1, 0, record.UUID{}))
	}
	if resp.ErrorCode != 0 {
		q.reply(f, token, resp)
		return
	}
	p := &req.Topics[0].Partitions[0]
	out := kmsg.NewEndQuorumEpochResponseTopicPartition()
	epoch, leader := record.Epoch(p.LeaderEpoch), record.NodeID(p.LeaderID)
	if epoch < q.epoch {
		out.ErrorCode = int16(errcode.FencedLeaderEpoch)
	} else if (leader == q.leader || !q.stranger(leader, record.UUID{})) && leader != q.cfg.Self {
		q.observe(now, epoch, leader, Address{}, f)
		if q.role == Follower && q.leader == leader && q.epoch == epoch {
			q.pull.heard, q.pull.ended = false, true // it hears no more of it
			successors := slices.Clone(p.PreferredSuccessors)
			for _, c := range p.PreferredCandidates { // from version 1 on
				successors = append(successors, c.CandidateID)
			}
			place := slices.Index(successors, int32(q.cfg.Self))
			if place < 0 {
				place = len(successors)
			}
			q.wait(now, int64(place)*max(q.cfg.ElectionMs/4, 1))
		}
	}
	named, at := q.Named()
	if at.Host != "" {
		resp.NodeEndpoints = []kmsg.EndQuorumEpochResponseNodeEndpoint{
			{NodeID: int32(named), Host: at.Host, Port: at.Port}}
	}
	out.LeaderID, out.LeaderEpoch = int32(named), int32(q.epoch)
	resp.Topics = []kmsg.EndQuorumEpochResponseTopic{{Topic: stream.MetadataName, Partitions: []kmsg.EndQuorumEpochResponseTopicPartition{out}}}
	q.reply(f, token, resp)
}

// Answered ends a call. resp is nil where no answer came.
func (q *Quorum) Answered(now int64, call Call, resp kmsg.Response, f *Facts) {
	if q.failed {
		return
	}
	switch req := call.Body.(type) {
	case *kmsg.VoteRequest:
		if r, ok := resp.(*kmsg.VoteResponse); ok {
			q.onVote(now, call.To, req, r, f)
		}
		if req.Topics[0].Partitions[0].PreVote {
			q.preVoteEnded(now, f)
		}
	case *kmsg.BeginQuorumEpochRequest:
		if r, ok := resp.(*kmsg.BeginQuorumEpochResponse); ok && len(r.Topics) == 1 && len(r.Topics[0].Partitions) == 1 {
			q.observe(now, record.Epoch(r.Topics[0].Partitions[0].LeaderEpoch),
				record.NodeID(r.Topics[0].Partitions[0].LeaderID), Address{}, f)
			q.noteReceiving(now, call.To, &r.Topics[0].Partitions[0])
		}
		if p := q.peerOf(call.To); p != nil {
			p.asking = false
		}
	case *kmsg.FetchRequest:
		q.onFetched(now, call, req, resp, f)
	case *kmsg.ApiVersionsRequest:
		q.onVersions(now, req, resp, f)
	case *kmsg.UpdateRaftVoterRequest, *kmsg.AddRaftVoterRequest, *kmsg.RemoveRaftVoterRequest,
		*kmsg.DescribeQuorumRequest:
		q.onMemberResponse(now, req, resp, f)
	}
	if f.Records == nil { // else when they are durable, or refused
		q.maybeFetch(now, f)
	}
}
