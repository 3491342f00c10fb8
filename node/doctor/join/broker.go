package join

import (
	"context"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Keys of a broker that concern the others.
const (
	interBrokerName     = "inter.broker.listener.name"
	interBrokerProtocol = "security.inter.broker.protocol"
	ownKey              = "admin.listener" // which only nodes of this make have
)

// broker asks a broker of which make it is and how it is configured.
func (c *Client) broker(ctx context.Context, b *Broker) error {
	l, err := c.connect(ctx, b.Address)
	if err != nil {
		return err
	}
	defer l.close()
	return b.settings(l)
}

func (b *Broker) settings(l *link) error {
	req := kmsg.NewPtrDescribeConfigsRequest()
	of := kmsg.NewDescribeConfigsRequestResource()
	of.ResourceType, of.ResourceName = kmsg.ConfigResourceTypeBroker, strconv.Itoa(int(b.ID))
	of.ConfigNames = append(partitionKeys(), interBrokerName, interBrokerProtocol, ownKey)
	req.Resources = append(req.Resources, of)
	answer, err := l.ask(req)
	if err != nil {
		return err
	}
	b.Settings = map[string]string{}
	for _, resource := range answer.(*kmsg.DescribeConfigsResponse).Resources {
		if err := refused(l, "DescribeConfigs", resource.ErrorCode, resource.ErrorMessage); err != nil {
			return err
		}
		for _, c := range resource.Configs {
			b.Ours = b.Ours || c.Name == ownKey
			if c.Value != nil {
				b.Settings[c.Name] = *c.Value
			}
		}
	}
	return nil
}
