package quorum

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/request"
)

// The leader adds or removes one voter at a time (KIP-853), so that every majority of the old set overlaps every
// majority of the new set.

// voterChange is an addition or removal of a voter that is in progress.
type voterChange struct {
	token           uint64
	request         kmsg.Request
	voter           image.Voter
	versionsRequest kmsg.Request // the pending ApiVersions request to the new voter, or nil
	until           int64
	respondOnAppend bool // the response does not wait for the commit
}

const (
	votersMax       = 32
	endpointsMax    = 16
	nameMax         = 255    // of a host name or a listener name
	changeTimeoutMs = 30_000 // the maximum wait for a response
	// caughtUpTimeouts is the number of fetch timeouts for which a replica still counts as caught up.
	caughtUpTimeouts = 5
)

// rejection is the reason why a request is rejected. The zero value means success.
type rejection struct {
	code errcode.Code
	why  string
}

func reject(code errcode.Code, format string, args ...any) rejection {
	return rejection{code, fmt.Sprintf(format, args...)}
}

func (q *Quorum) respond(f *Facts, token uint64, req kmsg.Request, r rejection) {
	var message *string
	if r.why != "" {
		message = &r.why
	}
	q.reply(f, token, request.ErrorResponse(req, r.code, message))
}

// AddVoter handles a request to promote an observer to a voter. unsupportedNode is the name of a node that does not
// support voter changes, or "" if all nodes do.
func (q *Quorum) AddVoter(now int64, token uint64, req *kmsg.AddRaftVoterRequest, unsupportedNode string, f *Facts) {
	v := image.Voter{ID: record.NodeID(req.VoterID), DirectoryID: req.VoterDirectoryID}
	for _, l := range req.Listeners {
		v.Endpoints = append(v.Endpoints,
			image.VoterEndpoint{Name: strings.ToUpper(l.Name), Host: l.Host, Port: l.Port})
	}
	if r := q.checkAddition(req.ClusterID, &v, unsupportedNode); r.code != errcode.None {
		q.respond(f, token, req, r)
		return
	}
	versions := kmsg.NewPtrApiVersionsRequest()
	// Earlier versions omit the feature.
	versions.Version, versions.ClientSoftwareName, versions.ClientSoftwareVersion = 4, "odradek", "1"
	waitMs := int64(req.TimeoutMillis)
	if waitMs <= 0 || waitMs > changeTimeoutMs {
		waitMs = changeTimeoutMs
	}
	q.change = &voterChange{token: token, request: req, voter: v, versionsRequest: versions,
		until:           now + waitMs*1_000_000,
		respondOnAppend: req.Version >= 1 && !req.AckWhenCommitted}
	q.send(f, Call{To: v.ID, At: q.Reach(v.Endpoints), Body: versions})
}

// checkAddition validates a new voter, in the same order as Kafka.
func (q *Quorum) checkAddition(cluster *string, v *image.Voter, unsupportedNode string) rejection {
	if r := q.checkChangeRequest(cluster, keyOf(v)); r.code != errcode.None {
		return r
	}
	if why := q.checkEndpoints(v.Endpoints); why != "" {
		return rejection{errcode.InvalidRequest, why}
	}
	if r := q.checkVotersCanChange(unsupportedNode); r.code != errcode.None {
		return r
	}
	switch has := q.set().find(v.ID); {
	case has != nil:
		return reject(errcode.DuplicateVoter, "Node %d is already a voter, with directory ID %v.", v.ID,
			has.DirectoryID)
	case v.ID == q.cfg.Self: // the leader has removed itself and is about to resign
		return reject(errcode.RequestTimedOut, "Node %d is still handing over the quorum leadership.", v.ID)
	case len(q.set().ids) >= votersMax:
		return reject(errcode.InvalidRequest, "A quorum can have at most %d voters.", votersMax)
	case len(q.cfg.Endpoints) == 0:
		return reject(errcode.InvalidRequest,
			"Controller %d has no listener that other voters can reach: add one to controller.listener.names.",
			q.cfg.Self)
	}
	return rejection{}
}

func (q *Quorum) checkChangeRequest(cluster *string, k Key) rejection {
	switch {
	case cluster != nil && *cluster != q.cfg.ClusterID:
		return reject(errcode.InconsistentClusterID,
			"The cluster ID in the request does not match this cluster's ID %s.", q.cfg.ClusterID)
	case !q.Active():
		return rejection{code: errcode.NotLeaderOrFollower}
	case k.ID < 0 || k.Directory.IsZero():
		return reject(errcode.InvalidRequest, "A voter must be identified by a valid node ID and directory ID.")
	}
	return rejection{}
}

// checkEndpoints returns the problem with a voter's endpoints, or "" if they are valid.
func (q *Quorum) checkEndpoints(endpoints []image.VoterEndpoint) string {
	if len(endpoints) > endpointsMax {
		return fmt.Sprintf("A voter can have at most %d endpoints.", endpointsMax)
	}
	for i, e := range endpoints {
		twice := slices.ContainsFunc(endpoints[:i], func(o image.VoterEndpoint) bool { return o.Name == e.Name })
		if twice || e.Name == "" || len(e.Name) > nameMax || len(e.Host) > nameMax {
			return fmt.Sprintf("Each endpoint needs a unique listener name, and listener and host names must not "+
				"exceed %d bytes.", nameMax)
		}
	}
	if q.Reach(endpoints).Host == "" {
		return fmt.Sprintf("The voter has no endpoint for listener %s, which the controllers use to reach each other.",
			q.cfg.Listener)
	}
	return ""
}

// whyVotersCannotChange returns the reason why the voters cannot change now, or "" if they can. Until a leader has
// committed a record in its own epoch, a change from an earlier epoch could still take effect.
func (q *Quorum) whyVotersCannotChange() string {
	switch {
	case !q.Ready() || q.stored < q.version:
		return "The leader has not committed a record in its current epoch yet."
	case q.change != nil || q.set().at >= q.hw:
		return "Another voter change is in progress."
	}
	return ""
}

func (q *Quorum) checkVotersCanChange(unsupportedNode string) rejection {
	switch why := q.whyVotersCannotChange(); {
	case why != "":
		return rejection{errcode.RequestTimedOut, why}
	case q.set().level == 0:
		return reject(errcode.UnsupportedVersion,
			"The quorum has static voters, because kraft.version is 0: upgrade kraft.version to 1 first.")
	case unsupportedNode != "":
		return reject(errcode.InvalidRequest, "%s does not support dynamic voters: upgrade it first.", unsupportedNode)
	}
	return rejection{}
}

// onVersions continues an addition when the new voter has reported its supported versions.
func (q *Quorum) onVersions(now int64, asked kmsg.Request, resp kmsg.Response, f *Facts) {
	c := q.change
	if c == nil || c.versionsRequest != asked {
		return
	}
	c.versionsRequest = nil
	r, ok := resp.(*kmsg.ApiVersionsResponse)
	if !ok || r.ErrorCode != 0 {
		at := q.Reach(c.voter.Endpoints)
		q.endChange(f, reject(errcode.RequestTimedOut, "Node %d does not respond at host %s, port %d.", c.voter.ID,
			at.Host, at.Port))
		return
	}
	for _, feature := range r.SupportedFeatures {
		if feature.Name == image.KRaftFeature {
			c.voter.Min, c.voter.Max = feature.MinVersion, feature.MaxVersion
		}
	}
	level, p := q.set().level, q.peers[keyOf(&c.voter)]
	switch {
	case c.voter.Min > level || c.voter.Max < level:
		q.endChange(f, reject(errcode.InvalidRequest, "Node %d does not support kraft.version %d.", c.voter.ID, level))
	case p == nil || p.end < 0 || p.caughtUp < 0 || now-p.caughtUp > caughtUpTimeouts*q.cfg.FetchMs*1_000_000:
		q.endChange(f, reject(errcode.RequestTimedOut,
			"Node %d with directory ID %v has not caught up with the leader's log.", c.voter.ID, c.voter.DirectoryID))
	default:
		f.Write = []image.Control{&image.Voters{Voters: append(slices.Clone(q.set().voters), c.voter)}}
		if c.respondOnAppend {
			q.endChange(f, rejection{})
		}
	}
}

// RemoveVoter handles a request to demote a voter to an observer.
func (q *Quorum) RemoveVoter(
	now int64, token uint64, req *kmsg.RemoveRaftVoterRequest, unsupportedNode string, f *Facts,
) {
	k := Key{record.NodeID(req.VoterID), req.VoterDirectoryID}
	r := q.checkChangeRequest(req.ClusterID, k)
	if r.code == errcode.None {
		r = q.checkVotersCanChange(unsupportedNode)
	}
	switch {
	case r.code != errcode.None:
	case !q.set().has(k):
		r = reject(errcode.VoterNotFound, "Node %d with directory ID %v is not a voter.", k.ID, k.Directory)
	case len(q.set().ids) == 1:
		r = reject(errcode.InvalidRequest, "Node %d is the last voter: add another voter first.", k.ID)
	default:
		q.change = &voterChange{token: token, request: req, until: now + changeTimeoutMs*1_000_000}
		f.Write = []image.Control{&image.Voters{Voters: q.set().without(k.ID)}}
		return
	}
	q.respond(f, token, req, r)
}

// changeCommitted responds to the pending change once the newest voter set is committed.
func (q *Quorum) changeCommitted(f *Facts) {
	if q.change != nil && q.change.versionsRequest == nil && q.hw > q.set().at {
		q.endChange(f, rejection{})
	}
}

// endChange responds to the pending change, if there is one. An appended record stays in the log and may still be
// committed.
func (q *Quorum) endChange(f *Facts, r rejection) {
	if c := q.change; c != nil {
		q.change = nil
		q.respond(f, c.token, c.request, r)
	}
}
