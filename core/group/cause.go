package group

import (
	"slices"
	"strings"

	"odradek/core/coordinator"
	"odradek/core/group/progress"
)

// history is what an operator wants to know of the rebalances of a group that does not come to
// rest. It is not stored.
type history struct {
	rebalances int64 // begun since this coordinator has had the group
	last       progress.Cause
}

// maxReason is how much of a client's reason is kept, in bytes. Kafka's clients send up to 255
// characters.
const maxReason = 1024

// causedBy names the member that a rebalance comes from. The reason is the client's own, and lies in
// its request.
func causedBy(kind progress.Kind, who progress.Client, reason *string) progress.Cause {
	why := text(reason)
	why = strings.ToValidUTF8(why[:min(len(why), maxReason)], "") // a character may be cut
	return progress.Cause{Kind: kind, By: who, Reason: strings.Clone(why)}
}

func (m *member) client() progress.Client {
	return progress.Client{Member: m.id, InstanceID: text(m.instanceID), ClientID: m.clientID, Host: m.clientHost}
}

// note keeps why a rebalance begins.
func (g *group) note(in *coordinator.In, why progress.Cause) {
	if g.history == nil {
		g.history = &history{}
	}
	why.At = int64(in.Wall)
	g.history.last = why
	g.explainRebalance(in, &why)
}

// progress tells how far a rebalance is; nil if there has never been one here.
func (g *group) progress(in *coordinator.In) *progress.Progress {
	if g.history == nil {
		return nil
	}
	p := &progress.Progress{Now: int64(in.Wall), Since: int64(g.metadata.since), Rebalances: g.history.rebalances,
		Cause: g.history.last}
	if ms := g.members; ms != nil {
		p.Since = int64(ms.since)
		ms.awaited(in, p)
	}
	return p
}

// awaited adds who has still to do something, and until when the group waits.
func (ms *membership) awaited(in *coordinator.In, p *progress.Progress) {
	wall := func(mono int64) int64 { return int64(in.Wall) + (mono-in.Mono)/millisecond }
	end := max(ms.joinAt, ms.syncAt)
	wait := func(step progress.Step, who progress.Client, until int64) {
		p.Awaited = append(p.Awaited, progress.Wait{For: step, Until: wall(min(until, end)), Who: who})
	}
	switch ms.state {
	case PreparingRebalance:
		if p.Gathering = ms.first; ms.first {
			end += ms.rest
		}
		for _, m := range ms.order {
			if !m.join.on {
				wait(progress.Join, m.client(), m.deadline)
			}
		}
		for id, o := range ms.pending { // any order: they are sorted below
			wait(progress.Return, progress.Client{Member: id, ClientID: o.clientID, Host: o.host}, o.until)
		}
		slices.SortStableFunc(p.Awaited, func(a, b progress.Wait) int { return strings.Compare(a.Who.Member, b.Who.Member) })
	case CompletingRebalance:
		wait(progress.Assign, ms.leader.client(), ms.leader.deadline)
	case Stable: // who has not asked yet works on nothing, and its time runs out
		for _, m := range ms.order {
			if !m.synced && ms.syncAt != 0 {
				wait(progress.Fetch, m.client(), m.deadline)
			}
		}
	}
	if len(p.Awaited) > 0 || ms.state == PreparingRebalance {
		p.Until = wall(end)
	}
}

// pendingID is a member id that was given out, and that nobody has joined with yet.
type pendingID struct {
	until          int64
	clientID, host string
}
