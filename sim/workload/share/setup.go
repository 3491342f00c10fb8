package share

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/sim/clock"
	"odradek/sim/oracle/sharecheck"
	"odradek/sim/requests"
)

const retryPause = 100 * clock.Millisecond

type setting struct {
	name  string
	value any
}

// setUp creates the guest's ACL, the topics and the group configs. It creates the source topic last, so that a broker
// that knows this topic also knows the ACL and the group configs.
func (o *operator) setUp() {
	if !o.opt.Guest {
		o.createTopicsAndGroups()
		return
	}
	req := &kmsg.CreateACLsRequest{Creations: []kmsg.CreateACLsRequestCreation{{Principal: "User:" + guest, Host: "*",
		ResourceType: kmsg.ACLResourceTypeGroup, ResourceName: o.opt.Groups[0].ID, Operation: kmsg.ACLOperationRead,
		ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral, PermissionType: kmsg.ACLPermissionTypeAllow}}}
	o.retryUntilSuccess(req, func(r kmsg.Response) bool {
		return r.(*kmsg.CreateACLsResponse).Results[0].ErrorCode == 0
	}, o.createTopicsAndGroups)
}

func (o *operator) createTopicsAndGroups() {
	policy := "delete"
	if o.opt.Compacted {
		policy = "compact,delete"
	}
	configure := func() {
		o.configureGroups(func() {
			o.createTopic(sharecheck.SourceTopic, o.partitionCount, o.awaitTopic, "cleanup.policy", policy,
				"min.cleanable.dirty.ratio", "0.01", "internal.segment.bytes", fmt.Sprint(o.opt.SegmentBytes),
				"retention.bytes", fmt.Sprint(o.opt.RetentionBytes))
		})
	}
	if !slices.ContainsFunc(o.opt.Groups, func(g sharecheck.Group) bool { return g.DeadLetters }) {
		configure()
		return
	}
	o.createTopic(sharecheck.DeadLetterTopic, o.opt.DeadLetterPartitions, configure,
		"errors.deadletterqueue.group.enable", "true")
}

// retryUntilSuccess repeats a request until it succeeds.
func (o *operator) retryUntilSuccess(req kmsg.Request, succeeded func(kmsg.Response) bool, then func()) {
	o.call(proto.Operation{Request: req, Target: proto.Any()}, func(d *proto.Completion) {
		if d.Err == nil && succeeded(d.Response) {
			then()
			return
		}
		o.after(retryPause, func() { o.retryUntilSuccess(req, succeeded, then) })
	})
}

func (o *operator) createTopic(name string, partitions int32, then func(), configs ...string) {
	configs = append(configs, "min.insync.replicas", fmt.Sprint(o.opt.MinInsync))
	req := requests.CreateTopic(name, partitions, o.w.Opt.BrokerCount(), 1000, configs...)
	o.retryUntilSuccess(req, func(r kmsg.Response) bool {
		code := errcode.Code(r.(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode)
		return code == errcode.None || code == errcode.TopicAlreadyExists
	}, then)
}

func (o *operator) awaitTopic() {
	req := &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: new(sharecheck.SourceTopic)}}}
	o.retryUntilSuccess(req, func(r kmsg.Response) bool {
		o.topicID = r.(*kmsg.MetadataResponse).Topics[0].TopicID
		return o.topicID != [16]byte{}
	}, func() {
		o.startClients()
		o.wait()
	})
}

func (o *operator) configureGroups(then func()) {
	req := kmsg.NewPtrIncrementalAlterConfigsRequest()
	for _, g := range o.opt.Groups {
		resource := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeGroupConfig,
			ResourceName: g.ID}
		for _, s := range groupSettings(g) {
			resource.Configs = append(resource.Configs,
				kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: s.name, Value: new(fmt.Sprint(s.value))})
		}
		req.Resources = append(req.Resources, resource)
	}
	o.retryUntilSuccess(req, func(r kmsg.Response) bool {
		return !slices.ContainsFunc(r.(*kmsg.IncrementalAlterConfigsResponse).Resources,
			func(r kmsg.IncrementalAlterConfigsResponseResource) bool { return r.ErrorCode != 0 })
	}, then)
}

func groupSettings(g sharecheck.Group) []setting {
	ms := func(d clock.Time) int64 { return int64(d / clock.Millisecond) }
	list := []setting{{config.ShareLockDuration, ms(g.Lock)}, {config.ShareDeliveryLimit, g.DeliveryLimit},
		{config.ShareMaxLocks, g.Window}, {config.ShareOffsetReset, g.OffsetReset}, {config.ShareRenew, !g.NoRenewal},
		{config.ShareBackoff, ms(g.Backoff)}, {config.ShareBackoffMax, ms(g.BackoffMax)},
		{config.ShareDeliveryDelay, ms(g.Delay)}}
	if g.ReadCommitted {
		list = append(list, setting{config.ShareIsolation, "read_committed"})
	}
	if g.WindowUnfinished {
		list = append(list, setting{config.ShareWindow, "unfinished"})
	}
	if g.DeadLetters {
		list = append(list, setting{config.ShareDeadLetterTopic, sharecheck.DeadLetterTopic},
			setting{config.ShareDeadLetterCopy, g.CopyRecords},
			setting{config.ShareDeadLetterRequired, g.DeadLettersRequired})
	}
	return list
}
