package story

import (
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/errcode"
)

// groups is what a coordinator has heard of members.
type groups struct {
	members map[memberID]*member
	waits   map[asked]groupRequest
	closed  map[contract.ConnID]time.Time // connections of members; zero: it is open
}

type memberID struct{ group, id string }

type member struct {
	client string
	conn   contract.ConnID
	heard  time.Time
}

// groupRequest is one that is not answered yet.
type groupRequest struct {
	memberID
	client string
	at     time.Time
}

func newGroups() groups {
	return groups{map[memberID]*member{}, map[asked]groupRequest{}, map[contract.ConnID]time.Time{}}
}

// joinLeast is how long members must have waited for one another to be told of.
const joinLeast = time.Second

func (r *reader) watchGroups() {
	ev, fx, g := r.player.Step.Event, &r.player.Effects, &r.groups
	if _, ok := g.closed[ev.Conn]; ok && ev.Kind == contract.EvConnClosed {
		g.closed[ev.Conn] = r.now
	}
	if ev.Kind == contract.EvRequest {
		r.memberAsks(ev.Request)
	}
	var removed *Happening
	for _, why := range fx.Reasons {
		switch why.Rule {
		case contract.RuleRemoves:
			removed = r.removed(&why)
		case contract.RuleRebalances:
			r.tell(r.ofGroup(why.Group, &Happening{Kind: Rebalances, Member: why.Member, Because: why.Because,
				Text: fmt.Sprintf("group %q rebalances", why.Group), cause: removed}))
		}
	}
	for i := 0; i < len(fx.Replies) && len(g.waits) > 0; i++ {
		at := asked{fx.Replies[i].Conn, fx.Replies[i].Correlation}
		if q, ok := g.waits[at]; ok {
			delete(g.waits, at)
			r.memberHears(&q, fx.Replies[i].Body, removed)
		}
	}
}

func (r *reader) ofGroup(group string, h *Happening) *Happening {
	h.Group, h.Lines = group, r.stepLines()
	for _, line := range r.player.Core.ExplainGroup(group) {
		if len(h.Lines) < 2*linesMost {
			h.Lines = append(h.Lines, plain("= "+line))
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

func (r *reader) memberAsks(q *contract.Request) {
	id, ok := memberOf(q.Body)
	if !ok {
		return
	}
	g := &r.groups
	g.waits[asked{q.Conn, q.Correlation}] = groupRequest{id, q.ClientID, r.now}
	m := g.members[id]
	if m == nil {
		m = &member{}
		g.members[id] = m
	}
	m.client, m.conn, m.heard, g.closed[q.Conn] = q.ClientID, q.Conn, r.now, time.Time{}
	// In the consumer protocol nothing stands still: a member comes or goes, and partitions follow.
	if b, ok := q.Body.(*kmsg.ConsumerGroupHeartbeatRequest); ok && b.MemberEpoch <= 0 {
		verb := map[bool]string{true: "joins", false: "leaves"}[b.MemberEpoch == 0]
		r.once(repeat{kind: Rebalances, detail: id.group + id.id + verb}, func() *Happening {
			return r.ofGroup(id.group, &Happening{Kind: Rebalances, Member: id.id,
				Text: fmt.Sprintf("group %q rebalances", id.group), Because: fmt.Sprintf("%q %s", q.ClientID, verb)})
		})
	}
}

func (r *reader) removed(why *contract.Reason) *Happening {
	name, m := why.Member, r.groups.members[memberID{why.Group, why.Member}]
	var silent *Happening
	if m != nil {
		name = m.client
		silent = &Happening{Kind: Silent, Quiet: true, At: m.heard, Group: why.Group, Member: why.Member, Lines: []string{},
			Text: fmt.Sprintf("receives the last request from member %q before the member is removed from its group",
				name),
			Because: "the client's connection stayed open, so the client was paused or overloaded, or the network " +
				"dropped all packets"}
		switch closed := r.groups.closed[m.conn]; {
		case !closed.IsZero():
			silent.Because = fmt.Sprintf("the connection closed %s later, so the client exited without leaving the "+
				"group or lost its connection", span(closed.Sub(m.heard)))
		case !strings.Contains(why.Because, "session.timeout.ms"):
			silent.Because = "the client kept sending heartbeats, so it was running but took too long between two polls"
		}
		r.tell(silent)
	}
	return r.tell(r.ofGroup(why.Group, &Happening{Kind: Removed, Member: why.Member, Because: why.Because, cause: silent,
		Text: fmt.Sprintf("removes member %q from group %q", name, why.Group)}))
}

// codeOf is the first error in an answer to a member.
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

func (r *reader) memberHears(q *groupRequest, body kmsg.Response, removed *Happening) {
	code := codeOf(body)
	_, commits := body.(*kmsg.OffsetCommitResponse)
	_, joins := body.(*kmsg.JoinGroupResponse)
	switch waited := r.now.Sub(q.at); {
	case code == errcode.UnknownMemberID || code == errcode.FencedInstanceID || commits && code != errcode.None:
		what := map[bool]string{true: "an offset commit", false: "a request"}[commits]
		r.once(repeat{kind: Rejected, detail: q.group + q.client + what + code.String()}, func() *Happening {
			return r.ofGroup(q.group, &Happening{Kind: Rejected, Code: code, Member: q.id,
				Text: fmt.Sprintf("rejects %s from %q in group %q: %v", what, q.client, q.group, code)})
		})
	case joins && code == errcode.None && waited >= joinLeast:
		h := &Happening{Kind: JoinWaits, cause: removed,
			Text: fmt.Sprintf("responds to the JoinGroup request of member %q in group %q after %s",
				q.client, q.group, span(waited)),
			Because: "the first rebalance waits group.initial.rebalance.delay.ms for more members"}
		if last := r.player.Step.Event.Request; last != nil {
			h.Because = fmt.Sprintf("the rebalance waited for all members to join, and %q joined last", last.ClientID)
		} else if removed != nil {
			h.Because = "the rebalance waited for all members to join, and one member did not join"
		}
		r.once(repeat{kind: JoinWaits, detail: q.group}, func() *Happening { return r.ofGroup(q.group, h) })
	}
}
