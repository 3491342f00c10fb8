package partition

import (
	"fmt"
	"slices"

	"odradek/core/record"
)

// ExplainFollower says how far a follower is, as its leader knows it. now is in milliseconds.
func (p *Partition) ExplainFollower(id record.NodeID, now int64) string {
	switch f := p.followerOf(id); {
	case f == nil:
		return fmt.Sprintf("node %d is no follower", id)
	case f.end == record.NoOffset && f.fetched == 0:
		return fmt.Sprintf("node %d has not fetched in this leadership, which began %d ms ago", id, now-f.caught)
	case f.end == record.NoOffset:
		return fmt.Sprintf("node %d fetched %d ms ago, and what it has does not count yet", id, now-f.fetched)
	case f.end >= p.Ends.Log:
		return fmt.Sprintf("node %d has all %d offsets", id, f.end)
	default:
		return fmt.Sprintf("node %d has %d of %d offsets, last had all %d ms ago, and last asked for more %d ms ago",
			id, f.end, p.Ends.Log, now-f.caught, now-f.fetched)
	}
}

// ExplainISR says whether there are enough in-sync replicas.
func (p *Partition) ExplainISR() string {
	return fmt.Sprintf("%d of %d replicas are in sync, and min.insync.replicas asks for %d", len(p.assigned.ISR),
		len(p.assigned.Replicas), p.effectiveMinInsync())
}

// Explain says how a replica stands, a line for each fact.
func (p *Partition) Explain(now int64) []string {
	a, mode := &p.assigned, "relaxed: a record counts when it is written"
	if p.Durable() {
		mode = "durable: a record counts when it is synced"
	}
	lines := []string{
		fmt.Sprintf("leader %d in epoch %d, replicas %v, in sync %v", a.Leader, a.LeaderEpoch, a.Replicas, a.ISR),
		fmt.Sprintf("log from %d to %d, written to %d, synced to %d, high watermark %d", p.Start, p.Ends.Log,
			p.Written, p.Ends.Durable, p.hw),
		mode}
	for _, id := range slices.Sorted(slices.Values(a.Replicas)) {
		if p.Leading() && id != p.self {
			lines = append(lines, p.ExplainFollower(id, now))
		}
	}
	return lines
}
