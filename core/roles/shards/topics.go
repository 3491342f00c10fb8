package shards

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/cluster/lifecycle"
	"odradek/core/config"
	"odradek/core/env"
	"odradek/core/errcode"
)

// CreateCoordinators returns the request that creates the internal topic of a coordinator.
func (h *Host) CreateCoordinators(topic string) *kmsg.CreateTopicsRequest {
	t := kmsg.NewCreateTopicsRequestTopic()
	t.Topic = topic
	kind, _ := config.CoordinatorOfTopic(topic)
	size := config.Coordinators[kind].Size(h.Config)
	t.NumPartitions = size.Partitions
	t.ReplicationFactor = h.coordinatorReplicas(size.Replicas, size.ReplicasAreDefaults)
	configs := config.Coordinators[kind].TopicConfigs(h.Config, t.ReplicationFactor)
	for i := range configs {
		t.Configs = append(t.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: configs[i][0], Value: &configs[i][1]})
	}
	create := kmsg.NewPtrCreateTopicsRequest()
	create.Version, create.TimeoutMillis, create.Topics = 7, lifecycle.AutoCreateTimeoutMs,
		[]kmsg.CreateTopicsRequestTopic{t}
	return create
}

// coordinatorReplicas returns the replication factor of an internal topic. On a single-node cluster, the default is 1.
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

// CoordinatorsMade logs a failure to create an internal topic. Clients see only that the coordinator is unavailable,
// and keep retrying.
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
	kind, _ := config.CoordinatorOfTopic(topic)
	of := &h.byKind[kind]
	meaning := of.noService + ": " + config.Coordinators[kind].ReplicasKey +
		" sets the number of replicas that the topic requires"
	h.Note(of.notCreated, env.Text("topic", topic), env.Text("reason", why), env.Text("meaning", meaning))
}
