package shards

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/cluster/lifecycle"
	"odradek/core/config"
	"odradek/core/controller"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/image"
)

// CreateCoordinators returns the request that creates the internal topic of a coordinator.
func (h *Host) CreateCoordinators(topic string) *kmsg.CreateTopicsRequest {
	t := kmsg.NewCreateTopicsRequestTopic()
	t.Topic = topic
	kind, _ := config.CoordinatorOfTopic(topic)
	size := config.Coordinators[kind].Size(h.Config)
	t.NumPartitions, t.ReplicationFactor = size.Partitions, size.Replicas
	if size.ReplicasAreDefaults {
		controller.FitToCluster(&t, !config.Coordinators[kind].StatesMinInsync(h.Config))
	}
	configs := config.Coordinators[kind].TopicConfigs(h.Config, t.ReplicationFactor)
	for i := range configs {
		t.Configs = append(t.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: configs[i][0], Value: &configs[i][1]})
	}
	create := kmsg.NewPtrCreateTopicsRequest()
	create.Version, create.TimeoutMillis, create.Topics = 7, lifecycle.AutoCreateTimeoutMs,
		[]kmsg.CreateTopicsRequestTopic{t}
	return create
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
	of.whyNotCreated, of.notCreatedMs = why, h.NowMs()
	meaning := of.noService + ": " + config.Coordinators[kind].ReplicasKey +
		" sets the number of replicas that the topic requires"
	h.Note(of.notCreated, env.Text("topic", topic), env.Text("reason", why), env.Text("meaning", meaning))
}

// creationFailureMs is how long a failure to create an internal topic counts as current. Clients retry much sooner.
const creationFailureMs = 30_000

// MissingTopic describes an internal topic that does not exist and cannot be created.
type MissingTopic struct{ Topic, Reason, Effect string }

// FailedTopics returns an entry for each kind of coordinator. It is empty unless the creation of the topic has recently
// failed.
func (h *Host) FailedTopics() (list [len(config.Coordinators)]MissingTopic) {
	for kind := range list {
		of := &h.byKind[kind]
		if of.whyNotCreated == "" || h.NowMs()-of.notCreatedMs > creationFailureMs {
			continue
		}
		if _, exists := h.Committed.Topic(of.topic); !exists {
			list[kind] = MissingTopic{of.topic, of.whyNotCreated, of.noService}
		}
	}
	return list
}

// OversizedTopics lists the missing internal topics for which a broker states more replicas than there are brokers.
func OversizedTopics(n *config.Node, img *image.Image) (list []MissingTopic) {
	brokers := config.PlaceableBrokers(img)
	for kind, c := range config.Coordinators {
		size := c.Size(n)
		if _, exists := img.Topic(c.Topic); !exists && !size.ReplicasAreDefaults && int(size.Replicas) > brokers {
			reason := fmt.Sprintf("%s is %d, but the number of brokers is %d", c.ReplicasKey, size.Replicas, brokers)
			list = append(list, MissingTopic{c.Topic, reason, kinds[kind].noService})
		}
	}
	return list
}
