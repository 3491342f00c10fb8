package partition

import (
	"fmt"
	"slices"

	"odradek/core/record"
)

// ExplainFollower describes a follower's progress as the leader sees it. The time now is in milliseconds.
func (p *Partition) ExplainFollower(id record.NodeID, now int64) string {
	switch f := p.followerOf(id); {
	case f == nil:
		return fmt.Sprintf("node %d is not a follower", id)
	case f.end == record.NoOffset && f.fetched == 0:
		return fmt.Sprintf("node %d has not fetched since this broker became the leader %d ms ago", id, now-f.caught)
	case f.end == record.NoOffset:
		return fmt.Sprintf("node %d fetched %d ms ago, but its log end offset is not confirmed yet", id, now-f.fetched)
	case f.end >= p.Ends.Log:
		return fmt.Sprintf("node %d is caught up at offset %d", id, f.end)
	default:
		return fmt.Sprintf("follower node %d is at offset %d of %d, was last caught up %d ms ago, and last fetched "+
			"%d ms ago",
			id, f.end, p.Ends.Log, now-f.caught, now-f.fetched)
	}
}

// ExplainISR compares the size of the ISR with min.insync.replicas.
func (p *Partition) ExplainISR() string {
	return fmt.Sprintf("%d of %d replicas are in sync, and min.insync.replicas requires %d", len(p.assigned.ISR),
		len(p.assigned.Replicas), p.effectiveMinInsync())
}

// Explain describes the state of a replica, one statement per line.
func (p *Partition) Explain(now int64) []string {
	a, mode := &p.assigned, "relaxed: records are acknowledged without fsync"
	if p.Durable() {
		mode = "durable: records are acknowledged after fsync"
	}
	lines := []string{
		fmt.Sprintf("leader %d in epoch %d, replicas %v, ISR %v", a.Leader, a.LeaderEpoch, a.Replicas, a.ISR),
		fmt.Sprintf("log start offset %d, end offset %d, written to %d, synced to %d, high watermark %d", p.Start,
			p.Ends.Log, p.Written, p.Ends.Durable, p.hw),
		mode}
	for _, id := range slices.Sorted(slices.Values(a.Replicas)) {
		if p.Leading() && id != p.self {
			lines = append(lines, p.ExplainFollower(id, now))
		}
	}
	return lines
}
