package election

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/sim/clock"
	"odradek/sim/oracle"
)

// duplicateVoterTimeout is how long a node waits before it removes a voter with its ID and another disk.
const duplicateVoterTimeout = 60 * clock.Second

// requestRules states when a node may send each request, and what the request must contain. A rule returns what is
// wrong, or "". requestDue and lifeCycleDue state when a node must send a request.
var requestRules = map[api.Key]func(*Checker, *contract.Call) string{
	api.Vote:                   (*Checker).mayAskForVote,
	api.BeginQuorumEpoch:       (*Checker).mayBeginEpoch,
	api.EndQuorumEpoch:         (*Checker).mayEndEpoch,
	api.Fetch:                  (*Checker).mayFetch,
	api.FetchSnapshot:          (*Checker).mayFetchSnapshot,
	api.AddRaftVoter:           (*Checker).mayAskAboutItself,
	api.RemoveRaftVoter:        (*Checker).mayAskAboutItself,
	api.UpdateRaftVoter:        (*Checker).mayAskAboutItself,
	api.DescribeQuorum:         (*Checker).mayAskAboutItself,
	api.BrokerRegistration:     (*Checker).mayContactController,
	api.BrokerHeartbeat:        (*Checker).mayContactController,
	api.ControllerRegistration: (*Checker).mayContactController,
}

// tenure is a role in an epoch.
type tenure struct {
	role  string
	epoch record.Epoch
}

// requests is the history of the requests that a process has sent.
type requests struct {
	tenures     map[tenure]bool
	forwarded   map[kmsg.Request]bool // true for the requests of clients, which a broker forwards
	inRole      roleRequests
	readLog     bool       // it has fetched or led, so it has read its log
	hasFollowed bool       // it has fetched from a leader
	receivingAt clock.Time // when a part of a response last arrived

	membership     *contract.Call // its pending request about its own membership, or nil
	membershipAt   clock.Time     // when the back-off after the last such request ends
	reportedEpoch  record.Epoch   // the last epoch in which the leader accepted or rejected its UpdateRaftVoter
	listed, joined bool           // its log has listed it as a voter; it has known that this was committed
}

// roleRequests is the part of that history that counts only in the current role and epoch.
type roleRequests struct {
	sent      map[oracle.Voter]clock.Time // when it last sent Vote or BeginQuorumEpoch to each voter
	failedAt  clock.Time                  // when its last fetch from the leader failed, or 0
	committed record.Offset               // the highest high watermark that it has received
	accepted  bool                        // it has accepted a high watermark from its leader
}

func newRequests() requests {
	return requests{tenures: map[tenure]bool{}, forwarded: map[kmsg.Request]bool{},
		inRole: roleRequests{sent: map[oracle.Voter]clock.Time{}}}
}

func (c *Checker) checkRequests() {
	ev := c.step.Event
	if c.is.Role != c.was.Role || c.is.Epoch != c.was.Epoch || len(c.tenures) == 0 {
		c.tenures[tenure{c.is.Role, c.is.Epoch}] = true
	}
	if c.abandonsPreVote() { // its requests may still wait for a write
		c.tenures[tenure{prospective, c.is.Epoch}] = true
	}
	c.readLog = c.readLog || c.is.Active
	if c.config.Quorum.AutoJoin && !c.joined && !c.voters.Static() {
		c.listed = c.listed || c.replica().MayStand
		c.joined = c.listed && c.isCurrent() && c.replica().Votes && c.quorum.VotersEnd(c.self) <= c.is.HighWatermark
	}
	switch {
	case ev.Kind == contract.EvReceiving:
		c.receivingAt = c.now
	case ev.Kind == contract.EvLeave && c.life.leavesQuorum && c.life.leaveAt == c.now:
		c.membershipAt = 0
	case ev.Kind == contract.EvAnswered && c.membership != nil && ev.Call == c.membership.ID:
		if r, ok := ev.Answer.(*kmsg.UpdateRaftVoterResponse); ok && r.ErrorCode != int16(errcode.RequestTimedOut) &&
			r.ErrorCode != int16(errcode.NotLeaderOrFollower) {
			c.reportedEpoch = record.Epoch(c.membership.Body.(*kmsg.UpdateRaftVoterRequest).CurrentLeaderEpoch)
		}
		if c.membership, c.membershipAt = nil, c.now+c.fetchTimeout/2; c.life.leavesQuorum {
			c.membershipAt = c.now + c.fetchTimeout/10
		}
	}
	for i := range c.step.Effects.Calls {
		call := &c.step.Effects.Calls[i]
		key := api.Key(call.Body.Key())
		if rule := requestRules[key]; rule != nil && !c.forwarded[call.Body] &&
			(key != api.Fetch || call.Lane == contract.LaneQuorum) {
			if why := rule(c, call); why != "" {
				c.fail("sent %v to node %d as %s in quorum epoch %d, but %s", key, call.Node, c.is.Role,
					c.is.Epoch, why)
			}
		}
	}
}

// requestEnded records the result of a request on the quorum's connection.
func (c *Checker) requestEnded(call *sentCall, answer kmsg.Response) {
	if _, ok := answer.(*kmsg.FetchSnapshotResponse); ok {
		c.receivingAt = c.now
	}
	req, ok := call.Body.(*kmsg.FetchRequest)
	if ok && answer == nil && call.at > max(c.since, c.fetchedAt) && call.Node == c.was.Leader && !c.stopping &&
		record.Epoch(req.Topics[0].Partitions[0].CurrentLeaderEpoch) == c.was.Epoch && c.was.Role == follower {
		c.inRole.failedAt = c.now
	}
}

func (c *Checker) trackCatchUp(p *kmsg.FetchResponseTopicPartition, counts bool) {
	c.inRole.committed = max(c.inRole.committed, record.Offset(p.HighWatermark))
	c.inRole.accepted = (c.inRole.accepted || counts && p.HighWatermark > 0) && p.DivergingEpoch.Epoch < 0 &&
		p.SnapshotID.EndOffset < 0
	if p.SnapshotID.EndOffset >= 0 {
		c.snapshots.offered = append(c.snapshots.offered, record.Offset(p.SnapshotID.EndOffset))
	}
}

// isCurrent reports whether a follower certainly has all that its leader has reported as committed.
func (c *Checker) isCurrent() bool {
	return c.is.Role == follower && c.was.Role == follower && c.is.Epoch == c.was.Epoch && c.inRole.accepted &&
		c.is.HighWatermark >= c.inRole.committed && !c.leaderResigned() && c.knowsVoters()
}

// sentAs checks what all requests of a role have in common.
func (c *Checker) sentAs(role string, epoch, sender int32, cluster *string) string {
	current := func(q *oracle.QuorumState) bool { return q.Role == role && q.Epoch == record.Epoch(epoch) }
	return cmp.Or(
		unless(cluster != nil && *cluster == c.boot.ClusterID && sender == int32(c.self), "it names another sender"),
		unless(role == "" || current(&c.is) || current(&c.was) ||
			c.releasesMessages() && c.tenures[tenure{role, record.Epoch(epoch)}], "it is not "+role+" in that epoch"))
}

// abandonsPreVote reports whether the node could start a pre-vote in this step, and then found its disk outdated.
func (c *Checker) abandonsPreVote() bool {
	behind := func(n contract.Note) bool { return n.Kind == contract.NoteVoterBehind }
	return c.is.Role == unattached && slices.ContainsFunc(c.step.Effects.Notes, behind) && c.mayBeProspective() == ""
}

func (c *Checker) mayAskForVote(call *contract.Call) string {
	req := call.Body.(*kmsg.VoteRequest)
	p, role := &req.Topics[0].Partitions[0], candidate
	if p.PreVote {
		role = prospective
	} else if p.CandidateEpoch == int32(c.is.Epoch) {
		c.inRole.sent[oracle.Voter{ID: call.Node, Directory: p.VoterDirectoryID}] = c.now
	}
	own, sender := c.replica(), role
	if p.PreVote && c.abandonsPreVote() {
		sender = unattached
	}
	return cmp.Or(c.sentAs(sender, p.CandidateEpoch, p.CandidateID, req.ClusterID),
		unless(p.CandidateDirectoryID == c.disk().Directory && req.VoterID == int32(call.Node),
			"it names another node"),
		unless(c.is.Role != role || c.is.Epoch != record.Epoch(p.CandidateEpoch) || own.LastEpoch == record.NoEpoch ||
			c.snapshots.fetching || own.End != c.is.LogEnd || p.PreVote && c.releasesMessages() ||
			p.LastOffset == int64(own.End) && p.LastOffsetEpoch == int32(own.LastEpoch), "its log ends elsewhere"))
}

// mayBeginEpoch: a leader repeats the request every half fetch timeout, to the voters that do not fetch.
func (c *Checker) mayBeginEpoch(call *contract.Call) string {
	req := call.Body.(*kmsg.BeginQuorumEpochRequest)
	p, to := &req.Topics[0].Partitions[0], first(req.LeaderEndpoints)
	v, listed := c.voter(call.Node)
	last := c.inRole.sent[v]
	if at := c.progressOf(v).fetched; at < c.now { // in one step, the request may precede a response to a fetch
		last = max(last, at)
	}
	if p.LeaderEpoch == int32(c.is.Epoch) {
		c.inRole.sent[v] = c.now
	}
	return cmp.Or(c.sentAs(leader, p.LeaderEpoch, p.LeaderID, req.ClusterID),
		unless(to.Host == c.name && to.Port == controllerPort && req.VoterID == int32(call.Node),
			"it names another node"),
		unless(c.releasesMessages() || c.votersUntracked() || listed && v.Directory == p.VoterDirectoryID,
			"that is not a voter"),
		unless(c.releasesMessages() || c.votersUntracked() || last <= max(c.since, c.learnedAt, c.storedAt) ||
			c.now+timerSlack >= last+c.fetchTimeout/2, "that voter has fetched or been notified recently"))
}

// mayEndEpoch: a leader that hands over lists the other voters, the most advanced first.
func (c *Checker) mayEndEpoch(call *contract.Call) string {
	req := call.Body.(*kmsg.EndQuorumEpochRequest)
	p := &req.Topics[0].Partitions[0]
	var ends []record.Offset
	for _, s := range slices.Backward(p.PreferredCandidates) {
		v := oracle.Voter{ID: record.NodeID(s.CandidateID), Directory: s.CandidateDirectoryID}
		if ends = append(ends, c.progressOf(v).end); c.was.Role == leader && c.knowsVoters() &&
			(v.ID == c.self || !slices.Contains(c.replica().Voters, v)) {
			return "a successor is not another voter"
		}
	}
	return cmp.Or(c.sentAs(leader, p.LeaderEpoch, p.LeaderID, req.ClusterID),
		unless(c.mayHandOver() || c.releasesMessages(), "it has no reason to hand over"),
		unless(slices.IsSorted(ends) || c.votersAt > c.since || c.mayConflictWithVoter(),
			"the successors are not in order"))
}

// mayFetch: a follower has one fetch in flight, and backs off after a failure. A voter asks no other voter.
func (c *Checker) mayFetch(call *contract.Call) string {
	req := call.Body.(*kmsg.FetchRequest)
	p := &req.Topics[0].Partitions[0]
	c.readLog = true
	c.hasFollowed = c.hasFollowed || c.is.Role == follower && call.Node == c.is.Leader
	why := cmp.Or(c.sentAs("", 0, req.ReplicaState.ID, req.ClusterID),
		unless(p.ReplicaDirectoryID == c.disk().Directory, "it names another disk"),
		unless(millis(int64(req.MaxWaitMillis)) <= max(c.fetchTimeout/2, clock.Millisecond) &&
			max(req.MaxBytes, p.PartitionMaxBytes) <= c.config.Quorum.FetchMaxBytes,
			"it exceeds the configured limits"))
	if why != "" || c.releasesMessages() || call.Node < 0 || c.is.Role != c.was.Role || c.is.Epoch != c.was.Epoch {
		return why
	}
	afterSnapshot := c.snapshots.fetching
	c.snapshots.fetching = false
	own, toLeader := c.replica(), c.is.Role == follower && call.Node == c.is.Leader
	switch {
	case record.Epoch(p.CurrentLeaderEpoch) != c.is.Epoch:
		return "it names another epoch"
	case own.LastEpoch != record.NoEpoch && p.LastFetchedEpoch != int32(own.LastEpoch):
		return fmt.Sprintf("its log ends in epoch %d", own.LastEpoch)
	case !toLeader && !c.hasFollowed && c.is.Role == follower: // it asks the other voters for their epochs
		return ""
	case !toLeader:
		return unless(!own.Votes || !c.knowsVoters() || c.mayConflictWithVoter(),
			"a voter must not look for a leader that way")
	case !afterSnapshot && c.inRole.failedAt > c.fetchedAt &&
		c.now+timerSlack < c.inRole.failedAt+millis(c.config.Quorum.RetryMs):
		return "its back-off has not ended"
	}
	return unless(!c.inFlight(api.Fetch, call.Node, max(c.since, c.storedAt)), "another fetch is in flight")
}

// inFlight reports whether a request that the node sent after the given time has no response.
func (c *Checker) inFlight(key api.Key, to record.NodeID, after clock.Time) bool {
	for _, call := range c.calls { // any order: one is enough
		if call.Node == to && api.Key(call.Body.Key()) == key && call.at > after {
			return true
		}
	}
	return false
}

func (c *Checker) mayFetchSnapshot(call *contract.Call) string {
	req := call.Body.(*kmsg.FetchSnapshotRequest)
	p := &req.Topics[0].Partitions[0]
	c.snapshots.fetching = true
	return cmp.Or(c.sentAs(follower, p.CurrentLeaderEpoch, req.ReplicaID, req.ClusterID),
		unless(call.Node == c.is.Leader && slices.Contains(c.snapshots.offered, record.Offset(p.SnapshotID.EndOffset)),
			"its leader has not offered that snapshot"))
}

// mayAskAboutItself: a controller sends one request about its membership at a time, with a back-off (KIP-853).
// A removal follows the description of the quorum at once.
func (c *Checker) mayAskAboutItself(call *contract.Call) string {
	key, pending, sent := api.Key(call.Body.Key()), c.membership != nil, *call
	if c.membership = &sent; pending {
		return "another request about its membership is in flight"
	} else if c.releasesMessages() || c.votersUntracked() {
		return ""
	} else if c.now+timerSlack < c.membershipAt && key != api.RemoveRaftVoter {
		return "its back-off has not ended"
	}
	_, listed := c.voter(c.self)
	joins := c.config.Quorum.AutoJoin && !c.joined && !c.replica().Votes
	replaces, allowed := joins && listed, call.Node == c.is.Leader || call.Node == c.was.Leader
	switch req := call.Body.(type) {
	case *kmsg.UpdateRaftVoterRequest: // the simulator adds voters with one endpoint, which never changes
		outdated := c.voters.Static() && c.reportedEpoch != c.is.Epoch || len(req.Listeners) > 1
		allowed = allowed && outdated && c.replica().Votes && req.VoterDirectoryID == c.disk().Directory &&
			first(req.Listeners).Host == c.name
	case *kmsg.AddRaftVoterRequest:
		allowed = allowed && joins && !listed && !c.voters.Static() && req.VoterDirectoryID == c.disk().Directory
	case *kmsg.RemoveRaftVoterRequest:
		allowed = req.VoterID == int32(c.self) && (c.life.leavesQuorum && req.VoterDirectoryID == c.disk().Directory ||
			replaces && req.VoterDirectoryID != c.disk().Directory && c.now >= duplicateVoterTimeout)
	default:
		allowed = allowed && (c.life.leavesQuorum || replaces)
	}
	return unless(allowed || !c.knowsVoters(), "it has no reason for that request")
}

// requestDue: a candidate asks every voter, and a leader notifies every voter that does not fetch. A follower that has
// caught up reports itself once in each epoch of a static quorum, and joins a dynamic one if it is configured to.
func (c *Checker) requestDue() string {
	if c.storesState() || c.is.Role == follower && (!c.config.Controller || c.membership != nil) || !c.knowsVoters() {
		return ""
	}
	for _, v := range c.voters {
		last := max(c.inRole.sent[v], c.contacts[v.ID].possible, c.since, c.learnedAt)
		switch {
		case v.ID == c.self:
		case c.is.Role == candidate && c.inRole.sent[v] == 0:
			return fmt.Sprintf("it must have asked node %d for its vote", v.ID)
		case c.is.Role == leader && c.now > last+c.fetchTimeout/2+timerSlack &&
			!c.inFlight(api.BeginQuorumEpoch, v.ID, 0):
			return fmt.Sprintf("it must have sent BeginQuorumEpoch to node %d", v.ID)
		}
	}
	if !c.isCurrent() || c.now <= c.membershipAt+timerSlack {
		return ""
	}
	reports := c.voters.Static() && c.replica().Votes && c.reportedEpoch != c.is.Epoch && !c.mayConflict(c.is.Leader)
	joins := !c.voters.Static() && c.config.Quorum.AutoJoin && !c.listed && c.life.leaveAt == 0
	return unless(!reports && !joins && !c.life.leavesQuorum, "it must have sent a request about its membership")
}
