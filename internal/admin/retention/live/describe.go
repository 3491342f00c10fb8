package live

import (
	"context"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/internal/admin/retention"
)

// topicsPerRequest keeps a request below 64 KiB even with the longest names. A larger one can wait for a slot.
const topicsPerRequest = 150

// describeTopics returns the configs of those topics that exist, with the defaults that the broker lists for them.
// It returns the names that ACLs hide in denied.
func describeTopics(ctx context.Context, client *clientlib.Client, names []string) (
	configs map[string]retention.Config, denied []string, err error) {
	configs = map[string]retention.Config{}
	for batch := range slices.Chunk(names, topicsPerRequest) {
		results, err := describe(ctx, client, proto.Any(), kmsg.ConfigResourceTypeTopic, batch, retention.TopicKeys())
		if err != nil {
			return nil, nil, err
		}
		for _, r := range results {
			switch code := errcode.Code(r.ErrorCode); code {
			case errcode.None:
				configs[r.ResourceName] = settings(r.Configs)
			case errcode.TopicAuthorizationFailed:
				denied = append(denied, r.ResourceName)
			case errcode.UnknownTopicOrPartition:
			default:
				return nil, nil, &proto.Error{Op: "DescribeConfigs", Topic: r.ResourceName, Partition: -1, Code: code}
			}
		}
	}
	return configs, denied, nil
}

// describeBroker returns the defaults of one broker.
func describeBroker(ctx context.Context, client *clientlib.Client, id int32) (c retention.Config, err error) {
	name := strconv.Itoa(int(id))
	results, err := describe(ctx, client, proto.Broker(id), kmsg.ConfigResourceTypeBroker, []string{name},
		retention.BrokerKeys())
	for _, r := range results {
		if code := errcode.Code(r.ErrorCode); code != errcode.None {
			return nil, &proto.Error{Op: "DescribeConfigs of broker " + name, Partition: -1, Code: code}
		}
		c = settings(r.Configs)
	}
	return c, err
}

func describe(ctx context.Context, client *clientlib.Client, to proto.Target, kind kmsg.ConfigResourceType,
	names, keys []string) ([]kmsg.DescribeConfigsResponseResource, error) {
	req := &kmsg.DescribeConfigsRequest{IncludeSynonyms: true}
	for _, name := range names {
		req.Resources = append(req.Resources,
			kmsg.DescribeConfigsRequestResource{ResourceType: kind, ResourceName: name, ConfigNames: keys})
	}
	resp, err := client.Do(ctx, clientlib.Operation{Request: req, Target: to})
	if err != nil {
		return nil, err
	}
	return resp.(*kmsg.DescribeConfigsResponse).Resources, nil
}

func settings(entries []kmsg.DescribeConfigsResponseResourceConfig) (c retention.Config) {
	add := func(name string, value *string, source kmsg.ConfigSource) {
		if value != nil {
			c = append(c, retention.Setting{Name: name, Value: *value, Source: config.Source(source)})
		}
	}
	for _, e := range entries {
		for _, s := range e.ConfigSynonyms {
			add(s.Name, s.Value, s.Source)
		}
		// A topic's retention.ms has no synonyms if its value comes from log.retention.hours.
		defaults := config.DefaultKeys(e.Name)
		if len(defaults) > 0 && e.Source != kmsg.ConfigSourceDynamicTopicConfig {
			add(defaults[0].Name, e.Value, e.Source)
		} else if len(e.ConfigSynonyms) == 0 {
			add(e.Name, e.Value, e.Source)
		}
	}
	return c
}
