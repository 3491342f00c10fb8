package httpproxy

import (
	"fmt"
	"net/http"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/security/access"
)

func (c *call) listTopics() error {
	names := []string{}
	for t := range c.node.Image().Topics() {
		if !config.InternalTopic(t.Name) &&
			c.caller.Allows(kmsg.ACLOperationDescribe, kmsg.ACLResourceTypeTopic, t.Name) {
			names = append(names, t.Name)
		}
	}
	slices.Sort(names)
	c.respond(http.StatusOK, v2ContentType, names)
	return nil
}

// authorize checks the topic's ACLs with the HTTP client's address, which the brokers do not see.
func (c *call) authorize(operation kmsg.ACLOperation) error {
	if err := config.CheckTopicName(c.topic); err != nil {
		return errorf(codeRejected, "%v.", err)
	}
	if c.caller.Allows(operation, kmsg.ACLResourceTypeTopic, c.topic) {
		return nil
	}
	c.caller.AuditDenial(c.r.Method+" "+c.r.Pattern, fmt.Sprintf("%s TOPIC %s", operation, c.topic))
	return errorf(codeForbidden, "%s lacks %s permission on the topic %s; grant it with odradek acl add.",
		c.caller.Principal, operation, c.topic)
}

// partitions returns the number of partitions of the topic. With create, it lets the broker create a
// missing topic, as it would for a Kafka producer.
func (c *call) partitions(create bool) (int32, error) {
	if t, ok := c.node.Image().Topic(c.topic); ok {
		return int32(len(t.Partitions)), nil
	}
	req := &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: &c.topic}}}
	req.AllowAutoTopicCreation = create && c.node.Config().AutoCreateTopics && !config.InternalTopic(c.topic) &&
		(c.caller.Allows(kmsg.ACLOperationCreate, kmsg.ACLResourceTypeTopic, c.topic) ||
			c.caller.Allows(kmsg.ACLOperationCreate, kmsg.ACLResourceTypeCluster, access.ClusterName))
	resp, err := c.session.client.Do(c.ctx, clientlib.Operation{Request: req, Target: proto.Any(),
		Refused: func(r kmsg.Response) errcode.Code {
			if topics := r.(*kmsg.MetadataResponse).Topics; req.AllowAutoTopicCreation && len(topics) > 0 {
				return errcode.Code(topics[0].ErrorCode) // retry until the new topic is visible
			}
			return errcode.None
		}})
	if err != nil {
		return 0, err
	}
	if topics := resp.(*kmsg.MetadataResponse).Topics; len(topics) > 0 && len(topics[0].Partitions) > 0 {
		return int32(len(topics[0].Partitions)), nil
	}
	return 0, errorf(codeTopicNotFound, "Topic %s not found; create it with odradek topic create.", c.topic)
}

func (c *call) checkPartition(partition *int32, count int32) error {
	if partition != nil && (*partition < 0 || *partition >= count) {
		return errorf(codePartitionNotFound, "Partition %d not found; the topic %s has the partitions 0 to %d.",
			*partition, c.topic, count-1)
	}
	return nil
}
