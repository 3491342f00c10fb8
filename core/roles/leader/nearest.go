package leader

import (
	"slices"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/replica"
)

// If replica.selector.class is set, the leader redirects a consumer that specifies its rack to an in-sync follower in
// that rack (KIP-392). As in Kafka, a follower serves the records that it knows to be committed, regardless of its own
// selector. In any doubtful case, it sends the consumer back to the leader. Only the leader reports that an offset is
// out of range or that logs have diverged.

// specifiesRack reports whether a fetch comes from a consumer that specifies its rack.
func specifiesRack(req *api.FetchRequest) bool { return req.ReplicaID < 0 && req.Rack != "" }

// debuggingReplica is the replica ID with which a tool reads from any replica.
const debuggingReplica = -2

// anyReplica reports whether a follower may serve a fetch. As in Kafka, it serves every consumer
// whose request version has a rack field, whether the consumer has set a rack or not.
func anyReplica(req *api.FetchRequest, version int16) bool {
	return specifiesRack(req) || req.ReplicaID == record.NoNode && version >= 11 || req.ReplicaID == debuggingReplica
}

// preferredReplica returns the follower from which a consumer should read. A leader that has lost contact with the
// controller returns none, because it would not be notified if a follower failed, and followers that have also lost
// contact send their consumers back.
func (l *Leader) preferredReplica(
	req *api.FetchRequest, rep *replica.Replica, p *api.FetchPartition,
) (record.NodeID, bool) {
	if !specifiesRack(req) || !l.Config.Replication.NearestReplica || req.Rack == l.Config.Rack || !rep.Leading() ||
		l.lifecycle.Isolated() {
		return record.NoNode, false
	}
	return rep.Furthest(p.Offset, func(id record.NodeID) bool {
		b, ok := l.Committed.Broker(id)
		if !ok || b.Rack == nil || *b.Rack != req.Rack {
			return false
		}
		_, online := l.eligible(rep, id)
		return online && (req.Listener == "" ||
			slices.ContainsFunc(b.Endpoints, func(e image.Endpoint) bool { return e.Name == req.Listener }))
	})
}

// followerServes reports whether consumers may read from a follower. A follower rejects consumers if it is out of sync,
// or if it has lost contact with the controller and cannot detect that it is out of sync. The consumers would otherwise
// stall for minutes.
func (l *Leader) followerServes(rep *replica.Replica) bool {
	return rep.Following() && !rep.Cutting() && rep.InSync() && !rep.Shortened() && !l.lifecycle.Isolated()
}

// followerCode returns the error code for a fetch from a follower, or None if the follower can serve it.
func (l *Leader) followerCode(req *api.FetchRequest, rep *replica.Replica, p *api.FetchPartition) errcode.Code {
	epoch := rep.Assigned().LeaderEpoch
	otherEpoch := p.CurrentEpoch >= 0 && p.CurrentEpoch != epoch
	switch {
	case !req.AnyReplica || !l.followerServes(rep) || otherEpoch && specifiesRack(req):
		return errcode.NotLeaderOrFollower
	case otherEpoch && p.CurrentEpoch < epoch:
		return errcode.FencedLeaderEpoch
	case otherEpoch:
		return errcode.UnknownLeaderEpoch
	case p.Offset < max(rep.Start, rep.LogStart()) || p.Offset > rep.Ends.Log || rep.IsLost(p.Offset) ||
		p.LastFetchedEpoch > rep.Epochs.Latest() || diverges(req, rep, p):
		return errcode.NotLeaderOrFollower
	}
	return errcode.None
}

// redirectsToLeader reports whether a follower that cannot serve a consumer returns the leader as the preferred read
// replica. After a plain error, franz-go and old versions of librdkafka see an unchanged leader in the metadata and
// retry the same follower for minutes.
func (l *Leader) redirectsToLeader(req *api.FetchRequest, rep *replica.Replica, p *api.FetchPartition) bool {
	return rep != nil && specifiesRack(req) && rep.Following() && rep.Assigned().Leader != record.NoNode &&
		(p.CurrentEpoch < 0 || p.CurrentEpoch == rep.Assigned().LeaderEpoch)
}

// lagsWatermark reports whether a follower's fetch must return even without records, because its consumers are waiting
// for the new high watermark.
func (l *Leader) lagsWatermark(a *fetching) bool {
	if !l.Config.Replication.NearestReplica || a.ReplicaID < 0 || a.session == nil {
		return false
	}
	for i := range a.Partitions {
		rep, code := l.fetchable(a.FetchRequest, &a.Partitions[i])
		if code == errcode.None && a.parts[i].Told() < rep.HighWatermark() {
			return true
		}
	}
	return false
}
