package group

import (
	"fmt"

	"odradek/core/coordinator"
	"odradek/core/group/progress"
)

// explainRebalance reports the cause of a rebalance.
func (g *group) explainRebalance(in *coordinator.In, why *progress.Cause) {
	if in.Explain == nil {
		return
	}
	because := why.Kind.String()
	if name := why.By.Name(); name != "" {
		because += fmt.Sprintf(": %q at %s", name, why.By.Host)
	}
	if why.Reason != "" {
		because += fmt.Sprintf(", with reason %q", why.Reason)
	}
	in.Explain(g.id, why.By.Member, true, because)
}

// explainRemoval reports which timeout a removed member has missed.
func (g *group) explainRemoval(in *coordinator.In, id, missed string, ms int32) {
	if in.Explain != nil {
		in.Explain(g.id, id, false, fmt.Sprintf("%s (%d ms)", missed, ms))
	}
}

// These messages describe the timeouts that a member can miss.
const (
	missedSession = "the member sent no heartbeat within session.timeout.ms"
	missedJoin    = "the member did not rejoin within the rebalance timeout, max.poll.interval.ms"
	missedSync    = "the member did not send SyncGroup within the rebalance timeout"
	missedRevoke  = "the member did not revoke its partitions within max.poll.interval.ms"
)

// Explain describes the state of a group, one statement per line. It returns nil for an unknown group.
func (s *Shard) Explain(in *coordinator.In, id string) (lines []string) {
	g := s.groups[id]
	switch {
	case g == nil:
		return nil
	case g.shareOrStreamsType() == shareType:
		return g.share.explain()
	case g.shareOrStreamsType() == streamsType:
		return g.streams.explain()
	case g.consumer != nil:
		lines = append(lines, fmt.Sprintf("consumer protocol, epoch %d", g.consumer.epoch))
		for _, m := range g.consumer.members {
			lines = append(lines, fmt.Sprintf("member %q (%s): epoch %d, %d partitions assigned, %d to revoke",
				m.clientID, m.id, m.epoch, len(m.assigned.partitions), len(m.revoking.partitions)))
		}
	case g.members == nil:
		lines = append(lines, "no members")
	default:
		lines = append(lines, fmt.Sprintf("%v, last stored generation %d", g.members.state, g.metadata.generation))
		for _, m := range g.members.joinOrder {
			lines = append(lines, fmt.Sprintf("member %q (%s), session timeout %d ms", m.clientID, m.id, m.sessionMs))
		}
	}
	if p := g.progress(in); p != nil {
		for _, w := range p.Awaited {
			lines = append(lines, fmt.Sprintf("waiting for %q to %v", w.Who.Name(), w.For))
		}
	}
	return lines
}
