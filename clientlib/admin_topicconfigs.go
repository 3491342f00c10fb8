package clientlib

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
)

// maxTopicsPerRequest is the maximum number of topics in one config request.
const maxTopicsPerRequest = 500

// TopicValues returns the values of the given config keys for many topics, indexed by topic and then by key.
func (a *Admin) TopicValues(
	ctx context.Context, topics []string, keys ...string,
) (map[string]map[string]string, error) {
	configs, err := a.TopicConfigs(ctx, topics, keys...)
	out := make(map[string]map[string]string, len(configs))
	for topic, entries := range configs {
		out[topic] = map[string]string{}
		for _, e := range entries {
			if e.Value != nil {
				out[topic][e.Name] = *e.Value
			}
		}
	}
	return out, err
}

// TopicConfigs is Configs for many topics. It returns the entries by topic name.
func (a *Admin) TopicConfigs(ctx context.Context, topics []string, keys ...string) (map[string][]ConfigEntry, error) {
	out := map[string][]ConfigEntry{}
	var failed []error
	for chunk := range slices.Chunk(topics, maxTopicsPerRequest) {
		req := kmsg.NewPtrDescribeConfigsRequest()
		for _, name := range chunk {
			req.Resources = append(req.Resources, kmsg.DescribeConfigsRequestResource{
				ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name, ConfigNames: keys})
		}
		resp, broker, err := ask[*kmsg.DescribeConfigsResponse](ctx, a, req, proto.Any(), nil)
		if err != nil {
			return out, errors.Join(append(failed, err)...)
		}
		for _, r := range resp.Resources {
			err := configRefusal("DescribeConfigs", TopicResource(r.ResourceName), broker, r.ErrorCode, r.ErrorMessage)
			if err != nil {
				failed = append(failed, err)
				continue
			}
			out[r.ResourceName] = configEntries(r.Configs)
		}
	}
	return out, errors.Join(failed...)
}

// AlterTopics is AlterConfigs for many topics. The changes are indexed by topic name.
func (a *Admin) AlterTopics(ctx context.Context, changes map[string][]ConfigChange) error {
	var failed []error
	for chunk := range slices.Chunk(slices.Sorted(maps.Keys(changes)), maxTopicsPerRequest) {
		req := kmsg.NewPtrIncrementalAlterConfigsRequest()
		for _, name := range chunk {
			req.Resources = append(req.Resources, altered(TopicResource(name), changes[name]))
		}
		resp, broker, err := ask(ctx, a, req, proto.Any(), func(r *kmsg.IncrementalAlterConfigsResponse) errcode.Code {
			return anyMoved(len(r.Resources), func(i int) int16 { return r.Resources[i].ErrorCode })
		})
		if err != nil {
			return errors.Join(append(failed, err)...)
		}
		for _, r := range resp.Resources {
			failed = append(failed,
				configRefusal("IncrementalAlterConfigs", TopicResource(r.ResourceName), broker, r.ErrorCode,
					r.ErrorMessage))
		}
	}
	return errors.Join(failed...)
}
