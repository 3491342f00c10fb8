package streamsapp

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/sim/clock"
	"odradek/sim/scenario"
)

// operator creates the source topics. During the fault phase, it also sends requests that turn an empty streams group
// into a classic group, or that commit offsets before the group has any other record.
type operator struct{ actor }

func (a *application) startOperator() *operator {
	o := &operator{}
	o.launch(a, "app-operator", scenario.Source(a.driver.Opt.Seed, scenario.ForStreams+1))
	o.after(o.randomDelay(300*clock.Millisecond), o.createSources)
	return o
}

func (o *operator) createSources() {
	q := &kmsg.CreateTopicsRequest{TimeoutMillis: 400}
	for i, sub := range o.app.options.Subtopologies {
		if sub.Partitions > 0 {
			q.Topics = append(q.Topics, kmsg.CreateTopicsRequestTopic{Topic: sourceTopic(i),
				NumPartitions: sub.Partitions, ReplicationFactor: int16(o.app.driver.Opt.BrokerCount())})
		}
	}
	o.onResponse = func(resp kmsg.Response) {
		r, ok := resp.(*kmsg.CreateTopicsResponse)
		if ok && !slices.ContainsFunc(r.Topics, func(t kmsg.CreateTopicsResponseTopic) bool {
			return t.ErrorCode != 0 && errcode.Code(t.ErrorCode) != errcode.TopicAlreadyExists
		}) {
			o.sendClassicRequests()
		} else {
			o.after(o.randomDelay(200*clock.Millisecond), o.createSources)
		}
	}
	o.proc.Do(proto.Operation{Request: q, Target: proto.Any(), MaxVersion: -1, Timeout: int64(2 * requestTimeout)})
}

func (o *operator) sendClassicRequests() {
	again := func() { o.after(o.randomDelay(600*clock.Millisecond), o.sendClassicRequests) }
	switch {
	case !o.app.inFaultPhase():
	case o.oneIn(2):
		o.commit("", -1, "", sourceTopic(0), 0, again)
	default: // the coordinator stores a classic group before it returns a member ID, which is never used
		q := &kmsg.JoinGroupRequest{Group: groupID, SessionTimeoutMillis: 300, RebalanceTimeoutMillis: 300,
			ProtocolType: "consumer", Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "stream"}}}
		askCoordinator(&o.actor, q, -1, func(r *kmsg.JoinGroupResponse) int16 { return r.ErrorCode },
			func(*kmsg.JoinGroupResponse) { again() })
	}
}
