package registry

import (
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/internal/services/registry/state"
)

var errUnconfirmed = errors.New("the leader is not confirmed")

// confirmLeader reads the leader epoch of the schemas partition, and asks in-sync followers to confirm that they know
// no later epoch. It passes the epoch or an error to the callback.
func (n *node) confirmLeader(then func(epoch int32, err error)) {
	n.fetchPartitionMetadata(proto.Leader(schemasTopic, 0), func(p *kmsg.MetadataResponseTopicPartition) {
		if p == nil {
			then(0, errUnconfirmed)
			return
		}
		followers := slices.DeleteFunc(slices.Clone(p.ISR), func(id int32) bool { return id == p.Leader })
		n.confirmWith(followers[:state.Confirmations(len(p.Replicas), len(p.ISR), 1)], p.LeaderEpoch, then)
	})
}

func (n *node) confirmWith(followers []int32, epoch int32, then func(int32, error)) {
	if len(followers) == 0 {
		then(epoch, nil)
		return
	}
	n.fetchPartitionMetadata(proto.Broker(followers[0]), func(p *kmsg.MetadataResponseTopicPartition) {
		if p == nil || p.LeaderEpoch > epoch {
			then(0, errUnconfirmed)
		} else {
			n.confirmWith(followers[1:], epoch, then)
		}
	})
}

// fetchPartitionMetadata requests the metadata of the schemas partition from a broker, and passes it to the callback.
// It passes nil after a failure.
func (n *node) fetchPartitionMetadata(target proto.Target, then func(*kmsg.MetadataResponseTopicPartition)) {
	req := &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: new(schemasTopic)}}}
	n.call(proto.Operation{Request: req, Target: target, MaxVersion: -1}, func(resp kmsg.Response, err error) {
		if err != nil || len(resp.(*kmsg.MetadataResponse).Topics[0].Partitions) == 0 {
			then(nil)
		} else {
			then(&resp.(*kmsg.MetadataResponse).Topics[0].Partitions[0])
		}
	})
}
