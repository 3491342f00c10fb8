package mirrored

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/internal/services/mirroring"
	"odradek/sim/scenario"
	"odradek/sim/workload"
)

// This file changes and reads the state that a mirror copies in addition to records.

const (
	appPrincipal = "User:app-" // the prefix of the principals whose ACLs are copied
	movedGroup   = pipelineGroup + "-moved"
	// Every topic is created with this value of segment.ms, which never changes.
	segmentMs = "500000000"
)

// changingConfigs are the topic configs that change during a run, with their defaults.
var changingConfigs = [][2]string{{"max.message.bytes", ""}, {"segment.jitter.ms", "0"}}

// copiesACLs reports whether both clusters have an authorizer.
func (r *run) copiesACLs() bool {
	authorizer := func(kv contract.KeyValue) bool { return kv.Key == "authorizer.class.name" }
	return slices.ContainsFunc(r.sides[0].w.Opt.Node, authorizer) &&
		slices.ContainsFunc(r.sides[1].w.Opt.Node, authorizer)
}

func (a *apps) administer(s *workload.Script) {
	for s.SleepUpTo(400 * millisecond); !a.stopping && a.inFaultPhase(); s.SleepUpTo(400 * millisecond) {
		scenario.Pick(s.Random(), a.changeConfig, a.changeACL, a.changeBatchGroup)(s)
	}
}

// sendChange sends a request that brokers forward to the controller. Without a response, it may still take effect.
func (x *side) sendChange(s *workload.Script, req kmsg.Request) {
	if s.Call(proto.Any(), req) == nil {
		x.changesSettleAt = x.now() + 3*second
	}
}

func (x *side) changeConfig(s *workload.Script) {
	key := scenario.Pick(s.Random(), changingConfigs...)
	change := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: key[0],
		Value: new(fmt.Sprint(1<<20 + s.Random().IntN(1000)))}
	if key[1] != "" && s.OneIn(2) {
		change.Op, change.Value = kmsg.IncrementalAlterConfigOpDelete, nil
	}
	x.sendChange(s, &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: ledgerTopic,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{change}}}})
}

func (x *side) changeACL(s *workload.Script) {
	principal := fmt.Sprint(appPrincipal, s.Random().IntN(2))
	switch {
	case !x.copiesACLs():
	case s.OneIn(2):
		x.sendChange(s, &kmsg.CreateACLsRequest{Creations: []kmsg.CreateACLsRequestCreation{{
			ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: ledgerTopic, Principal: principal, Host: "*",
			ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral, Operation: kmsg.ACLOperationRead,
			PermissionType: scenario.Pick(s.Random(), kmsg.ACLPermissionTypeAllow, kmsg.ACLPermissionTypeDeny)}}})
	default:
		x.sendChange(s, &kmsg.DeleteACLsRequest{Filters: []kmsg.DeleteACLsRequestFilter{{
			ResourceType: kmsg.ACLResourceTypeAny, ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
			Principal: &principal, Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny}}})
	}
}

// changeBatchGroup advances, resets or deletes the group that only the cluster's current applications use.
func (x *side) changeBatchGroup(s *workload.Script) {
	if s.OneIn(3) {
		s.Call(proto.Coordinator(proto.GroupCoordinator, x.batchGroup),
			&kmsg.DeleteGroupsRequest{Groups: []string{x.batchGroup}})
		return
	}
	x.commitWithoutEpoch(s, x.batchGroup, record.Offset(s.Random().N(uint64(x.model.Logs(ledgerTopic)[0].End)+1)))
}

// commitWithoutEpoch commits an offset of the ledger's first partition, and reports whether it is acknowledged.
func (x *side) commitWithoutEpoch(s *workload.Script, group string, offset record.Offset) bool {
	req := &kmsg.OffsetCommitRequest{Group: group, Generation: -1, Topics: []kmsg.OffsetCommitRequestTopic{{
		Topic: ledgerTopic, TopicID: x.model.Logs(ledgerTopic)[0].ID.Topic,
		Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: int64(offset), LeaderEpoch: -1}}}}}
	code := func(r kmsg.Response) errcode.Code { // makes the client rediscover a coordinator that has moved
		return errcode.Code(r.(*kmsg.OffsetCommitResponse).Topics[0].Partitions[0].ErrorCode)
	}
	s.Do(proto.Operation{Request: req, Target: proto.Coordinator(proto.GroupCoordinator, group), MaxVersion: -1,
		Timeout: int64(2 * second), Refused: code})
	resp := s.Await().Response
	return resp != nil && code(resp) == errcode.None
}

// settings describes the changing configs and the applications' ACLs in the newest metadata. On the source, a
// broker's default counts too, because a mirror copies one that differs from Kafka's.
func (x *side) settings(role mirroring.Side) string {
	var list []string
	for _, key := range changingConfigs {
		value, ok := x.model.Image.ConfigValue(image.ResourceTopic, ledgerTopic, key[0])
		if !ok && role == mirroring.Source && key[0] == "segment.jitter.ms" {
			defaults, _ := config.StoredTopic(x.w.Nodes[0].Cfg.At(x.model.Image), nil)
			value, ok = fmt.Sprint(defaults.SegmentJitterMs), true
		}
		if ok && value != key[1] {
			list = append(list, key[0]+"="+value)
		}
	}
	for acl := range x.model.Image.ACLs() {
		if strings.HasPrefix(acl.Principal, appPrincipal) {
			list = append(list, fmt.Sprint(acl.Principal, " ", kmsg.ACLPermissionType(acl.PermissionType)))
		}
	}
	slices.Sort(list)
	return fmt.Sprint(slices.Compact(list))
}

// ledgerOffset returns a group's offset of the ledger's first partition, or NoOffset.
func (x *side) ledgerOffset(s *workload.Script, group string) record.Offset {
	if o, ok := x.groupOffsets(s, group)[x.model.Logs(ledgerTopic)[0]]; ok {
		return o.offset
	}
	return record.NoOffset
}
