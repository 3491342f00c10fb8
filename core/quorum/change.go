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

// A leader changes the voters by one at a time (KIP-853): then each majority of the old set meets
// each of the new one.

// change is an addition or a removal that is under way.
type change struct {
	token    uint64
	request  kmsg.Request
	voter    image.Voter
	asked    kmsg.Request // the ApiVersions by which the new voter is to say what it can run; nil: it has
	until    int64
	atAppend bool // the answer does not wait for the commit
}

const (
	votersMax    = 32
	endpointsMax = 16
	nameMax      = 255    // of a host or a listener
	changeMs     = 30_000 // the longest that an answer waits
	// caughtUpWithin is for how many fetch timeouts a replica counts as caught up when it was.
	caughtUpWithin = 5
)

// refusal is why a request is not carried out. The zero value is none.
type refusal struct {
	code errcode.Code
	why  string
}

func refuse(code errcode.Code, format string, args ...any) refusal {
	return refusal{code, fmt.Sprintf(format, args...)}
}

func (q *Quorum) answer(f *Facts, token uint64, req kmsg.Request, r refusal) {
	var message *string
	if r.why != "" {
		message = &r.why
	}
	q.reply(f, token, request.ErrorResponse(req, r.code, message))
}

// AddVoter takes a request to make an observer a voter. lacking names a node that could not follow
// the change, if there is one.
func (q *Quorum) AddVoter(now int64, token uint64, req *kmsg.AddRaftVoterRequest, lacking string, f *Facts) {
	v := image.Voter{ID: record.NodeID(req.VoterID), DirectoryID: req.VoterDirectoryID}
	for _, l := range req.Listeners {
		v.Endpoints = append(v.Endpoints,
			image.VoterEndpoint{Name: strings.ToUpper(l.Name), Host: l.Host, Port: l.Port})
	}
	if r := q.judgeAddition(req.ClusterID, &v, lacking); r.code != errcode.None {
		q.answer(f, token, req, r)
		return
	}
	ask := kmsg.NewPtrApiVersionsRequest()
	ask.Version, ask.ClientSoftwareName, ask.ClientSoftwareVersion = 4, "odradek", "1" // earlier ones omit the feature
	waitMs := int64(req.TimeoutMillis)
	if waitMs <= 0 || waitMs > changeMs {
		waitMs = changeMs
	}
	q.change = &change{token: token, request: req, voter: v, asked: ask, until: now + waitMs*1_000_000,
		atAppend: req.Version >= 1 && !req.AckWhenCommitted}
	q.send(f, Call{To: v.ID, At: q.Reach(v.Endpoints), Body: ask})
}

// judgeAddition checks in Kafka's order.
func (q *Quorum) judgeAddition(cluster *string, v *image.Voter, lacking string) refusal {
	if r := q.judgeRequest(cluster, keyOf(v)); r.code != errcode.None {
		return r
	}
	if why := q.unreachable(v.Endpoints); why != "" {
		return refusal{errcode.InvalidRequest, why}
	}
	if r := q.mayChange(lacking); r.code != errcode.None {
		return r
	}
	switch has := q.set().find(v.ID); {
	case has != nil:
		return refuse(errcode.DuplicateVoter, "Node %d is already a voter, with directory ID %v.", v.ID,
			has.DirectoryID)
	case v.ID == q.cfg.Self: // removed, and about to resign
		return refuse(errcode.RequestTimedOut, "Node %d is still handing over the quorum leadership.", v.ID)
	case len(q.set().ids) >= votersMax:
		return refuse(errcode.InvalidRequest, "A quorum can have at most %d voters.", votersMax)
	case len(q.cfg.Endpoints) == 0:
		return refuse(errcode.InvalidRequest,
			"Controller %d has no listener that other voters can reach: add one to controller.listener.names.",
			q.cfg.Self)
	}
	return refusal{}
}

func (q *Quorum) judgeRequest(cluster *string, k Key) refusal {
	switch {
	case cluster != nil && *cluster != q.cfg.ClusterID:
		return refuse(errcode.InconsistentClusterID,
			"The cluster ID in the request does not match this cluster's ID %s.", q.cfg.ClusterID)
	case !q.Active():
		return refusal{code: errcode.NotLeaderOrFollower}
	case k.ID < 0 || k.Directory.IsZero():
		return refuse(errcode.InvalidRequest, "A voter must be identified by a valid node ID and directory ID.")
	}
	return refusal{}
}

// unreachable says what is wrong with the endpoints of a voter; "": nothing.
func (q *Quorum) unreachable(endpoints []image.VoterEndpoint) string {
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

// unsettled says why the voters cannot be changed just now; "": they can. Without a commit in its
// own epoch a leader does not know whether a change of an earlier one is still to win.
func (q *Quorum) unsettled() string {
	switch {
	case !q.Ready() || q.stored < q.version:
		return "The leader has not committed a record in its current epoch yet."
	case q.change != nil || q.set().at >= q.hw:
		return "Another voter change is in progress."
	}
	return ""
}

func (q *Quorum) mayChange(lacking string) refusal {
	switch why := q.unsettled(); {
	case why != "":
		return refusal{errcode.RequestTimedOut, why}
	case q.set().level == 0:
		return refuse(errcode.UnsupportedVersion,
			"The quorum has static voters, because kraft.version is 0: upgrade kraft.version to 1 first.")
	case lacking != "":
		return refuse(errcode.InvalidRequest, "%s does not support dynamic voters: upgrade it first.", lacking)
	}
	return refusal{}
}

// onVersions goes on with an addition when the new voter has said what it can run.
func (q *Quorum) onVersions(now int64, asked kmsg.Request, resp kmsg.Response, f *Facts) {
	c := q.change
	if c == nil || c.asked != asked {
		return
	}
	c.asked = nil
	r, ok := resp.(*kmsg.ApiVersionsResponse)
	if !ok || r.ErrorCode != 0 {
		at := q.Reach(c.voter.Endpoints)
		q.endChange(f, refuse(errcode.RequestTimedOut, "Node %d does not respond at host %s, port %d.", c.voter.ID,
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
		q.endChange(f, refuse(errcode.InvalidRequest, "Node %d does not support kraft.version %d.", c.voter.ID, level))
	case p == nil || p.end < 0 || p.caughtUp < 0 || now-p.caughtUp > caughtUpWithin*q.cfg.FetchMs*1_000_000:
		q.endChange(f, refuse(errcode.RequestTimedOut,
			"Node %d with directory ID %v has not caught up with the leader's log.", c.voter.ID, c.voter.DirectoryID))
	default:
		f.Write = []image.Control{&image.Voters{Voters: append(slices.Clone(q.set().voters), c.voter)}}
		if c.atAppend {
			q.endChange(f, refusal{})
		}
	}
}

// RemoveVoter takes a request to make a voter an observer.
func (q *Quorum) RemoveVoter(now int64, token uint64, req *kmsg.RemoveRaftVoterRequest, lacking string, f *Facts) {
	k := Key{record.NodeID(req.VoterID), req.VoterDirectoryID}
	r := q.judgeRequest(req.ClusterID, k)
	if r.code == errcode.None {
		r = q.mayChange(lacking)
	}
	switch {
	case r.code != errcode.None:
	case !q.set().has(k):
		r = refuse(errcode.VoterNotFound, "Node %d with directory ID %v is not a voter.", k.ID, k.Directory)
	case len(q.set().ids) == 1:
		r = refuse(errcode.InvalidRequest, "Node %d is the last voter: add another voter first.", k.ID)
	default:
		q.change = &change{token: token, request: req, until: now + changeMs*1_000_000}
		f.Write = []image.Control{&image.Voters{Voters: q.set().without(k.ID)}}
		return
	}
	q.answer(f, token, req, r)
}

// changeCommitted answers who waits for the last set.
func (q *Quorum) changeCommitted(f *Facts) {
	if q.change != nil && q.change.asked == nil && q.hw > q.set().at {
		q.endChange(f, refusal{})
	}
}

// endChange answers the request for a change, if there is one. What was appended stays, and may
// still be committed.
func (q *Quorum) endChange(f *Facts, r refusal) {
	if c := q.change; c != nil {
		q.change = nil
		q.answer(f, c.token, c.request, r)
	}
}
