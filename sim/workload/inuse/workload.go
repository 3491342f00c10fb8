// Package inuse deletes a topic, a group and its offsets while transactions and consumers use them. The transactions
// also write to a lasting topic with retention or compaction, where they must stay atomic. Start reading at operate.
package inuse

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/base/prng"
	"odradek/sim/clock"
	"odradek/sim/cluster"
	"odradek/sim/requests"
	"odradek/sim/scenario"
	"odradek/sim/workload"
)

const (
	lastingTopic   = "lasting"
	transientTopic = cluster.TransientTopic
	readersGroup   = "transient-readers" // has members
	writersGroup   = "transient-writers" // has only transactional offsets
)

type run struct {
	workload.Defaults
	w   *workload.Driver
	rng prng.Source

	outcomes []outcome // of each transaction
	step     string    // what the run waits for, or "" when it has finished
}

// New returns the workload.
func New(w *workload.Driver) workload.Workload { return &run{w: w} }

func (r *run) Start() {
	if r.w.Opt.DeletesInUse {
		r.rng, r.step = scenario.Source(r.w.Opt.Seed, scenario.ForInUse), "the last transaction"
		r.w.LaunchScript(&r.rng, "deleter", r.operate)
	}
}

func (r *run) Pending() string {
	if r.step == "" {
		return ""
	}
	return "the clients of the topic " + lastingTopic + " are waiting for " + r.step
}

func (r *run) inFaultPhase() bool { return r.w.Phase == cluster.PhaseSafety }

func (r *run) now() int64 { return int64(r.w.Now) }

// operate starts the clients, and deletes what they use until the faults stop.
func (r *run) operate(s *workload.Script) {
	cleanup := scenario.Pick(s.Random(), "delete", "compact", "compact,delete")
	s.Insist(func() bool {
		r.create(s, lastingTopic, 1, "cleanup.policy", cleanup, "retention.bytes", "600", "retention.ms", "-1",
			"min.cleanable.dirty.ratio", "0.01")
		return r.partitions(lastingTopic) > 0
	})
	r.w.LaunchScript(&r.rng, "transient-writer", r.transact)
	protocol := scenario.Pick(s.Random(), classicProtocol, consumerProtocol)
	for range 2 {
		r.w.LaunchScript(&r.rng, "transient-reader", func(s *workload.Script) { r.consume(s, protocol) })
	}
	for ; r.inFaultPhase(); s.SleepUpTo(500 * clock.Millisecond) {
		if r.partitions(transientTopic) == 0 {
			r.create(s, transientTopic, int32(scenario.Between(s.Random(), 1, 3)))
			continue
		}
		scenario.Pick(s.Random(), r.deleteTopic, r.deleteTopic, r.deleteGroupState, r.deleteRecords)(s)
	}
}

// partitions returns the number of a topic's partitions in the newest metadata.
func (r *run) partitions(topic string) int {
	if img := r.w.NewestImage(); img != nil {
		if t, ok := img.Topic(topic); ok {
			return len(t.Partitions)
		}
	}
	return 0
}

func (r *run) create(s *workload.Script, topic string, partitions int32, configs ...string) {
	s.Call(proto.Any(), requests.CreateTopic(topic, partitions, min(3, r.w.Opt.BrokerCount()), 1000,
		append(configs, "internal.segment.bytes", "300", "flush.messages", "1")...))
}

// deleteTopic deletes the transient topic, in some cases during a reassignment.
func (r *run) deleteTopic(s *workload.Script) {
	if s.OneIn(3) {
		target := []int32{int32(scenario.Between(s.Random(), 1, r.w.Opt.BrokerCount()))}
		s.Call(proto.Any(), requests.Reassign(transientTopic, 0, target, 1000))
	}
	s.Insist(func() bool {
		s.Call(proto.Any(), &kmsg.DeleteTopicsRequest{TimeoutMillis: 1000,
			Topics: []kmsg.DeleteTopicsRequestTopic{{Topic: new(transientTopic)}}})
		return r.partitions(transientTopic) == 0
	})
}

func (r *run) deleteGroupState(s *workload.Script) {
	group := scenario.Pick(s.Random(), readersGroup, writersGroup)
	s.Call(proto.Coordinator(proto.GroupCoordinator, group), scenario.Pick[kmsg.Request](s.Random(),
		&kmsg.DeleteGroupsRequest{Groups: []string{group}},
		&kmsg.OffsetDeleteRequest{Group: group, Topics: []kmsg.OffsetDeleteRequestTopic{{Topic: transientTopic,
			Partitions: []kmsg.OffsetDeleteRequestTopicPartition{{}}}}}))
}

// deleteRecords deletes all records of a partition, including those of an open transaction.
func (r *run) deleteRecords(s *workload.Script) {
	if t, ok := r.w.NewestImage().Topic(transientTopic); ok && t.Partitions[0].Leader >= 0 {
		s.Call(proto.Broker(int32(t.Partitions[0].Leader)), requests.DeleteRecords(transientTopic, 0, -1, 1000))
	}
}
