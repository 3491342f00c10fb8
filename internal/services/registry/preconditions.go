package registry

import (
	"context"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/internal/services/registry/state"
)

// prepareWrite creates the topic if necessary, and checks that a write is safe. A *state.Error is a permanent
// rejection.
func (s *Store) prepareWrite(ctx context.Context) error {
	if err := s.checkYieldGroup(ctx); err != nil {
		return err
	}
	name, metadata := s.cfg.Topic, s.node.Image()
	topic, exists := metadata.Topic(name)
	if !exists {
		if err := s.writes.Admin().CreateSchemasTopic(ctx, s.nodeID, name); err != nil {
			return err
		}
		return fmt.Errorf("the new topic %s is not ready yet", name)
	}
	if len(topic.Partitions) > 1 {
		return state.Errorf(state.StoreError, "The topic %s has %d partitions, but the registry needs exactly one. "+
			"Run odradek schema export, set schema.registry.topic to a new name, and run odradek schema import.",
			name, len(topic.Partitions))
	}
	if policy, _ := metadata.ConfigValue(image.ResourceTopic, name, "cleanup.policy"); policy == "compact" {
		return nil
	}
	values, err := s.writes.Admin().TopicValues(ctx, []string{name},
		"cleanup.policy", "retention.ms", "retention.bytes")
	if v := values[name]; err == nil && strings.Contains(v["cleanup.policy"], "delete") &&
		(v["retention.ms"] != "-1" || v["retention.bytes"] != "-1") {
		return state.Errorf(state.StoreError, "The topic %s has cleanup.policy=%s, so retention would delete schemas. "+
			"Set cleanup.policy=compact on the topic.", name, v["cleanup.policy"])
	}
	return err
}

// checkYieldGroup rejects writes while another schema registry uses the topic, which it detects by the members of the
// group schema.registry.yield.group. That registry does not use conditional appends, so concurrent writes could
// conflict.
func (s *Store) checkYieldGroup(ctx context.Context) error {
	group := s.cfg.YieldGroup
	if _, exists := s.node.Image().Topic(config.GroupsTopic); !exists || group == "" {
		return nil // asking for the coordinator would create the offsets topic
	}
	described := func(response kmsg.Response) (code errcode.Code, members int) {
		for _, g := range response.(*kmsg.DescribeGroupsResponse).Groups {
			code, members = errcode.Code(g.ErrorCode), len(g.Members)
		}
		return code, members
	}
	response, err := s.writes.Do(ctx, clientlib.Operation{
		Request: &kmsg.DescribeGroupsRequest{Groups: []string{group}},
		Target:  proto.Coordinator(proto.GroupCoordinator, group),
		Refused: func(response kmsg.Response) errcode.Code { code, _ := described(response); return code },
	})
	if err != nil {
		return err
	}
	switch code, members := described(response); {
	case members > 0:
		return state.Errorf(state.NotPermitted, "This registry is read-only while another schema registry is a member "+
			"of the group '%s'. Send the change to that registry, or stop it. If it does not use the topic %s, set "+
			"schema.registry.yield.group to an empty value.", group, s.cfg.Topic)
	case code != errcode.None && code != errcode.GroupIDNotFound:
		return &proto.Error{Op: "DescribeGroups " + group, Partition: -1, Code: code}
	}
	return nil
}
