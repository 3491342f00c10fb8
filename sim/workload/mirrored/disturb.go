package mirrored

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/record"
	"odradek/sim/clock"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
	"odradek/sim/workload"
)

// disturb changes the topics of the applications' cluster, and the link to the other one, while there are faults.
func (a *apps) disturb(s *workload.Script) {
	for s.SleepUpTo(600 * millisecond); !a.stopping && a.faulty(); s.SleepUpTo(600 * millisecond) {
		until := a.now() + clock.Time(s.Random().N(uint64(1500*millisecond)))
		switch choice := s.Random().IntN(10); {
		case a.opt.Unclean && a.burstProducer == 0 && a.other.model.Image.MirrorCount() > 0:
			a.replaceRecords(s)
		case choice == 0 && a.opt.LinkFaults:
			a.link.slowUntil = until
		case choice == 1 && a.opt.LinkFaults:
			a.link.cutUntil = until
		case choice == 2:
			a.other.launch("stray", a.other.strayTransaction)
		case choice == 3 && s.OneIn(3):
			a.addPartition(s)
		case choice == 4 && a.opt.Recreates && a.primary():
			a.deleteTopic(s, orders)
			a.createTopic(s, orders)
		case choice >= 5 && choice <= 6 && a.opt.Deletes:
			a.deleteRecords(s)
		case choice == 7 && a.opt.Unclean:
			a.other.do(s, func(s *workload.Script) { a.other.loseLeader(s, func() {}) })
		case choice >= 7 && a.opt.Unclean:
			a.replaceRecords(s)
		}
	}
}

// primary reports whether the other cluster mirrors this one, and not the reverse.
func (x *side) primary() bool { return x.other.apps == nil && x.model.Image.MirrorCount() == 0 }

func (x *side) replicas() int16 { return int16(x.w.Opt.BrokerCount()) }

// localSettings are the topic properties that a mirror does not copy.
func (x *side) localSettings() [][2]string {
	return [][2]string{{"flush.messages", "1"}, {"internal.segment.bytes", fmt.Sprint(x.opt.SegmentBytes)},
		{"min.cleanable.dirty.ratio", "0.01"}, {"min.insync.replicas", "1"}}
}

func (x *side) createTopic(s *workload.Script, name string) {
	topic := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: 1, ReplicationFactor: x.replicas()}
	settings := x.localSettings()
	switch {
	case name == table:
		settings = append(settings, [2]string{"cleanup.policy", "compact"},
			[2]string{"delete.retention.ms", fmt.Sprint(x.opt.TombstonesMs)})
	case name == orders && x.opt.Deletes:
		settings = append(settings, [2]string{"retention.bytes", "600"})
	case name == ledger:
		topic.NumPartitions = x.opt.Partitions
	}
	for _, kv := range settings {
		topic.Configs = append(topic.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: kv[0], Value: &kv[1]})
	}
	s.Insist(func() bool {
		s.Call(proto.Any(), &kmsg.CreateTopicsRequest{Topics: []kmsg.CreateTopicsRequestTopic{topic},
			TimeoutMillis: 1000})
		return len(x.model.Logs(name)) > 0
	})
}

func (x *side) deleteTopic(s *workload.Script, name string) {
	id := x.model.Logs(name)[0].ID.Topic
	s.Insist(func() bool {
		s.Call(proto.Any(), &kmsg.DeleteTopicsRequest{Topics: []kmsg.DeleteTopicsRequestTopic{{TopicID: id}},
			TimeoutMillis: 1000})
		_, exists := x.model.Image.TopicByID(id)
		return !exists
	})
}

func (x *side) addPartition(s *workload.Script) {
	s.Call(proto.Any(), &kmsg.CreatePartitionsRequest{TimeoutMillis: 1000,
		Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: ledger, Count: x.opt.Partitions + 1}}})
}

func (x *side) deleteRecords(s *workload.Script) {
	l := x.anyLog(s, orders, ledger)
	if target, ok := x.leaderOf(l); ok {
		offset := max(l.End-record.Offset(s.Random().IntN(4)), 0)
		s.Call(target, &kmsg.DeleteRecordsRequest{TimeoutMillis: 1000, Topics: []kmsg.DeleteRecordsRequestTopic{{
			Topic: l.Topic, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{
				{Partition: l.ID.Partition, Offset: int64(offset)}}}}})
	}
}

// replaceRecords makes the source lose records that the mirror has, and write others at their offsets. In half of the
// cases, the mirror sees only the result, and its copiers have restarted meanwhile.
func (a *apps) replaceRecords(s *workload.Script) {
	write := func(batches int) {
		for l := a.anyLog(s, orders); batches > 0 && l != nil; batches-- {
			a.burstProducer++
			a.produce(s, l, &sequencer{id: 2*sharedProducer + a.burstProducer})
		}
	}
	a.burstProducer++
	a.loseLeader(s, func() {
		write(2)
		if s.Sleep(50 * millisecond); s.OneIn(2) {
			a.link.cutUntil = a.now() + 5*second
			for _, running := range a.other.hosts { // any order: the hosts are independent
				running.generation = record.NoOffset
			}
		}
	})
	if s.Sleep(100 * millisecond); slices.Contains(a.model.Unclean, orders) {
		write(6)
	}
	a.link.cutUntil = a.now()
}

// loseLeader crashes the followers of a partition. When they have left the ISR, it calls alone, crashes the leader
// instead, and elects one of them.
func (x *side) loseLeader(s *workload.Script, alone func()) {
	t, ok := x.model.Image.Topic(orders)
	if !ok || x.replicas() < 2 || x.w.Opt.Nodes[1].Voter || t.Partitions[0].Leader == record.NoNode {
		return
	}
	p, outage := t.Partitions[0], x.w.Opt.Session()+400*millisecond
	crash := func(id record.NodeID, downtime clock.Time) {
		if n := x.w.Nodes[id-1]; x.w.Phase == cluster.PhaseSafety && !x.w.Opt.Nodes[n.ID].Voter {
			x.w.Note(n.Name, "operator: the broker is killed")
			n.DownUntil = x.now() + downtime
			n.Strike(scenario.ProcessCrash)
		}
	}
	for _, id := range p.Replicas {
		if id != p.Leader {
			crash(id, outage)
		}
	}
	s.Sleep(outage - 200*millisecond)
	alone()
	crash(p.Leader, outage+500*millisecond)
	s.Within(outage+second, func() bool {
		if t, ok = x.model.Image.Topic(orders); !ok || t.Partitions[0].Leader != record.NoNode || !x.faulty() {
			return !x.faulty()
		}
		if !slices.Contains(x.model.Unclean, orders) {
			x.model.Unclean = append(x.model.Unclean, orders)
			x.launch("election", x.repeatElection)
		}
		electUncleanly(s)
		return false
	})
}

// repeatElection elects a leader again if the faults have left none. A leader that crashes just after its unclean
// election looks restored, because its predecessor has committed more, so the controller waits for the operator.
func (x *side) repeatElection(s *workload.Script) {
	await(s, func() bool { return !x.faulty() })
	for s.Sleep(2 * second); !x.finished; s.Sleep(second) {
		if t, ok := x.model.Image.Topic(orders); ok && t.Partitions[0].Leader == record.NoNode {
			electUncleanly(s)
		}
	}
}

func electUncleanly(s *workload.Script) {
	s.Call(proto.Any(), &kmsg.ElectLeadersRequest{ElectionType: 1, TimeoutMillis: 1000,
		Topics: []kmsg.ElectLeadersRequestTopic{{Topic: orders, Partitions: []int32{0}}}})
}
