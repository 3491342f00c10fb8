package clientlib

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/errcode"
)

// CreateSchemasTopic creates the topic of a schema registry unless it exists. The given broker must
// serve that registry, and chooses the same replication factor as for __consumer_offsets.
func (a *Admin) CreateSchemasTopic(ctx context.Context, broker int32, name string) error {
	topic := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: 1, ReplicationFactor: -1}
	for _, e := range config.SchemasTopicConfigs() {
		topic.Configs = append(topic.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: e.Key, Value: &e.Value})
	}
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Topics, req.TimeoutMillis = []kmsg.CreateTopicsRequestTopic{topic}, int32(a.c.timeoutOf(ctx).Milliseconds())
	result := func(r *kmsg.CreateTopicsResponse) kmsg.CreateTopicsResponseTopic {
		if len(r.Topics) != 1 {
			return kmsg.CreateTopicsResponseTopic{ErrorCode: int16(errcode.UnknownServerError)}
		}
		return r.Topics[0]
	}
	code := func(r *kmsg.CreateTopicsResponse) errcode.Code { return errcode.Code(result(r).ErrorCode) }
	resp, address, err := ask(ctx, a, req, proto.Broker(broker), code)
	if err != nil || code(resp) == errcode.TopicAlreadyExists {
		return err
	}
	return refusal("CreateTopics", name, -1, address, result(resp).ErrorCode, result(resp).ErrorMessage)
}

// SchemaRegistryURL returns the URL of the cluster's built-in schema registry, or "" if no reachable
// broker advertises one.
func (a *Admin) SchemaRegistryURL(ctx context.Context) (string, error) {
	describe := func(ctx context.Context, o Operation) (*kmsg.DescribeClusterResponse, string, error) {
		req := kmsg.NewPtrDescribeClusterRequest()
		req.UnknownTags.Set(api.TagRegistryURL, nil)
		o.Request = req
		resp, _, err := do[*kmsg.DescribeClusterResponse](ctx, a, o)
		if err != nil {
			return nil, "", err
		}
		url, _ := api.Tagged(&resp.UnknownTags, api.TagRegistryURL)
		return resp, string(url), nil
	}
	cluster, url, err := describe(ctx, Operation{Target: proto.Any()})
	if errors.Is(err, proto.ErrUnsupported) {
		return "", nil
	}
	if err != nil || url != "" || len(cluster.Brokers) == 1 {
		return url, err
	}
	// Each broker knows only its own URL. Asking all at once keeps a slow one from delaying the result.
	others, cancel := context.WithCancel(ctx)
	defer cancel()
	urls := make(chan string, len(cluster.Brokers))
	for _, b := range cluster.Brokers {
		go func() {
			_, url, _ := describe(others, Operation{Target: proto.Broker(b.NodeID), OneTry: true})
			urls <- url
		}()
	}
	for range cluster.Brokers {
		if url := <-urls; url != "" {
			return url, nil
		}
	}
	return "", ctx.Err()
}
