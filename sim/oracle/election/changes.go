package election

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/sim/clock"
	"odradek/sim/oracle"
)

const (
	// changeTimeout is the longest time for which a leader delays its response to a change of the voters.
	changeTimeout = 30 * clock.Second
	// caughtUpTimeouts is the number of fetch timeouts for which a new voter still counts as caught up.
	caughtUpTimeouts = 5
)

// voterChange is an addition or removal of a voter that the leader has accepted (KIP-853).
type voterChange struct {
	voter oracle.Voter
	adds  bool
	early bool // the response does not wait for the commit
	epoch record.Epoch
	until clock.Time
}

// isDone reports whether the leader may report success.
func (c *Checker) isDone(change *voterChange) bool {
	return c.replica().Voters.Has(change.voter) == change.adds &&
		(change.early || c.quorum.VotersEnd(c.self) <= c.is.HighWatermark)
}

func (c *Checker) changeDue() string {
	return unless(c.change == nil || c.storesState() ||
		c.is.Role == leader && c.now <= c.change.until+timerSlack && !c.isDone(c.change),
		"it must have responded to the change of the voters")
}

// changeErrors returns the errors that all three requests share. Only one change may be in progress.
func (c *Checker) changeErrors(cluster *string, v oracle.Voter, epoch record.Epoch) causes {
	k := c.otherCluster(cluster)
	c.leaderErrors(&k, epoch)
	k.must(v.ID < 0 || v.Directory.IsZero(), errcode.InvalidRequest)
	end := c.quorum.VotersEnd(c.self)
	k.may(!c.was.Active || c.change != nil || c.storesState() || end > c.was.HighWatermark && end <= c.was.LogEnd,
		errcode.RequestTimedOut)
	k.may(c.votersUntracked(), errcode.RequestTimedOut, errcode.InvalidRequest, errcode.VoterNotFound,
		errcode.DuplicateVoter, errcode.UnsupportedVersion, errcode.None)
	return k
}

// acceptChange adds the errors that an addition and a removal share. It returns a function for the expected error.
func (c *Checker) acceptChange(k causes, r *contract.Request, change *voterChange) func(int16) int16 {
	k.must(c.votersBefore.Static(), errcode.UnsupportedVersion)
	if img := c.step.Image; img != nil {
		for b := range img.Brokers() {
			k.may(!slices.ContainsFunc(b.Features, func(f image.FeatureRange) bool {
				return f.Name == image.KRaftFeature && f.Max > 0
			}), errcode.InvalidRequest)
		}
	}
	immediate := slices.ContainsFunc(c.step.Effects.Replies, func(reply contract.Reply) bool {
		return reply.Conn == r.Conn && reply.Correlation == r.Correlation
	})
	if !immediate && k.certain == errcode.None && !c.storesState() && !c.votersUntracked() {
		c.change = change
	}
	return func(actual int16) int16 {
		if c.change == change {
			c.change = nil
		}
		deposed := c.is.Role != leader || c.is.Epoch != change.epoch
		k.may(deposed, errcode.NotLeaderOrFollower)
		k.may(c.now >= change.until || c.releasesMessages(), errcode.RequestTimedOut)
		caughtUp, limit := c.progressOf(change.voter).caughtUp, c.now-caughtUpTimeouts*c.fetchTimeout
		if ev := c.step.Event; change.adds && ev.Kind == contract.EvAnswered { // the new voter's ApiVersions response
			versions, _ := ev.Answer.(*kmsg.ApiVersionsResponse)
			k.may(versions == nil || versions.ErrorCode != 0 || caughtUp[0] <= max(limit, 0) ||
				c.progressOf(change.voter).end < 0, errcode.RequestTimedOut)
		}
		if k.certain == errcode.None && !deposed {
			k.must(!c.isDone(change) || change.adds && caughtUp[1] == 0, errcode.RequestTimedOut)
		}
		return k.code(actual)
	}
}

// errorMessage returns the actual message of an error, because its wording is free.
func errorMessage(code int16, actual *string) *string {
	if code == 0 {
		return nil
	}
	return actual
}

func (c *Checker) expectAddition(r *contract.Request) expectation {
	req := r.Body.(*kmsg.AddRaftVoterRequest)
	v := oracle.Voter{ID: record.NodeID(req.VoterID), Directory: req.VoterDirectoryID}
	k := c.changeErrors(req.ClusterID, v, c.was.Epoch)
	k.must(!slices.ContainsFunc(req.Listeners, func(l kmsg.AddRaftVoterRequestListener) bool {
		return l.Name == c.config.ControllersListener()
	}), errcode.InvalidRequest)
	k.must(slices.ContainsFunc(c.votersBefore, func(o oracle.Voter) bool { return o.ID == v.ID }),
		errcode.DuplicateVoter)
	k.must(v.ID == c.self && !c.replica().Votes, errcode.RequestTimedOut)
	timeout := millis(int64(req.TimeoutMillis))
	if timeout <= 0 || timeout > changeTimeout {
		timeout = changeTimeout
	}
	code := c.acceptChange(k, r, &voterChange{v, true, req.Version > 0 && !req.AckWhenCommitted, c.was.Epoch,
		c.now + timeout})
	return func(actual kmsg.Response) kmsg.Response {
		got := actual.(*kmsg.AddRaftVoterResponse)
		return &kmsg.AddRaftVoterResponse{ErrorCode: code(got.ErrorCode),
			ErrorMessage: errorMessage(got.ErrorCode, got.ErrorMessage)}
	}
}

func (c *Checker) expectRemoval(r *contract.Request) expectation {
	req := r.Body.(*kmsg.RemoveRaftVoterRequest)
	v := oracle.Voter{ID: record.NodeID(req.VoterID), Directory: req.VoterDirectoryID}
	k := c.changeErrors(req.ClusterID, v, c.was.Epoch)
	k.must(!c.votersBefore.Has(v), errcode.VoterNotFound)
	k.must(c.votersBefore.Has(v) && len(c.votersBefore) == 1, errcode.InvalidRequest)
	code := c.acceptChange(k, r, &voterChange{voter: v, epoch: c.was.Epoch, until: c.now + changeTimeout})
	return func(actual kmsg.Response) kmsg.Response {
		got := actual.(*kmsg.RemoveRaftVoterResponse)
		return &kmsg.RemoveRaftVoterResponse{ErrorCode: code(got.ErrorCode),
			ErrorMessage: errorMessage(got.ErrorCode, got.ErrorMessage)}
	}
}

func (c *Checker) expectUpdate(r *contract.Request) expectation {
	req := r.Body.(*kmsg.UpdateRaftVoterRequest)
	v := oracle.Voter{ID: record.NodeID(req.VoterID), Directory: req.VoterDirectoryID}
	k := c.changeErrors(req.ClusterID, v, record.Epoch(req.CurrentLeaderEpoch))
	k.must(!c.votersBefore.Has(v), errcode.VoterNotFound)
	epoch, leaders, readLog := int32(c.is.Epoch), c.namedLeaders(&c.is), c.readLog
	return func(actual kmsg.Response) kmsg.Response {
		got := actual.(*kmsg.UpdateRaftVoterResponse)
		want := &kmsg.UpdateRaftVoterResponse{ErrorCode: k.code(got.ErrorCode)}
		named := &want.CurrentLeader
		named.LeaderID, named.LeaderEpoch = oneOf(got.CurrentLeader.LeaderID, leaders...), epoch
		if named.LeaderID > 0 && (readLog || got.CurrentLeader.Host != "") { // see endpointsOf
			named.Host, named.Port = c.quorum.HostOf(record.NodeID(named.LeaderID)), controllerPort
		}
		return want
	}
}
