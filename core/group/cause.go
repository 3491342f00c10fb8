package group

import (
	"slices"
	"strings"

	"odradek/core/coordinator"
	"odradek/core/group/progress"
)

// history helps operators to diagnose a group that keeps rebalancing. It is not persisted.
type history struct {
	rebalances int64 // the number of rebalances since this coordinator loaded the group
	last       progress.Cause
}

// maxReason limits the stored part of a client's reason, in bytes. Kafka's clients send up to 255 characters.
const maxReason = 1024

// causedBy returns the cause of a rebalance that a member triggered. It copies the reason, which aliases the request.
func causedBy(kind progress.Kind, who progress.Client, reason *string) progress.Cause {
	why := text(reason)
	why = strings.ToValidUTF8(why[:min(len(why), maxReason)], "") // the limit may split a character
	return progress.Cause{Kind: kind, By: who, Reason: strings.Clone(why)}
}

func (m *member) client() progress.Client {
	return progress.Client{Member: m.id, InstanceID: text(m.instanceID), ClientID: m.clientID, Host: m.clientHost}
}

// recordCause records the cause of a new rebalance.
func (g *group) recordCause(in *coordinator.In, why progress.Cause) {
	if g.history == nil {
		g.history = &history{}
	}
	why.At = int64(in.Wall)
	g.history.last = why
	g.explainRebalance(in, &why)
}

// progress returns the progress of the group's rebalance, or nil if this coordinator has not seen one.
func (g *group) progress(in *coordinator.In) *progress.Progress {
	if g.history == nil {
		return nil
	}
	p := &progress.Progress{Now: int64(in.Wall), Since: int64(g.metadata.since), Rebalances: g.history.rebalances,
		Cause: g.history.last}
	if ms := g.members; ms != nil {
		p.Since = int64(ms.since)
		ms.addAwaitedMembers(in, p)
	}
	return p
}

// addAwaitedMembers adds to p the members that the group is waiting for, with their deadlines.
func (ms *membership) addAwaitedMembers(in *coordinator.In, p *progress.Progress) {
	wall := func(mono int64) int64 { return int64(in.Wall) + (mono-in.Mono)/millisecond }
	end := max(ms.joinDeadline, ms.syncDeadline)
	wait := func(step progress.Step, who progress.Client, until int64) {
		p.Awaited = append(p.Awaited, progress.Wait{For: step, Until: wall(min(until, end)), Who: who})
	}
	switch ms.state {
	case PreparingRebalance:
		if p.Gathering = ms.isInitialRebalance; ms.isInitialRebalance {
			end += ms.remainingDelay
		}
		for _, m := range ms.joinOrder {
			if !m.join.active {
				wait(progress.Join, m.client(), m.deadline)
			}
		}
		for id, o := range ms.pending { // any order: they are sorted below
			wait(progress.Return, progress.Client{Member: id, ClientID: o.clientID, Host: o.host}, o.until)
		}
		slices.SortStableFunc(p.Awaited, func(a, b progress.Wait) int { return strings.Compare(a.Who.Member, b.Who.Member) })
	case CompletingRebalance:
		wait(progress.Assign, ms.leader.client(), ms.leader.deadline)
	case Stable: // a member that has not synced is idle and will time out
		for _, m := range ms.joinOrder {
			if !m.synced && ms.syncDeadline != 0 {
				wait(progress.Fetch, m.client(), m.deadline)
			}
		}
	}
	if len(p.Awaited) > 0 || ms.state == PreparingRebalance {
		p.Until = wall(end)
	}
}

// pendingID is a member ID that was issued but has not been used to join yet.
type pendingID struct {
	until          int64
	clientID, host string
}
