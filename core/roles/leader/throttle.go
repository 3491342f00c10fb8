package leader

import (
	"slices"

	"odradek/core/api"
	"odradek/core/replica"
)

// The leader limits the data of throttled replicas to leader.replication.throttled.rate. Followers that are in the ISR
// or have all committed records are never throttled.

// throttleOf returns the rate limit for a partition of a fetch, or 0 if it is not throttled.
func (l *Leader) throttleOf(req *api.FetchRequest, rep *replica.Replica, p *api.FetchPartition) int64 {
	if req.ReplicaID < 0 || p.Offset >= rep.HighWatermark() || slices.Contains(rep.Assigned().ISR, req.ReplicaID) ||
		!l.throttled.Has(l.Committed, rep.Topic, rep.ID.Partition, l.Self) {
		return 0
	}
	return l.NodeConfig().LeaderRate
}

// throttleWait returns the time in milliseconds until a partition of a fetch may return records.
func (l *Leader) throttleWait(req *api.FetchRequest, rep *replica.Replica, p *api.FetchPartition) int64 {
	if rate := l.throttleOf(req, rep, p); rate > 0 {
		return l.pace.Wait(l.NowMs(), rate)
	}
	return 0
}

// maxBytes returns the size limit for a partition of a fetch.
func (l *Leader) maxBytes(req *api.FetchRequest, rep *replica.Replica, p *api.FetchPartition) int32 {
	if rate := l.throttleOf(req, rep, p); rate > 0 {
		return int32(min(int64(p.MaxBytes), l.pace.Portion(rate)))
	}
	return p.MaxBytes
}

// chargeThrottle charges the returned bytes to the throttle.
func (l *Leader) chargeThrottle(
	req *api.FetchRequest, rep *replica.Replica, p *api.FetchPartition, result *api.FetchResult,
) {
	if rate := l.throttleOf(req, rep, p); rate > 0 {
		l.pace.Spend(l.NowMs(), rate, result.Size())
	}
}
