package leader

import (
	"slices"

	"odradek/core/api"
	"odradek/core/replica"
)

// What a leader sends of a throttled replica to followers that catch up stays within
// leader.replication.throttled.rate. Who is in sync, or has all that is committed, never waits.

// throttleOf returns the rate that holds for a partition of a fetch; 0: none.
func (l *Leader) throttleOf(req *api.FetchRequest, rep *replica.Replica, p *api.FetchPartition) int64 {
	if req.ReplicaID < 0 || p.Offset >= rep.HighWatermark() || slices.Contains(rep.Assigned().ISR, req.ReplicaID) ||
		!l.throttled.Has(l.Committed, rep.Topic, rep.ID.Partition, l.Self) {
		return 0
	}
	return l.NodeConfig().LeaderRate
}

// throttleWait returns for how many milliseconds a partition of a fetch gets nothing.
func (l *Leader) throttleWait(req *api.FetchRequest, rep *replica.Replica, p *api.FetchPartition) int64 {
	if rate := l.throttleOf(req, rep, p); rate > 0 {
		return l.pace.Wait(l.NowMs(), rate)
	}
	return 0
}

// maxBytes returns how much a partition of a fetch gets at once.
func (l *Leader) maxBytes(req *api.FetchRequest, rep *replica.Replica, p *api.FetchPartition) int32 {
	if rate := l.throttleOf(req, rep, p); rate > 0 {
		return int32(min(int64(p.MaxBytes), l.pace.Portion(rate)))
	}
	return p.MaxBytes
}

// sent counts what a partition of a fetch gets.
func (l *Leader) sent(req *api.FetchRequest, rep *replica.Replica, p *api.FetchPartition, result *api.FetchResult) {
	if rate := l.throttleOf(req, rep, p); rate > 0 {
		l.pace.Spend(l.NowMs(), rate, result.Size())
	}
}
