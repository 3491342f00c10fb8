package quorum

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
)

// membership tracks a controller's requests about itself: to update its endpoints, to become a voter, or to leave the
// voters. At most one request is in flight.
type membership struct {
	busy bool
	due  int64 // the earliest time of the next request
	// The last epoch in which this static voter reported its directory and endpoints to the leader.
	reportedInEpoch record.Epoch
	wasVoter        bool  // this process has been a voter, so it must not rejoin after a removal
	leaveDeadline   int64 // the deadline for leaving the quorum, or 0 if it is not leaving
	duplicateVoter  duplicateVoter
}

// duplicateVoter describes a voter that has this node's ID but another directory ID, for example this node before its
// disk was replaced.
type duplicateVoter struct {
	directory   record.UUID
	lastFetchAt int64 // the time of its last fetch, on the leader's clock
	since       int64 // the local time at which this node last saw lastFetchAt change
}

const (
	// duplicateVoterTimeoutMs is how long a voter with this node's ID and another directory ID must be inactive before
	// this node removes it. Without the delay, two machines with the same ID would remove each other forever.
	duplicateVoterTimeoutMs = 60_000
	leaveTimeoutMs          = 8000
	// fetchJitterMs is how much the reported time of one fetch can vary. The leader converts it from its monotonic
	// clock for each response, and rounds both clocks.
	fetchJitterMs = 100
)

// membershipAction is the kind of membership request that a controller needs to send to the leader next.
type membershipAction uint8

const (
	needNothing membershipAction = iota
	needUpdate
	needJoin
	needDescribe // the voters must be checked before a removal
)

// Current reports whether this node follows a leader and has all records that the leader reported as committed.
func (q *Quorum) Current() bool {
	return q.role == Follower && q.pull.heard && q.pull.known > 0 && q.hw >= q.pull.known
}

func (q *Quorum) nextRequest() membershipAction {
	m := &q.member
	switch {
	case m.busy || q.stopping || q.failed || len(q.cfg.Endpoints) == 0 || !q.Current() && !q.Ready():
	case m.leaveDeadline > 0:
		return needDescribe
	case q.role == Leader:
	case q.ownEntryOutdated() || q.voter && q.set().level == 0 && m.reportedInEpoch != q.epoch && !q.abstains:
		return needUpdate
	case q.voter || !q.cfg.AutoJoin || m.wasVoter || q.set().level == 0:
	case q.set().find(q.cfg.Self) != nil:
		return needDescribe
	default:
		return needJoin
	}
	return needNothing
}

func (q *Quorum) memberDue() int64 {
	at := int64(never)
	if q.member.leaveDeadline > 0 {
		at = q.member.leaveDeadline
	}
	if q.nextRequest() != needNothing {
		at = min(at, q.member.due)
	}
	return at
}

// noteCommittedVoter records whether this node is in the committed voter set. It is called when the high watermark may
// have moved.
func (q *Quorum) noteCommittedVoter() {
	if !q.member.wasVoter && (q.Current() || q.Ready()) {
		s := &q.sets[q.setIndexAt(q.hw)]
		q.member.wasVoter = s.level > 0 && s.has(q.self())
	}
}

func (q *Quorum) memberTimeout(now int64, f *Facts) {
	if m := &q.member; m.leaveDeadline > 0 && now >= m.leaveDeadline {
		q.endLeave(f, "the quorum leader did not remove this voter in time, or the remaining voters cannot form a "+
			"majority")
	}
	if now < q.member.due {
		return
	}
	switch q.nextRequest() {
	case needUpdate:
		q.sendToLeader(f, q.updateRequest())
	case needJoin:
		q.sendToLeader(f, q.joinRequest())
	case needDescribe:
		req := kmsg.NewPtrDescribeQuorumRequest()
		req.Version = 2
		req.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: stream.MetadataName,
			Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}}
		q.sendToLeader(f, req)
	}
}

func (q *Quorum) sendToLeader(f *Facts, body kmsg.Request) {
	q.member.busy = true
	at, _ := q.Address(q.leader)
	q.send(f, Call{To: q.leader, At: at, Body: body})
}

func (q *Quorum) updateRequest() kmsg.Request {
	req, own := kmsg.NewPtrUpdateRaftVoterRequest(), q.ownVoter()
	req.ClusterID, req.CurrentLeaderEpoch = &q.cfg.ClusterID, int32(q.epoch)
	req.VoterID, req.VoterDirectoryID = int32(own.ID), own.DirectoryID
	req.KRaftVersionFeature.MinSupportedVersion, req.KRaftVersionFeature.MaxSupportedVersion = own.Min, own.Max
	for _, e := range own.Endpoints {
		req.Listeners = append(req.Listeners,
			kmsg.UpdateRaftVoterRequestListener{Name: e.Name, Host: e.Host, Port: e.Port})
	}
	return req
}

func (q *Quorum) joinRequest() kmsg.Request {
	req := kmsg.NewPtrAddRaftVoterRequest()
	req.ClusterID, req.TimeoutMillis = &q.cfg.ClusterID, changeTimeoutMs
	req.VoterID, req.VoterDirectoryID = int32(q.cfg.Self), q.cfg.Directory
	for _, e := range q.cfg.Endpoints {
		req.Listeners = append(req.Listeners,
			kmsg.AddRaftVoterRequestListener{Name: e.Name, Host: e.Host, Port: e.Port})
	}
	return req
}

func (q *Quorum) removeRequest(k Key) kmsg.Request {
	req := kmsg.NewPtrRemoveRaftVoterRequest()
	req.ClusterID, req.VoterID, req.VoterDirectoryID = &q.cfg.ClusterID, int32(k.ID), k.Directory
	return req
}

// onMemberResponse handles the leader's response to a request about this node's membership.
func (q *Quorum) onMemberResponse(now int64, body kmsg.Request, resp kmsg.Response, f *Facts) {
	m := &q.member
	m.busy, m.due = false, now+max(q.cfg.FetchMs/2, 1)*1_000_000
	if m.leaveDeadline > 0 { // other voters may be leaving too, one at a time
		m.due = now + max(q.cfg.FetchMs/10, 1)*1_000_000
	}
	switch r := resp.(type) {
	case *kmsg.UpdateRaftVoterResponse:
		if code := errcode.Code(r.ErrorCode); code != errcode.RequestTimedOut && code != errcode.NotLeaderOrFollower {
			m.reportedInEpoch = record.Epoch(body.(*kmsg.UpdateRaftVoterRequest).CurrentLeaderEpoch)
		}
	case *kmsg.AddRaftVoterResponse:
		if errcode.Code(r.ErrorCode) == errcode.InvalidRequest && r.ErrorMessage != nil {
			f.NotJoined = *r.ErrorMessage
		}
	case *kmsg.RemoveRaftVoterResponse:
		if r.ErrorCode == 0 && body.(*kmsg.RemoveRaftVoterRequest).VoterDirectoryID == q.cfg.Directory {
			q.endLeave(f, "")
		}
	case *kmsg.DescribeQuorumResponse:
		if r.ErrorCode != 0 || len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 ||
			q.nextRequest() != needDescribe {
			return
		}
		if p := &r.Topics[0].Partitions[0]; p.ErrorCode == 0 && m.leaveDeadline > 0 {
			q.leaveIfMajorityRemains(p, f)
		} else if p.ErrorCode == 0 {
			q.removeDuplicateVoter(now, p, f)
		}
	}
}

// removeDuplicateVoter requests the removal of a voter that has this node's ID and has been inactive for
// duplicateVoterTimeoutMs.
func (q *Quorum) removeDuplicateVoter(now int64, p *kmsg.DescribeQuorumResponseTopicPartition, f *Facts) {
	for _, v := range p.CurrentVoters {
		if record.NodeID(v.ReplicaID) != q.cfg.Self || v.ReplicaDirectoryID == q.cfg.Directory {
			continue
		}
		r := &q.member.duplicateVoter
		drift := max(v.LastFetchTimestamp-r.lastFetchAt, r.lastFetchAt-v.LastFetchTimestamp)
		switch {
		case r.directory != v.ReplicaDirectoryID || v.LastFetchTimestamp >= 0 && drift > fetchJitterMs:
			*r = duplicateVoter{v.ReplicaDirectoryID, v.LastFetchTimestamp, now}
		case now-r.since >= duplicateVoterTimeoutMs*1_000_000:
			q.sendToLeader(f, q.removeRequest(Key{q.cfg.Self, r.directory}))
		}
	}
}

// Leave starts to remove this node from the voters before a shutdown. Facts.Left reports the completion.
func (q *Quorum) Leave(now int64, f *Facts) {
	m := &q.member
	if m.leaveDeadline > 0 {
		return
	}
	m.wasVoter, m.leaveDeadline, m.due = true, now+leaveTimeoutMs*1_000_000, now
	switch {
	case q.set().level == 0 && q.voter:
		q.endLeave(f, "the quorum is static (kraft.version is 0)")
	case q.set().level == 0 || len(q.cfg.Endpoints) == 0 && !q.voter:
		q.endLeave(f, "")
	case q.Alone() && q.role == Leader:
		q.endLeave(f, "this controller is the only remaining voter")
	}
}

// leaveIfMajorityRemains requests this node's removal if a majority of the other voters is fetching.
func (q *Quorum) leaveIfMajorityRemains(p *kmsg.DescribeQuorumResponseTopicPartition, f *Facts) {
	latest, isListed, others, alive := int64(-1), false, 0, 0
	for _, v := range p.CurrentVoters {
		latest = max(latest, v.LastFetchTimestamp)
	}
	for _, v := range p.CurrentVoters {
		if (Key{record.NodeID(v.ReplicaID), v.ReplicaDirectoryID}) == q.self() {
			isListed = true
		} else if others++; v.LastFetchTimestamp >= 0 && latest-v.LastFetchTimestamp <= q.cfg.FetchMs {
			alive++
		}
	}
	switch {
	case !isListed && !q.mayBeCandidate():
		q.endLeave(f, "")
	case isListed && others == 0:
		q.endLeave(f, "this controller is the only remaining voter")
	case isListed && alive > others/2:
		q.sendToLeader(f, q.removeRequest(q.self()))
	}
}

func (q *Quorum) endLeave(f *Facts, failure string) {
	if q.member.leaveDeadline > 0 {
		q.member.leaveDeadline, f.Left, f.Stays = 0, true, failure
	}
}
