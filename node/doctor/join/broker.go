package join

import (
	"context"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Broker config keys that matter to other nodes.
const (
	interBrokerName     = "inter.broker.listener.name"
	interBrokerProtocol = "security.inter.broker.protocol"
	odradekOnlyKey      = "admin.listener" // Only Odradek nodes have this key.
)

// queryBrokerConfig queries a broker's configuration, which also shows whether it runs Odradek or Kafka.
func (c *Client) queryBrokerConfig(ctx context.Context, b *Broker) error {
	l, err := c.connect(ctx, b.Address)
	if err != nil {
		return err
	}
	defer l.close()
	return b.readSettings(l)
}

func (b *Broker) readSettings(l *brokerConn) error {
	req := kmsg.NewPtrDescribeConfigsRequest()
	resourceReq := kmsg.NewDescribeConfigsRequestResource()
	resourceReq.ResourceType, resourceReq.ResourceName = kmsg.ConfigResourceTypeBroker, strconv.Itoa(int(b.ID))
	resourceReq.ConfigNames = append(partitionKeys(), interBrokerName, interBrokerProtocol, odradekOnlyKey)
	req.Resources = append(req.Resources, resourceReq)
	response, err := l.request(req)
	if err != nil {
		return err
	}
	b.Settings = map[string]string{}
	for _, resource := range response.(*kmsg.DescribeConfigsResponse).Resources {
		if err := responseError(l, "DescribeConfigs", resource.ErrorCode, resource.ErrorMessage); err != nil {
			return err
		}
		for _, c := range resource.Configs {
			b.Ours = b.Ours || c.Name == odradekOnlyKey
			if c.Value != nil {
				b.Settings[c.Name] = *c.Value
			}
		}
	}
	return nil
}
