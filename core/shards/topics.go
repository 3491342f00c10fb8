package shards

import (
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/lifecycle"
)

// CreateCoordinators asks for the topic as Apache Kafka makes it, but for smaller segments, which
// load and compact sooner, and larger records for groups: one holds all members.
func (h *Host) CreateCoordinators(topic string) *kmsg.CreateTopicsRequest {
	t := kmsg.NewCreateTopicsRequestTopic()
	t.Topic = topic
	var configs [][2]string
	if topic == config.TransactionsTopic {
		x := &h.Config.Transactions
		t.NumPartitions, t.ReplicationFactor = x.Partitions, h.coordinatorReplicas(x.Replicas, x.ReplicasAreDefaults)
		configs = [][2]string{{"cleanup.policy", "compact"}, {"compression.type", "uncompressed"},
			{"unclean.leader.election.enable", "false"},
			{"min.insync.replicas", strconv.Itoa(int(min(x.InSync, int32(t.ReplicationFactor))))},
			{"segment.bytes", "16777216"}, {"delete.retention.ms", "604800000"}}
	} else {
		g := &h.Config.Groups
		t.NumPartitions, t.ReplicationFactor = g.Partitions, h.coordinatorReplicas(g.Replicas, g.ReplicasAreDefaults)
		configs = [][2]string{{"cleanup.policy", "compact"}, {"compression.type", "producer"},
			{"segment.bytes", "16777216"}, {"max.message.bytes", "8388608"}, {"delete.retention.ms", "604800000"}}
	}
	for i := range configs {
		t.Configs = append(t.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: configs[i][0], Value: &configs[i][1]})
	}
	create := kmsg.NewPtrCreateTopicsRequest()
	create.Version, create.TimeoutMillis, create.Topics = 7, lifecycle.AutoCreateTimeoutMs,
		[]kmsg.CreateTopicsRequestTopic{t}
	return create
}

// coordinatorReplicas is how many replicas the topic gets: one, where nobody has said otherwise and
// this node is a cluster by itself.
func (h *Host) coordinatorReplicas(configured int16, defaults bool) int16 {
	brokers := 0
	for range h.Committed.Brokers() {
		brokers++
	}
	if defaults && len(h.lifecycle.Observed().Quorum.VoterIDs()) == 1 && brokers == 1 {
		return 1
	}
	return configured
}

// CoordinatorsMade tells operators if the topic cannot be made: clients only hear that there is no
// coordinator yet, and ask again.
func (h *Host) CoordinatorsMade(topic string, answer kmsg.Response) {
	r, ok := answer.(*kmsg.CreateTopicsResponse)
	if !ok || len(r.Topics) == 0 {
		return
	}
	t := &r.Topics[0]
	code := errcode.Code(t.ErrorCode)
	if code == errcode.None || code == errcode.TopicAlreadyExists || code == errcode.RequestTimedOut {
		return
	}
	why := code.String()
	if t.ErrorMessage != nil {
		why = *t.ErrorMessage
	}
	kind, meaning := contract.NoteNoGroups,
		"no consumer group is served: offsets.topic.replication.factor says how many replicas it is to have"
	if topic == config.TransactionsTopic {
		kind, meaning = contract.NoteNoTransactions,
			"no transaction is served: transaction.state.log.replication.factor says how many replicas it is to have"
	}
	h.Note(kind, env.Text("topic", topic), env.Text("reason", why), env.Text("meaning", meaning))
}
