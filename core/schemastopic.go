package core

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
)

// withSchemasDefaults fills in the settings of the schemas topic that a request does not specify. The usual defaults
// would create a topic whose retention deletes schemas. req is not modified.
func (c *Core) withSchemasDefaults(req *kmsg.CreateTopicsRequest) *kmsg.CreateTopicsRequest {
	i := slices.IndexFunc(req.Topics, func(t kmsg.CreateTopicsRequestTopic) bool {
		return c.Config.Registry.Stores(t.Topic)
	})
	if i < 0 {
		return req
	}
	out := *req
	out.Topics = slices.Clone(req.Topics)
	t := &out.Topics[i]
	if len(t.ReplicaAssignment) == 0 && t.NumPartitions == -1 {
		t.NumPartitions = 1
	}
	if len(t.ReplicaAssignment) == 0 && t.ReplicationFactor == -1 {
		groups := &c.shards.CreateCoordinators(config.GroupsTopic).Topics[0]
		t.ReplicationFactor, t.UnknownTags = groups.ReplicationFactor, groups.UnknownTags
	}
	t.Configs = slices.Clone(t.Configs)
	for _, e := range config.SchemasTopicConfigs() {
		same := func(c kmsg.CreateTopicsRequestTopicConfig) bool { return c.Name == e.Key }
		if !slices.ContainsFunc(t.Configs, same) {
			t.Configs = append(t.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: e.Key, Value: &e.Value})
		}
	}
	return &out
}
