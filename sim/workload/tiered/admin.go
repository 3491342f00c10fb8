package tiered

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/tier/tiermsg"
	"odradek/sim/oracle/tiercheck"
	"odradek/sim/requests"
	"odradek/sim/scenario"
)

// settingsOf returns the properties of a topic, as alternating keys and values.
func (r *run) settingsOf(topic string) []string {
	o, text, flush := r.opt, fmt.Sprint, int64(1)
	if o.Relaxed {
		flush = 1 << 40
	}
	list := []string{"internal.segment.bytes", text(o.SegmentBytes), "min.insync.replicas", text(o.MinInsync),
		"unclean.leader.election.enable", text(o.Unclean), "flush.messages", text(flush)}
	if topic == tableTopic {
		return append(list, "cleanup.policy", "compact", "min.cleanable.dirty.ratio", "0.01",
			"delete.retention.ms", "0")
	}
	list = append(list, "retention.bytes", text(o.RetentionBytes), "retention.ms", text(o.RetentionMs))
	if topic == plainTopic {
		return list
	}
	if o.LagMs != 0 {
		list = append(list, "remote.copy.lag.ms", text(o.LagMs), "remote.copy.lag.bytes", text(o.LagBytes))
	}
	return append(list, "remote.storage.enable", "true", "local.retention.bytes", text(o.LocalBytes),
		"local.retention.ms", text(o.LocalMs))
}

// lag returns the effective upload lag. A configured lag of -1 means the local retention limit, and a local limit of -2
// means the total retention limit.
func (r *run) lag() tiercheck.Lag {
	effective := func(lag, local, total int) int64 {
		switch {
		case lag >= 0:
			return int64(lag)
		case local == -2:
			return int64(total)
		}
		return int64(local)
	}
	o := r.opt
	return tiercheck.Lag{Ms: effective(o.LagMs, o.LocalMs, o.RetentionMs),
		Bytes: effective(o.LagBytes, o.LocalBytes, o.RetentionBytes)}
}

func (r *run) createTopic(s *script, name string) {
	partitions, configs := int32(1), r.settingsOf(name)
	if name == eventsTopic {
		partitions = r.opt.Partitions
	}
	s.Insist(func() bool {
		s.Call(proto.Any(), requests.CreateTopic(name, partitions, r.opt.Replicas, 1000, configs...))
		return len(r.check.Logs(name)) > 0
	})
}

func (r *run) deleteTopic(s *script, l *tiercheck.Log) {
	s.Insist(func() bool {
		s.Call(proto.Any(), requests.DeleteTopic(l.ID.Topic, 1000))
		_, exists := r.check.Image.TopicByID(l.ID.Topic)
		return !exists
	})
}

func (r *run) setTiering(s *script, l *tiercheck.Log, on bool) {
	l.Untiered = true
	s.Call(proto.Any(), requests.AlterTopic(l.Topic, "remote.storage.enable", fmt.Sprint(on),
		"remote.log.delete.on.disable", "true"))
}

// setCopyDisabled sets remote.log.copy.disable for the tiered topic. As in Kafka, a topic without uploads cannot have a
// separate local retention.
func (r *run) setCopyDisabled(s *script, disabled bool) {
	localBytes, localMs := r.opt.LocalBytes, r.opt.LocalMs
	if disabled {
		localBytes, localMs = -2, -2
	}
	s.Insist(func() bool {
		req := requests.AlterTopic(eventsTopic, "remote.log.copy.disable", fmt.Sprint(disabled),
			"local.retention.bytes", fmt.Sprint(localBytes), "local.retention.ms", fmt.Sprint(localMs))
		resp, _ := s.Call(proto.Any(), req).(*kmsg.IncrementalAlterConfigsResponse)
		return resp != nil && resp.Resources[0].ErrorCode == 0
	})
}

// leaderOf returns a partition's leader and epoch according to the newest metadata. ok is false if it has no leader.
func (r *run) leaderOf(l *tiercheck.Log) (target proto.Target, epoch int32, ok bool) {
	t, exists := r.check.Image.TopicByID(l.ID.Topic)
	if !exists {
		return target, 0, false
	}
	p := t.Partitions[l.ID.Partition]
	return proto.Broker(int32(p.Leader)), int32(p.LeaderEpoch), p.Leader != record.NoNode
}

// deleteRecords sends a DeleteRecords request, and reports whether the broker confirmed the deletion.
func (r *run) deleteRecords(s *script, l *tiercheck.Log, offset record.Offset) bool {
	target, _, ok := r.leaderOf(l)
	if !ok {
		return false
	}
	l.Asked = max(l.Asked, offset)
	req := requests.DeleteRecords(l.Topic, l.ID.Partition, int64(offset), 1000)
	resp, _ := s.Call(target, req).(*kmsg.DeleteRecordsResponse)
	if resp == nil || resp.Topics[0].Partitions[0].ErrorCode != 0 {
		return false
	}
	if !r.opt.Lossy() && !l.Untiered {
		r.deleted[l.ID] = max(r.deleted[l.ID], offset)
	}
	return true
}

// reassign reassigns a partition to random brokers.
func (r *run) reassign(s *script, l *tiercheck.Log) {
	var brokers []int32
	for i := range r.w.Opt.BrokerCount() {
		brokers = append(brokers, int32(i+1))
		j := s.rng.IntN(i + 1)
		brokers[i], brokers[j] = brokers[j], brokers[i]
	}
	s.Call(proto.Any(), requests.Reassign(l.Topic, l.ID.Partition, brokers[:r.opt.Replicas], 1000))
}

// manageTier sends a ManageTier request to one broker. It returns the response, or nil after an error.
func (s *script) manageTier(broker int, action tiermsg.Action) *tiermsg.ManageTierResponse {
	return s.manageTierWithOptions(broker, action, tiermsg.Options{})
}

func (s *script) manageTierWithOptions(
	broker int, action tiermsg.Action, o tiermsg.Options,
) *tiermsg.ManageTierResponse {
	return s.sendManageTier(broker, &tiermsg.ManageTierRequest{Action: action, AllTopics: true, Options: o})
}

func (s *script) sendManageTier(broker int, req *tiermsg.ManageTierRequest) *tiermsg.ManageTierResponse {
	resp, _ := s.Call(proto.Broker(int32(broker)), req).(*tiermsg.ManageTierResponse)
	if resp == nil || resp.ErrorCode != errcode.None {
		return nil
	}
	return resp
}

// everyBroker sends a ManageTier action to each broker, and reports whether all responses satisfy holds.
func (s *script) everyBroker(action tiermsg.Action, holds func(*tiermsg.ManageTierResponse) bool) bool {
	for broker := 1; broker <= s.w.Opt.BrokerCount(); broker++ {
		if resp := s.manageTier(broker, action); resp == nil || !holds(resp) {
			return false
		}
	}
	return true
}

// topics returns the topics that exist throughout a run.
func (r *run) topics() []string {
	if r.opt.Backup {
		return []string{eventsTopic, plainTopic, tableTopic}
	}
	return []string{eventsTopic}
}

// anyLog returns a random partition of one of the given topics, or nil.
func (r *run) anyLog(s *script, topics ...string) *tiercheck.Log {
	if logs := r.check.Logs(scenario.Pick(s.rng, topics...)); len(logs) > 0 {
		return scenario.Pick(s.rng, logs...)
	}
	return nil
}

// randomOffset returns a random offset in the inclusive range [from, to].
func (s *script) randomOffset(from, to record.Offset) record.Offset {
	return from + record.Offset(s.rng.N(uint64(max(to-from, 0)+1)))
}
