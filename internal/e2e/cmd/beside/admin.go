package beside

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// checkAdminRequests creates, alters and deletes a topic through each broker, which forwards the requests to the
// controller, whether either is Kafka or Odradek. With ACLs, it repeats this as a user with limited permissions.
func (c *cluster) checkAdminRequests(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, recoveryTimeout)
	defer cancel()
	for _, m := range c.brokers() {
		id := int(m.ID)
		name := fmt.Sprintf("through-%d", id)
		for _, req := range []kmsg.Request{createTopic(name), alterTopic(name), deleteTopic(name)} {
			if err := requestVia(ctx, c.client, id, req); err != nil {
				return fmt.Errorf("%s through node %d: %w", kmsg.NameForKey(req.Key()), id, err)
			}
		}
	}
	if c.security == nil {
		return nil
	}
	limited, err := c.connect(worker, kgo.MetadataMinAge(10*time.Millisecond))
	if err != nil {
		return err
	}
	defer limited.Close()
	for _, m := range c.brokers() {
		if err := c.checkACLs(ctx, limited, int(m.ID)); err != nil {
			return err
		}
	}
	return nil
}

// checkACLs sends allowed and forbidden requests through one broker as the limited user.
func (c *cluster) checkACLs(ctx context.Context, limited *kgo.Client, id int) error {
	own, others := fmt.Sprintf("%s-%d", worker, id), fmt.Sprintf("others-%d", id)
	for _, tc := range []struct {
		req  kmsg.Request
		want error
	}{
		{createTopic(own), nil}, {createTopic(others), kerr.TopicAuthorizationFailed}, {alterTopic(own), kerr.TopicAuthorizationFailed},
		{alterTopic(topic), kerr.TopicAuthorizationFailed}, {deleteTopic(topic), kerr.TopicAuthorizationFailed}, {deleteTopic(own), nil},
	} {
		if err := requestVia(ctx, limited, id, tc.req); !errors.Is(err, tc.want) {
			return fmt.Errorf("%s by %s through node %d: %v, want %v", kmsg.NameForKey(tc.req.Key()), worker, id, err,
				tc.want)
		}
	}
	return nil
}

func createTopic(name string) kmsg.Request {
	req := kmsg.NewPtrCreateTopicsRequest()
	req.TimeoutMillis = 10_000
	t := kmsg.NewCreateTopicsRequestTopic()
	t.Topic, t.NumPartitions, t.ReplicationFactor = name, 3, 3
	req.Topics = append(req.Topics, t)
	return req
}

func alterTopic(name string) kmsg.Request {
	keep := "3600000"
	req := kmsg.NewPtrIncrementalAlterConfigsRequest()
	of := kmsg.NewIncrementalAlterConfigsRequestResource()
	of.ResourceType, of.ResourceName = kmsg.ConfigResourceTypeTopic, name
	of.Configs = []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "retention.ms", Value: &keep}}
	req.Resources = append(req.Resources, of)
	return req
}

func deleteTopic(name string) kmsg.Request {
	req := kmsg.NewPtrDeleteTopicsRequest()
	req.TimeoutMillis, req.TopicNames = 10_000, []string{name}
	req.Topics = []kmsg.DeleteTopicsRequestTopic{{Topic: &name}}
	return req
}

// requestVia sends a request to one broker, and retries during controller elections.
func requestVia(ctx context.Context, client *kgo.Client, id int, req kmsg.Request) error {
	for {
		resp, err := client.Broker(id).RetriableRequest(ctx, req)
		if err == nil {
			err = responseError(resp)
		}
		if err == nil || !kerr.IsRetriable(err) || ctx.Err() != nil {
			return err
		}
		time.Sleep(100 * time.Millisecond)
	}
}

func responseError(resp kmsg.Response) error {
	switch r := resp.(type) {
	case *kmsg.CreateTopicsResponse:
		return kerr.ErrorForCode(r.Topics[0].ErrorCode)
	case *kmsg.IncrementalAlterConfigsResponse:
		return kerr.ErrorForCode(r.Resources[0].ErrorCode)
	case *kmsg.DeleteTopicsResponse:
		return kerr.ErrorForCode(r.Topics[0].ErrorCode)
	}
	return fmt.Errorf("unexpected response type %T", resp)
}
