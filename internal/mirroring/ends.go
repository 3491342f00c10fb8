package mirroring

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
)

// A source broker that has lost contact with its controller can still report itself as leader, with an outdated high
// watermark. A recovery point or a promotion would then omit the records that the new leader has committed. This file
// detects such a leader.

// anyReplica is the replica ID with which Kafka's followers respond to ListOffsets without an error.
const anyReplica = -2

// currentEnds returns the high watermarks of partitions. It sets the result's err if a leader may have been replaced.
func (s *Session) currentEnds(c *cluster, list []partition) offsets {
	ends := s.listOffsets(c, list, highWatermark)
	if err := s.confirmLeaders(c, list); err != nil {
		s.markMetadataStale(c.side)
		ends.err = cmp.Or(ends.err, err)
	}
	return ends
}

// confirmLeaders sends each partition's leader epoch to its followers. A follower that has become the leader rejects
// the old epoch. The function fails if a follower does that, or if a registered follower does not respond.
func (s *Session) confirmLeaders(c *cluster, list []partition) error {
	requests := map[int32]*kmsg.ListOffsetsRequest{}
	for _, p := range list {
		l, err := c.leader(p)
		if err != nil {
			continue // listOffsets reports it
		}
		for _, broker := range c.topics[p.topic].holders[p.index] {
			if broker == l.broker || !slices.Contains(c.brokers, broker) {
				continue
			}
			if requests[broker] == nil {
				requests[broker] = kmsg.NewPtrListOffsetsRequest()
			}
			addListOffsets(requests[broker], p, l.epoch, highWatermark)
			requests[broker].ReplicaID = anyReplica
		}
	}
	var calls []call
	for _, broker := range sortedKeys(requests) {
		calls = append(calls, call{side: c.side, to: proto.Broker(broker), req: requests[broker],
			version: listOffsetsVersion})
	}
	for _, r := range s.sendAll(calls) {
		if r.Err != nil {
			return r.Err
		}
		for _, t := range r.Response.(*kmsg.ListOffsetsResponse).Topics {
			for _, p := range t.Partitions {
				if errcode.Code(p.ErrorCode) == errcode.FencedLeaderEpoch {
					return errorForCode(c.side, "ListOffsets", partition{t.Topic, p.Partition}, p.ErrorCode, "")
				}
			}
		}
	}
	return nil
}
