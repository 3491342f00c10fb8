package mirroring

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/record"
)

// A source broker that has lost contact with its controller can still report itself as leader, with an outdated high
// watermark. A recovery point or a promotion would then omit the records that the new leader has committed. This file
// detects such a leader, and metadata that lacks a new partition or a recreated topic.

// anyReplica is the replica ID with which Kafka's followers respond to ListOffsets without an error.
const anyReplica = -2

// currentEnds returns the high watermarks of partitions. It sets the result's err if c may be outdated.
func (s *Session) currentEnds(c *cluster, list []partition) offsets {
	ends := s.listOffsets(c, list, highWatermark)
	err := s.confirmLeaders(c, list)
	if err == nil {
		err = s.confirmPartitionCounts(c, list)
	}
	if err != nil {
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

// confirmPartitionCounts fails if a broker knows more partitions of a topic in list than c has. It asks each broker for
// the offset of the next partition, because that is much smaller than the metadata of all partitions.
func (s *Session) confirmPartitionCounts(c *cluster, list []partition) error {
	var calls []call
	for _, broker := range c.brokers {
		req := kmsg.NewPtrListOffsetsRequest()
		for _, p := range list {
			if t := c.topics[p.topic]; t != nil && p.index == 0 {
				addListOffsets(req, partition{p.topic, int32(len(t.leaders))}, record.NoEpoch, highWatermark)
			}
		}
		if len(req.Topics) > 0 {
			calls = append(calls, call{side: c.side, to: proto.Broker(broker), req: req, version: listOffsetsVersion})
		}
	}
	for i, r := range s.sendAll(calls) {
		if r.Err != nil {
			return r.Err
		}
		req := kmsg.NewPtrMetadataRequest()
		for _, t := range r.Response.(*kmsg.ListOffsetsResponse).Topics {
			if len(t.Partitions) > 0 && errcode.Code(t.Partitions[0].ErrorCode) != errcode.UnknownTopicOrPartition {
				req.Topics = append(req.Topics, kmsg.MetadataRequestTopic{Topic: &t.Topic})
			}
		}
		if req.AllowAutoTopicCreation = false; len(req.Topics) == 0 {
			continue
		}
		// Only the metadata decides, because other implementations may have other errors for an unknown partition.
		resp, err := sendRequest[*kmsg.MetadataResponse](s, call{side: c.side, to: calls[i].to, req: req,
			version: metadataVersion})
		if err != nil {
			return err
		}
		topics := clusterOf(c.side, resp).topics
		for _, name := range sortedKeys(topics) {
			if t := c.topics[name]; t != nil && len(topics[name].leaders) > len(t.leaders) {
				return errorf(Unreachable, "the source has added partitions to the topic %s", name)
			}
		}
	}
	return nil
}

// confirmTopicIDs fails if the source has recreated a topic since it returned c. ListOffsets has no topic IDs, so ends
// may then belong to the new topic. To limit the size of the metadata, the function asks only the leader of each
// topic's first partition, and the leaders whose logs are shorter than their copies.
func (s *Session) confirmTopicIDs(v *mirrorView, c *cluster, list []partition, ends offsets) error {
	topics := map[int32][]string{}
	for _, p := range list {
		l, err := c.leader(p)
		if err == nil && !c.topics[p.topic].id.IsZero() &&
			(p.index == 0 || ends.byPartition[p] < v.logs[p].HighWatermark) {
			topics[l.broker] = append(topics[l.broker], p.topic)
		}
	}
	var calls []call
	brokers := sortedKeys(topics)
	for _, broker := range brokers {
		topics[broker] = slices.Compact(topics[broker])
		calls = append(calls, call{side: c.side, to: proto.Broker(broker), req: metadataRequest(topics[broker]),
			version: metadataVersion})
	}
	for i, r := range s.sendAll(calls) {
		if r.Err != nil {
			return r.Err
		}
		latest := clusterOf(c.side, r.Response.(*kmsg.MetadataResponse))
		for _, name := range topics[brokers[i]] {
			t, err := latest.topic(name)
			if err == nil && t.isRecreated(c.topics[name].id) {
				err = errorf(Unreachable, "topic %s: %s", name, recreatedReason)
			}
			if err != nil {
				s.markMetadataStale(c.side)
				return err
			}
		}
	}
	return nil
}
