package kafka

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

// resourceTopic and configSet are Kafka's codes for the TOPIC resource type and the SET operation.
const (
	resourceTopic = 2
	configSet     = 0
)

// SetTopicConfig sets one configuration property of a topic.
func (c *Conn) SetTopicConfig(topic, key, value string) error {
	req := kmsg.NewPtrIncrementalAlterConfigsRequest()
	req.SetVersion(0)
	r := kmsg.NewIncrementalAlterConfigsRequestResource()
	r.ResourceType, r.ResourceName = resourceTopic, topic
	e := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
	e.Name, e.Op, e.Value = key, configSet, &value
	r.Configs = append(r.Configs, e)
	req.Resources = append(req.Resources, r)
	return retried("IncrementalAlterConfigs "+topic, func() (errcode.Code, error) {
		resp, err := c.Call(req, callTimeout)
		if err != nil {
			return errcode.None, err
		}
		for _, r := range resp.(*kmsg.IncrementalAlterConfigsResponse).Resources {
			if r.ErrorCode != 0 {
				return errcode.Code(r.ErrorCode), nil
			}
		}
		return errcode.None, nil
	})
}
