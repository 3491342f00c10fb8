package leader

import (
	"slices"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/replica"
)

// A consumer that names its rack reads from a replica there (KIP-392) if the leader has
// replica.selector.class: the leader sends it to a follower that is in sync. The follower serves
// what it knows to be committed, with or without a selector of its own, as in Kafka.
// Whatever a follower cannot vouch for sends the consumer back to the leader:
// only a leader says that an offset is out of range, or that logs have parted.

// byRack reports whether a fetch is one of such a consumer.
func byRack(req *api.FetchRequest) bool { return req.ReplicaID < 0 && req.Rack != "" }

// debuggingReplica is the replica ID with which a tool reads from any replica.
const debuggingReplica = -2

// anyReplica reports whether a follower may serve a fetch. As in Kafka, it serves every consumer
// whose request version has a rack field, whether the consumer has set a rack or not.
func anyReplica(req *api.FetchRequest, version int16) bool {
	return byRack(req) || req.ReplicaID == record.NoNode && version >= 11 || req.ReplicaID == debuggingReplica
}

// nearer returns the follower from which a consumer is to read a partition that this node leads.
// A leader that has lost the controller names no follower: it would not learn of a follower's
// failure, and followers that have lost the controller too send their consumers back.
func (l *Leader) nearer(req *api.FetchRequest, rep *replica.Replica, p *api.FetchPartition) (record.NodeID, bool) {
	if !byRack(req) || !l.Config.Replication.NearestReplica || req.Rack == l.Config.Rack || !rep.Leading() ||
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

// followerServes reports whether consumers may read from a replica that does not lead. One that has
// fallen behind, or would not hear of it, lets them go: they would wait there for minutes.
func (l *Leader) followerServes(rep *replica.Replica) bool {
	return rep.Following() && !rep.Cutting() && rep.InSync() && !rep.Shortened() && !l.lifecycle.Isolated()
}

// followerCode is what a replica that does not lead says to a partition of a fetch.
func (l *Leader) followerCode(req *api.FetchRequest, rep *replica.Replica, p *api.FetchPartition) errcode.Code {
	epoch := rep.Assigned().LeaderEpoch
	otherEpoch := p.CurrentEpoch >= 0 && p.CurrentEpoch != epoch
	switch {
	case !req.AnyReplica || !l.followerServes(rep) || otherEpoch && byRack(req):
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

// sendsBack reports whether a follower that does not serve a consumer names the leader as the replica
// to read from. After an error franz-go and old versions of librdkafka see the same leader in the
// metadata, and ask the same follower again, for minutes.
func (l *Leader) sendsBack(req *api.FetchRequest, rep *replica.Replica, p *api.FetchPartition) bool {
	return rep != nil && byRack(req) && rep.Following() && rep.Assigned().Leader != record.NoNode &&
		(p.CurrentEpoch < 0 || p.CurrentEpoch == rep.Assigned().LeaderEpoch)
}

// lagsWatermark reports whether a follower's fetch is to be answered though there are no records:
// its consumers wait for the high watermark that it has not heard yet.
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
