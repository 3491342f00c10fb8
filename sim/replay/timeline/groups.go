package timeline

import (
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/errcode"
)

// groups holds the requests that a coordinator has received from group members.
type groups struct {
	members map[memberID]*member
	pending map[requestKey]groupRequest
	closed  map[contract.ConnID]time.Time // when each member connection closed; zero while it is open
}

type memberID struct{ group, id string }

type member struct {
	client   string
	conn     contract.ConnID
	lastSeen time.Time
}

// groupRequest is a request that has no response yet.
type groupRequest struct {
	memberID
	client string
	at     time.Time
}

func newGroups() groups {
	return groups{map[memberID]*member{}, map[requestKey]groupRequest{}, map[contract.ConnID]time.Time{}}
}

// minJoinWait is how long members must wait for each other before the timeline reports it.
const minJoinWait = time.Second

func (r *reader) watchGroups() {
	ev, fx, g := r.player.Step.Event, &r.player.Effects, &r.groups
	if _, ok := g.closed[ev.Conn]; ok && ev.Kind == contract.EvConnClosed {
		g.closed[ev.Conn] = r.now
	}
	if ev.Kind == contract.EvRequest {
		r.onMemberRequest(ev.Request)
	}
	var removed *Happening
	for _, why := range fx.Reasons {
		switch why.Rule {
		case contract.RuleRemoves:
			removed = r.onMemberRemoved(&why)
		case contract.RuleRebalances:
			r.report(r.ofGroup(why.Group, &Happening{Kind: Rebalances, Member: why.Member, Because: why.Because,
				Text: fmt.Sprintf("group %q rebalances", why.Group), cause: removed}))
		}
	}
	for i := 0; i < len(fx.Replies) && len(g.pending) > 0; i++ {
		at := requestKey{fx.Replies[i].Conn, fx.Replies[i].Correlation}
		if q, ok := g.pending[at]; ok {
			delete(g.pending, at)
			r.onMemberResponse(&q, fx.Replies[i].Body, removed)
		}
	}
}

func (r *reader) ofGroup(group string, h *Happening) *Happening {
	h.Group, h.Lines = group, r.stepLines()
	for _, line := range r.player.Core.ExplainGroup(group) {
		if len(h.Lines) < 2*maxStepLines {
			h.Lines = append(h.Lines, sanitize("= "+line))
		}
	}
	return h
}

func memberOf(body kmsg.Request) (memberID, bool) {
	switch b := body.(type) {
	case *kmsg.HeartbeatRequest:
		return memberID{b.Group, b.MemberID}, true
	case *kmsg.JoinGroupRequest:
		return memberID{b.Group, b.MemberID}, true
	case *kmsg.SyncGroupRequest:
		return memberID{b.Group, b.MemberID}, true
	case *kmsg.OffsetCommitRequest:
		return memberID{b.Group, b.MemberID}, true
	case *kmsg.ConsumerGroupHeartbeatRequest:
		return memberID{b.Group, b.MemberID}, true
	}
	return memberID{}, false
}

func (r *reader) onMemberRequest(q *contract.Request) {
	id, ok := memberOf(q.Body)
	if !ok {
		return
	}
	g := &r.groups
	g.pending[requestKey{q.Conn, q.Correlation}] = groupRequest{id, q.ClientID, r.now}
	m := g.members[id]
	if m == nil {
		m = &member{}
		g.members[id] = m
	}
	m.client, m.conn, m.lastSeen, g.closed[q.Conn] = q.ClientID, q.Conn, r.now, time.Time{}
	// The consumer protocol has no global rebalance: a member joins or leaves, and partitions move.
	if b, ok := q.Body.(*kmsg.ConsumerGroupHeartbeatRequest); ok && b.MemberEpoch <= 0 {
		verb := map[bool]string{true: "joins", false: "leaves"}[b.MemberEpoch == 0]
		r.reportOnce(repeatKey{kind: Rebalances, detail: id.group + id.id + verb}, func() *Happening {
			return r.ofGroup(id.group, &Happening{Kind: Rebalances, Member: id.id,
				Text: fmt.Sprintf("group %q rebalances", id.group), Because: fmt.Sprintf("%q %s", q.ClientID, verb)})
		})
	}
}

func (r *reader) onMemberRemoved(why *contract.Reason) *Happening {
	name, m := why.Member, r.groups.members[memberID{why.Group, why.Member}]
	var silent *Happening
	if m != nil {
		name = m.client
		silent = &Happening{Kind: Silent, Quiet: true, At: m.lastSeen, Group: why.Group, Member: why.Member,
			Lines: []string{},
			Text: fmt.Sprintf("receives the last request from member %q before the member is removed from its group",
				name),
			Because: "the client's connection stayed open, so the client was paused or overloaded, or the network " +
				"dropped all packets"}
		switch closed := r.groups.closed[m.conn]; {
		case !closed.IsZero():
			silent.Because = fmt.Sprintf("the connection closed %s later, so the client exited without leaving the "+
				"group or lost its connection", formatDuration(closed.Sub(m.lastSeen)))
		case !strings.Contains(why.Because, "session.timeout.ms"):
			silent.Because = "the client kept sending heartbeats, so it was running but took too long between two polls"
		}
		r.report(silent)
	}
	return r.report(r.ofGroup(why.Group,
		&Happening{Kind: Removed, Member: why.Member, Because: why.Because, cause: silent,
			Text: fmt.Sprintf("removes member %q from group %q", name, why.Group)}))
}

// codeOf returns the first error code in a response to a member.
func codeOf(body kmsg.Response) errcode.Code {
	switch b := body.(type) {
	case *kmsg.HeartbeatResponse:
		return errcode.Code(b.ErrorCode)
	case *kmsg.JoinGroupResponse:
		return errcode.Code(b.ErrorCode)
	case *kmsg.SyncGroupResponse:
		return errcode.Code(b.ErrorCode)
	case *kmsg.ConsumerGroupHeartbeatResponse:
		return errcode.Code(b.ErrorCode)
	case *kmsg.OffsetCommitResponse:
		for _, t := range b.Topics {
			for _, p := range t.Partitions {
				if p.ErrorCode != 0 {
					return errcode.Code(p.ErrorCode)
				}
			}
		}
	}
	return errcode.None
}

func (r *reader) onMemberResponse(q *groupRequest, body kmsg.Response, removed *Happening) {
	code := codeOf(body)
	_, commits := body.(*kmsg.OffsetCommitResponse)
	_, joins := body.(*kmsg.JoinGroupResponse)
	switch waited := r.now.Sub(q.at); {
	case code == errcode.UnknownMemberID || code == errcode.FencedInstanceID || commits && code != errcode.None:
		what := map[bool]string{true: "an offset commit", false: "a request"}[commits]
		r.reportOnce(repeatKey{kind: Rejected, detail: q.group + q.client + what + code.String()}, func() *Happening {
			return r.ofGroup(q.group, &Happening{Kind: Rejected, Code: code, Member: q.id,
				Text: fmt.Sprintf("rejects %s from %q in group %q: %v", what, q.client, q.group, code)})
		})
	case joins && code == errcode.None && waited >= minJoinWait:
		h := &Happening{Kind: JoinWaits, cause: removed,
			Text: fmt.Sprintf("responds to the JoinGroup request of member %q in group %q after %s",
				q.client, q.group, formatDuration(waited)),
			Because: "the first rebalance waits group.initial.rebalance.delay.ms for more members"}
		if last := r.player.Step.Event.Request; last != nil {
			h.Because = fmt.Sprintf("the rebalance waited for all members to join, and %q joined last", last.ClientID)
		} else if removed != nil {
			h.Because = "the rebalance waited for all members to join, and one member did not join"
		}
		r.reportOnce(repeatKey{kind: JoinWaits, detail: q.group}, func() *Happening { return r.ofGroup(q.group, h) })
	}
}
