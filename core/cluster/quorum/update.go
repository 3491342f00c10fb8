package quorum

import (
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
)

// UpdateVoter handles a voter's report of its endpoints and supported versions. In a static quorum, the leader only
// keeps the report in memory for a later upgrade of kraft.version.
func (q *Quorum) UpdateVoter(token uint64, req *kmsg.UpdateRaftVoterRequest, f *Facts) {
	v := image.Voter{ID: record.NodeID(req.VoterID), DirectoryID: req.VoterDirectoryID,
		Min: req.KRaftVersionFeature.MinSupportedVersion, Max: req.KRaftVersionFeature.MaxSupportedVersion}
	for _, l := range req.Listeners {
		v.Endpoints = append(v.Endpoints,
			image.VoterEndpoint{Name: strings.ToUpper(l.Name), Host: l.Host, Port: l.Port})
	}
	code := q.checkUpdate(req, &v)
	switch {
	case code != errcode.None:
	case q.set().level == 0:
		if p := q.peers[Key{ID: v.ID}]; p != nil {
			p.said = &v
		}
	case !sameVoter(&v, q.set().find(v.ID)):
		f.Write = []image.Control{&image.Voters{Voters: append(q.set().without(v.ID), v)}}
	}
	resp := req.ResponseKind().(*kmsg.UpdateRaftVoterResponse)
	leader, at := q.Named()
	resp.ErrorCode = int16(code)
	resp.CurrentLeader.LeaderID, resp.CurrentLeader.LeaderEpoch = int32(leader), int32(q.epoch)
	resp.CurrentLeader.Host, resp.CurrentLeader.Port = at.Host, int32(at.Port)
	q.reply(f, token, resp)
}

// checkUpdate validates an update, in the same order as Kafka.
func (q *Quorum) checkUpdate(req *kmsg.UpdateRaftVoterRequest, v *image.Voter) errcode.Code {
	epoch, level := record.Epoch(req.CurrentLeaderEpoch), q.set().level
	switch {
	case req.ClusterID != nil && *req.ClusterID != q.cfg.ClusterID:
		return errcode.InconsistentClusterID
	case epoch < q.epoch:
		return errcode.FencedLeaderEpoch
	case epoch > q.epoch:
		return errcode.UnknownLeaderEpoch
	case !q.Active():
		return errcode.NotLeaderOrFollower
	case v.ID < 0 || v.DirectoryID.IsZero() || len(v.Endpoints) == 0 || v.Min < 0 || v.Max < v.Min:
		return errcode.InvalidRequest
	case q.whyVotersCannotChange() != "":
		return errcode.RequestTimedOut
	case v.Min > level || v.Max < level || level > 0 && q.checkEndpoints(v.Endpoints) != "":
		return errcode.InvalidRequest
	case !q.set().has(keyOf(v)):
		return errcode.VoterNotFound
	}
	return errcode.None
}

// reportedVoters returns the static voters with the directory IDs and endpoints that they have reported. If a report is
// missing or unusable, it returns the reason instead.
func (q *Quorum) reportedVoters() (voters []image.Voter, why string) {
	for _, id := range q.set().ids {
		v := q.ownVoter()
		if id != q.cfg.Self {
			p := q.peers[Key{ID: id}]
			if p == nil || p.said == nil || p.said.DirectoryID != p.directory {
				return nil, fmt.Sprintf("Controller %d has not reported its directory ID and endpoints to the "+
					"leader: it must be running a release that supports kraft.version 1.", id)
			}
			v = *p.said
		}
		if v.Max < image.KRaftDynamic {
			return nil, fmt.Sprintf("Controller %d does not support this feature.", id)
		}
		if len(v.Endpoints) == 0 || q.checkEndpoints(v.Endpoints) != "" {
			return nil, fmt.Sprintf("Controller %d has no listener that other voters can reach: the first entry of "+
				"controller.listener.names must be the same on all controllers and must be in listeners.", id)
		}
		voters = append(voters, v)
	}
	return voters, ""
}

// WhyStatic returns the reason why this leader cannot raise kraft.version to 1, or "" if it can.
func (q *Quorum) WhyStatic() string {
	_, why := q.reportedVoters()
	return why
}

// Raise returns the records that raise kraft.version to 1, which must be appended as one batch. WhyStatic must return
// "".
func (q *Quorum) Raise() []image.Control {
	voters, why := q.reportedVoters()
	if why != "" {
		panic("invariant: kraft.version was raised although it cannot be: " + why)
	}
	for i := range voters {
		if was := (Key{ID: voters[i].ID}); q.peers[was] != nil {
			q.peers[keyOf(&voters[i])] = q.peers[was]
			delete(q.peers, was)
		}
	}
	return []image.Control{&image.KRaftVersion{Level: image.KRaftDynamic}, &image.Voters{Voters: voters}}
}
