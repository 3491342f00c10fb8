package proto

import "github.com/twmb/franz-go/pkg/kmsg"

// Follower fetching (KIP-392): if a consumer sets client.rack, the leader may respond with the ID of a nearby replica
// instead of records.

// source returns the broker to fetch a partition from: the preferred read replica if there is one, otherwise the
// leader. ok is false while the partition has no leader.
func (k *Consumer) source(c *Client, p *inPartition) (broker int32, l leader, ok bool) {
	l, ok = k.leader(c, p)
	if !ok || p.nearby < 0 {
		return l.broker, l, ok
	}
	switch at := c.peer(p.nearby, forFetch); {
	case c.now >= p.nearbyUntil:
		p.nearby = -1
	case at == nil || at.failures > 0 && !at.ready():
		k.fallBackToLeader(c, p)
	default:
		return p.nearby, l, true
	}
	return l.broker, l, true
}

// redirected records a preferred read replica from a fetch response, and reports whether it is a new one.
func (k *Consumer) redirected(c *Client, p *inPartition, q *kmsg.FetchResponseTopicPartition) bool {
	if q.PreferredReadReplica < 0 || q.PreferredReadReplica == p.nearby || k.cfg.Rack == "" {
		return false
	}
	p.nearby, p.nearbyUntil = q.PreferredReadReplica, c.now+c.cfg.MetadataMaxAge
	return true
}

// fallBackToLeader reads a partition from its leader again, because the nearby replica cannot serve it. The consumer
// omits its rack for a while, or the leader would name the same replica again.
func (k *Consumer) fallBackToLeader(c *Client, p *inPartition) {
	p.nearby, p.nearbyUntil, p.atLeader = -1, 0, c.now+c.cfg.MetadataMaxAge
}

// rack returns the rack to send in a fetch for these partitions.
func (k *Consumer) rack(c *Client, list []*inPartition) string {
	for _, p := range list {
		if c.now < p.atLeader {
			return ""
		}
	}
	return k.cfg.Rack
}
