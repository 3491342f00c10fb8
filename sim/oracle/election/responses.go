package election

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/clock"
	"odradek/sim/oracle"
	"odradek/sim/oracle/model"
)

// controllerPort is the port of every simulated controller.
const controllerPort = 9093

// expectation builds the expected response. It takes a value from the actual response only through oneOf, causes.code
// or a range check, unless a comment gives the reason. A field that it does not set must have its default value.
type expectation func(actual kmsg.Response) kmsg.Response

// responseRules has a rule for each API of the quorum except Fetch (see fetch.go). A rule runs when the request
// arrives. The response may leave later, because the node first stores its state.
var responseRules = map[api.Key]func(*Checker, *contract.Request) expectation{
	api.Vote:             (*Checker).expectVote,
	api.BeginQuorumEpoch: (*Checker).expectBeginEpoch,
	api.EndQuorumEpoch:   (*Checker).expectEndEpoch,
	api.FetchSnapshot:    (*Checker).expectSnapshot,
	api.DescribeQuorum:   (*Checker).expectDescription,
	api.AddRaftVoter:     (*Checker).expectAddition,
	api.RemoveRaftVoter:  (*Checker).expectRemoval,
	api.UpdateRaftVoter:  (*Checker).expectUpdate,
}

// served holds the requests that the node has received from the quorum.
type served struct {
	expected map[requestID]expectation
	held     []heldFetch
	progress map[oracle.Voter]*progress // in the current leadership
	change   *voterChange               // nil if none is in progress
}

func newServed() served {
	return served{expected: map[requestID]expectation{}, progress: map[oracle.Voter]*progress{}}
}

// causes collects the errors that have a cause. If several errors apply, any of them is correct.
type causes struct {
	possible []errcode.Code
	certain  errcode.Code
}

func (k *causes) may(applies bool, codes ...errcode.Code) {
	if applies {
		k.possible = append(k.possible, codes...)
	}
}

func (k *causes) must(applies bool, code errcode.Code) {
	if k.may(applies, code); applies {
		k.certain = code
	}
}

// code returns the actual error if it has a cause, and otherwise the expected one.
func (k *causes) code(actual int16) int16 {
	if slices.Contains(k.possible, errcode.Code(actual)) {
		return actual
	}
	return int16(k.certain)
}

// oneOf returns the actual value if it is allowed, and otherwise the first allowed value.
func oneOf[T comparable](actual T, allowed ...T) T {
	if slices.Contains(allowed, actual) {
		return actual
	}
	return allowed[0]
}

// first returns the first entry of a list, or a zero value.
func first[T any](list []T) *T {
	if len(list) == 0 {
		return new(T)
	}
	return &list[0]
}

func (c *Checker) checkResponses() {
	if r := c.step.Event.Request; c.step.Event.Kind == contract.EvRequest && responseRules[r.Key] != nil {
		fromClient := c.config.Broker && r.Conn != contract.LoopbackConn && !c.config.ControllerListener(r.Listener)
		if !fromClient || c.was.Active && c.is.Active {
			c.expected[requestID{r.Conn, r.Correlation}] = responseRules[r.Key](c, r)
		}
	}
	c.checkFetches()
	for i := range c.step.Effects.Replies {
		r := &c.step.Effects.Replies[i]
		id := requestID{r.Conn, r.Correlation}
		if expect := c.expected[id]; expect != nil {
			want := expect(r.Body)
			want.SetVersion(r.Body.GetVersion())
			if err := model.Difference(want, r.Body); err != nil && !c.unchecked {
				c.run.Broken("model", fmt.Sprintf("%s responded to %v: %v", c.name, r.Key, err))
			}
		}
		delete(c.expected, id)
	}
}

func (c *Checker) otherCluster(id *string) (k causes) {
	k.must(id != nil && *id != c.boot.ClusterID, errcode.InconsistentClusterID)
	return k
}

// peerErrors returns the errors of a whole request from a candidate or leader, and those of its partition.
func (c *Checker) peerErrors(cluster *string, to oracle.Voter, from, epoch int32) (whole, part causes) {
	whole = c.otherCluster(cluster)
	whole.must(to.ID >= 0 && to.ID != c.self, errcode.InvalidVoterKey)
	whole.must(!c.config.Controller, errcode.InconsistentVoterSet)
	static := to.Directory.IsZero()
	whole.may(static && (!c.knowsVoters() || !c.replica().Votes), errcode.InconsistentVoterSet)
	_, listed := c.voter(record.NodeID(from))
	part.may(static && (!c.knowsVoters() || !listed), errcode.InconsistentVoterSet)
	part.must(!static && to.Directory != c.disk().Directory, errcode.InvalidVoterKey)
	part.must(record.Epoch(epoch) < c.was.Epoch, errcode.FencedLeaderEpoch)
	return whole, part
}

// namedLeaders returns the leaders that a response may name. A node omits a leader whose address it does not know.
func (c *Checker) namedLeaders(q *oracle.QuorumState) []int32 {
	if _, listed := c.voter(q.Leader); listed && c.knowsVoters() || q.Role == leader {
		return []int32{int32(q.Leader)}
	}
	return []int32{int32(q.Leader), -1}
}

// endpointsOf returns the endpoints of a response that names a leader. Until a node has read its log, it may name
// itself without an endpoint.
func endpointsOf[E ~struct {
	NodeID      int32
	Host        string
	Port        uint16
	UnknownTags kmsg.Tags
}](c *Checker, id int32, readLog bool, actual []E) []E {
	if id < 0 || id == int32(c.self) && !readLog && len(actual) == 0 {
		return nil
	}
	return []E{{NodeID: id, Host: c.quorum.HostOf(record.NodeID(id)), Port: controllerPort}}
}

// expectVote: checkVotes checks VoteGranted. A voter that has lost its leader does not name it in a pre-vote.
func (c *Checker) expectVote(r *contract.Request) expectation {
	req := r.Body.(*kmsg.VoteRequest)
	p := first(first(req.Topics).Partitions)
	epoch, leaders, readLog := int32(c.is.Epoch), c.namedLeaders(&c.is), c.readLog
	whole, part := c.peerErrors(req.ClusterID, oracle.Voter{ID: record.NodeID(req.VoterID),
		Directory: p.VoterDirectoryID}, p.CandidateID, p.CandidateEpoch)
	if p.PreVote && p.CandidateEpoch == epoch && c.is.Role != leader {
		if c.is.Role != follower {
			leaders = []int32{-1}
		} else if c.contacts[c.is.Leader].certain == 0 || c.leaderResigned() {
			leaders = append(leaders, -1)
		}
	}
	return func(actual kmsg.Response) kmsg.Response {
		got := actual.(*kmsg.VoteResponse)
		want, has := &kmsg.VoteResponse{ErrorCode: whole.code(got.ErrorCode)}, first(first(got.Topics).Partitions)
		if want.ErrorCode == 0 {
			out := kmsg.VoteResponseTopicPartition{ErrorCode: part.code(has.ErrorCode), LeaderEpoch: epoch,
				LeaderID: oneOf(has.LeaderID, leaders...), VoteGranted: has.VoteGranted && has.ErrorCode == 0}
			if out.ErrorCode == 0 {
				out.LeaderEpoch = p.CandidateEpoch
			}
			want.Topics = []kmsg.VoteResponseTopic{{Topic: stream.MetadataName,
				Partitions: []kmsg.VoteResponseTopicPartition{out}}}
			want.NodeEndpoints = endpointsOf[kmsg.VoteResponseNodeEndpoint](c, out.LeaderID,
				readLog, got.NodeEndpoints)
		}
		return want
	}
}

// expectBeginEpoch: a voter that accepts the request follows its sender.
func (c *Checker) expectBeginEpoch(r *contract.Request) expectation {
	req := r.Body.(*kmsg.BeginQuorumEpochRequest)
	p := first(first(req.Topics).Partitions)
	epoch, leaders, readLog := int32(c.is.Epoch), c.namedLeaders(&c.is), c.readLog
	whole, part := c.peerErrors(req.ClusterID, oracle.Voter{ID: record.NodeID(req.VoterID),
		Directory: p.VoterDirectoryID}, p.LeaderID, p.LeaderEpoch)
	part.may(p.LeaderEpoch == int32(c.was.Epoch) && c.was.Leader != record.NoNode && p.LeaderID != int32(c.was.Leader),
		errcode.InvalidRequest)
	follows := c.is.Role == follower && c.is.Leader == record.NodeID(p.LeaderID)
	receiving := follows && c.receivingAt > 0 && c.now < c.receivingAt+c.fetchTimeout
	return func(actual kmsg.Response) kmsg.Response {
		got := actual.(*kmsg.BeginQuorumEpochResponse)
		want := &kmsg.BeginQuorumEpochResponse{ErrorCode: whole.code(got.ErrorCode)}
		if has := first(first(got.Topics).Partitions); want.ErrorCode == 0 {
			out := kmsg.BeginQuorumEpochResponseTopicPartition{ErrorCode: part.code(has.ErrorCode), LeaderEpoch: epoch,
				LeaderID: oneOf(has.LeaderID, leaders...)}
			if out.ErrorCode == 0 {
				out.LeaderID, out.LeaderEpoch = p.LeaderID, p.LeaderEpoch
			}
			if receiving || out.ErrorCode != 0 { // it may report a slow transfer (design record 40)
				out.UnknownTags = has.UnknownTags
			}
			want.Topics = []kmsg.BeginQuorumEpochResponseTopic{{Topic: stream.MetadataName,
				Partitions: []kmsg.BeginQuorumEpochResponseTopicPartition{out}}}
			want.NodeEndpoints = endpointsOf[kmsg.BeginQuorumEpochResponseNodeEndpoint](c, out.LeaderID,
				readLog, got.NodeEndpoints)
		}
		return want
	}
}

func (c *Checker) expectEndEpoch(r *contract.Request) expectation {
	req := r.Body.(*kmsg.EndQuorumEpochRequest)
	p := first(first(req.Topics).Partitions)
	epoch, leaders, readLog := int32(c.is.Epoch), c.namedLeaders(&c.is), c.readLog
	whole, part := c.peerErrors(req.ClusterID, oracle.Voter{ID: record.NoNode}, p.LeaderID, p.LeaderEpoch)
	if _, listed := c.voter(record.NodeID(p.LeaderID)); listed && len(whole.possible)+len(part.possible) == 0 &&
		!c.stopping && p.LeaderID != int32(c.self) {
		c.checkFollows(p.LeaderEpoch, p.LeaderID)
	}
	return func(actual kmsg.Response) kmsg.Response {
		got := actual.(*kmsg.EndQuorumEpochResponse)
		want := &kmsg.EndQuorumEpochResponse{ErrorCode: whole.code(got.ErrorCode)}
		if has := first(first(got.Topics).Partitions); want.ErrorCode == 0 {
			out := kmsg.EndQuorumEpochResponseTopicPartition{ErrorCode: part.code(has.ErrorCode), LeaderEpoch: epoch,
				LeaderID: oneOf(has.LeaderID, leaders...)}
			want.Topics = []kmsg.EndQuorumEpochResponseTopic{{Topic: stream.MetadataName,
				Partitions: []kmsg.EndQuorumEpochResponseTopicPartition{out}}}
			want.NodeEndpoints = endpointsOf[kmsg.EndQuorumEpochResponseNodeEndpoint](c, out.LeaderID,
				readLog, got.NodeEndpoints)
		}
		return want
	}
}

// leaderErrors adds the errors of a request that only the leader of the given epoch serves. A new leader serves
// requests at the latest when it is the active controller.
func (c *Checker) leaderErrors(k *causes, epoch record.Epoch) {
	k.must(epoch < c.was.Epoch, errcode.FencedLeaderEpoch)
	k.may(epoch < c.is.Epoch, errcode.FencedLeaderEpoch)
	k.must(epoch > c.is.Epoch, errcode.UnknownLeaderEpoch)
	k.must(c.was.Role != leader && c.is.Role != leader, errcode.NotLeaderOrFollower)
	k.may(!c.was.Active || !c.is.Active, errcode.NotLeaderOrFollower)
}

// expectSnapshot follows KIP-630. Oracle Q7 checks the bytes when the receiver stores them.
func (c *Checker) expectSnapshot(r *contract.Request) expectation {
	req := r.Body.(*kmsg.FetchSnapshotRequest)
	p, k := first(first(req.Topics).Partitions), c.otherCluster(req.ClusterID)
	c.leaderErrors(&k, record.Epoch(p.CurrentLeaderEpoch))
	end := record.Offset(p.SnapshotID.EndOffset)
	s := *c.snapshots.find(end)
	k.must(s.Bytes == 0 || s.Epoch != record.Epoch(p.SnapshotID.Epoch), errcode.SnapshotNotFound)
	k.may(s.doubtful, errcode.SnapshotNotFound)
	k.must(s.Bytes > 0 && (p.Position < 0 || p.Position >= s.Bytes), errcode.PositionOutOfRange)
	return func(actual kmsg.Response) kmsg.Response {
		has := first(first(actual.(*kmsg.FetchSnapshotResponse).Topics).Partitions)
		out := kmsg.NewFetchSnapshotResponseTopicPartition()
		out.SnapshotID.EndOffset, out.SnapshotID.Epoch, out.Position = int64(end), p.SnapshotID.Epoch, p.Position
		out.ErrorCode, out.Size = k.code(has.ErrorCode), oneOf(has.Size, s.Bytes, 0)
		if ev := c.step.Event; ev.Kind == contract.EvLoaded && k.certain == errcode.None {
			if out.ErrorCode, out.Size = int16(ev.Loaded.Err), s.Bytes; out.ErrorCode == 0 {
				out.Bytes = ev.Loaded.Bytes
			}
		}
		return &kmsg.FetchSnapshotResponse{Topics: []kmsg.FetchSnapshotResponseTopic{{Topic: stream.MetadataName,
			Partitions: []kmsg.FetchSnapshotResponseTopicPartition{out}}}}
	}
}

// expectDescription checks the progress of the replicas (KIP-836). Package model checks the other fields.
func (c *Checker) expectDescription(*contract.Request) expectation {
	return func(actual kmsg.Response) kmsg.Response {
		p := first(first(actual.(*kmsg.DescribeQuorumResponse).Topics).Partitions)
		if len(p.CurrentVoters) == 0 || c.votersUntracked() || c.votersAt > c.since {
			return actual
		}
		listed := map[record.NodeID]bool{}
		for _, s := range slices.Concat(p.CurrentVoters, p.Observers) {
			want := c.progressOf(oracle.Voter{ID: record.NodeID(s.ReplicaID), Directory: s.ReplicaDirectoryID})
			listed[record.NodeID(s.ReplicaID)] = true
			differs := s.LogEndOffset != int64(want.end) || s.LastFetchTimestamp != c.wallOf(want.fetched) ||
				s.LastCaughtUpTimestamp < c.wallOf(want.caughtUp[0]) ||
				s.LastCaughtUpTimestamp > c.wallOf(want.caughtUp[1])
			if differs && !c.mayConflict(record.NodeID(s.ReplicaID)) {
				c.fail("describes a replica as %+v, but it has fetched offset %d at %d, and was caught up at %d", s,
					want.end, c.wallOf(want.fetched), c.wallOf(want.caughtUp[0]))
			}
		}
		for id := range record.NodeID(64) { // in order, so that the finding is deterministic
			if !listed[id] && c.progressOf(oracle.Voter{ID: id}).fetched > 0 && !c.mayConflict(id) {
				c.fail("omits node %d from DescribeQuorum, although that node has fetched", id)
			}
		}
		return actual
	}
}

// wallOf converts a time to the node's wall clock. It returns -1 for 0.
func (c *Checker) wallOf(at clock.Time) int64 {
	if at == 0 {
		return -1
	}
	return int64(c.step.Wall) - int64((c.now-at)/clock.Millisecond)
}
