package mirrored

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/record"
	"odradek/sim/clock"
	"odradek/sim/cluster"
	"odradek/sim/requests"
	"odradek/sim/scenario"
	"odradek/sim/workload"
)

// injectDisruptions changes the topics of the applications' cluster, and slows or cuts the link to the other cluster,
// during the fault phase.
func (a *apps) injectDisruptions(s *workload.Script) {
	for s.SleepUpTo(600 * millisecond); !a.stopping && a.inFaultPhase(); s.SleepUpTo(600 * millisecond) {
		until := a.now() + clock.Time(s.Random().N(uint64(1500*millisecond)))
		switch choice := s.Random().IntN(10); {
		case a.opt.Unclean && a.burstProducer == 0 && a.other.model.Image.MirrorCount() > 0:
			a.replaceRecords(s)
		case choice == 0 && a.opt.LinkFaults:
			a.link.slowUntil = until
		case choice == 1 && a.opt.LinkFaults:
			a.link.cutUntil = until
		case choice == 2:
			a.other.launch("stray", a.other.runStrayTransaction)
		case choice == 3 && s.OneIn(3):
			a.addPartition(s)
		case choice == 4 && a.opt.Recreates && a.isPrimary():
			a.deleteTopic(s, ordersTopic)
			a.createTopic(s, ordersTopic)
		case choice >= 5 && choice <= 6 && a.opt.Deletes:
			a.deleteRecords(s)
		case choice == 7 && a.opt.Unclean:
			a.other.runAndWait(s, func(s *workload.Script) { a.other.forceUncleanElection(s, func() {}) })
		case choice >= 7 && a.opt.Unclean:
			a.replaceRecords(s)
		}
	}
}

// isPrimary reports whether the other cluster mirrors this one, and not the reverse.
func (x *side) isPrimary() bool { return x.other.apps == nil && x.model.Image.MirrorCount() == 0 }

func (x *side) replicas() int16 { return int16(x.w.Opt.BrokerCount()) }

// localSettings returns the topic properties that the mirror overrides.
func (x *side) localSettings() [][2]string {
	return [][2]string{{"flush.messages", "1"}, {"internal.segment.bytes", fmt.Sprint(x.opt.SegmentBytes)},
		{"min.cleanable.dirty.ratio", "0.01"}, {"min.insync.replicas", "1"}}
}

// tierSettings returns the properties that make a topic keep only its active segment on disk, if the cluster has an
// object store.
func (x *side) tierSettings() [][2]string {
	if !x.w.Opt.Tier.Enabled {
		return nil
	}
	return [][2]string{{"remote.storage.enable", "true"}, {"local.retention.bytes", "1"}}
}

func (x *side) createTopic(s *workload.Script, name string) {
	topic := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: 1, ReplicationFactor: x.replicas()}
	settings := append(x.localSettings(), [2]string{"segment.ms", segmentMs}, [2]string{"max.message.bytes", "1000000"})
	switch {
	case name == tableTopic:
		settings = append(settings, [2]string{"cleanup.policy", "compact"},
			[2]string{"delete.retention.ms", fmt.Sprint(x.opt.TombstonesMs)})
	case name == ordersTopic && x.opt.Deletes:
		settings = append(settings, [2]string{"retention.bytes", "600"})
	case name == ledgerTopic:
		topic.NumPartitions, settings = x.opt.Partitions, append(settings, x.tierSettings()...)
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
	id := x.topicID(name)
	s.Insist(func() bool {
		s.Call(proto.Any(), requests.DeleteTopic(id, 1000))
		_, exists := x.model.Image.TopicByID(id)
		return !exists
	})
}

func (x *side) addPartition(s *workload.Script) {
	s.Call(proto.Any(), requests.CreatePartitions(ledgerTopic, x.opt.Partitions+1, 1000))
}

func (x *side) deleteRecords(s *workload.Script) {
	l := x.anyLog(s, ordersTopic, ledgerTopic)
	if target, ok := x.leaderOf(l); ok {
		offset := max(l.End-record.Offset(s.Random().IntN(4)), 0)
		s.Call(target, requests.DeleteRecords(l.Topic, l.ID.Partition, int64(offset), 1000))
	}
}

// deleteUpToLocalEnds makes the source delete the offsets that this cluster has, in a few runs. If the logs have
// diverged, the source's log start offset can then lie inside a batch.
func (x *side) deleteUpToLocalEnds(s *workload.Script) {
	if !x.opt.Deletes || x.sides[0].w.Opt.Seed%16 != 15 {
		return
	}
	logs, source := x.model.Logs(ordersTopic), x.other
	source.runAndWait(s, func(s *workload.Script) {
		for i, l := range source.model.Logs(ordersTopic) {
			if target, ok := source.leaderOf(l); ok && i < len(logs) {
				s.Call(target, requests.DeleteRecords(l.Topic, l.ID.Partition, int64(logs[i].End), 1000))
			}
		}
	})
}

// raiseLeaderEpochs moves the leadership of the ledger's first partition many times, so that its leader epochs are far
// above those in the other cluster.
func (x *side) raiseLeaderEpochs(s *workload.Script) {
	for i := 0; i < 12 && x.w.Phase == cluster.PhaseSafety && x.replicas() > 1; i++ {
		s.SleepUpTo(100 * millisecond)
		t, ok := x.model.Image.Topic(ledgerTopic)
		if !ok {
			continue
		}
		var rotated []int32
		for _, id := range slices.Concat(t.Partitions[0].Replicas[1:], t.Partitions[0].Replicas[:1]) {
			rotated = append(rotated, int32(id))
		}
		s.Call(proto.Any(), requests.Reassign(ledgerTopic, 0, rotated, 1000))
		s.Call(proto.Any(), &kmsg.ElectLeadersRequest{TimeoutMillis: 1000,
			Topics: []kmsg.ElectLeadersRequestTopic{{Topic: ledgerTopic, Partitions: []int32{0}}}})
	}
}

// replaceRecords makes the source lose records that the mirror already has, and then writes other records at their
// offsets. In half of the cases, the link is cut and the mirror's copiers restart in the meantime, so that the mirror
// sees only the result.
func (a *apps) replaceRecords(s *workload.Script) {
	write := func(batches int) {
		for l := a.anyLog(s, ordersTopic); batches > 0 && l != nil; batches-- {
			a.burstProducer++
			a.produce(s, l, &producerState{id: 2*firstProducerID + a.burstProducer})
		}
	}
	a.burstProducer++
	a.forceUncleanElection(s, func() {
		write(2)
		if s.Sleep(50 * millisecond); s.OneIn(2) {
			a.link.cutUntil = a.now() + 5*second
			for _, running := range a.other.hosts { // any order: the hosts are independent
				running.generation = record.NoOffset
			}
		}
	})
	if s.Sleep(100 * millisecond); slices.Contains(a.model.Unclean, ordersTopic) {
		write(6)
	}
	a.link.cutUntil = a.now()
}

// forceUncleanElection crashes the followers of a partition. When they have left the ISR, it calls whileAlone, crashes
// the leader, and elects one of the former followers.
func (x *side) forceUncleanElection(s *workload.Script, whileAlone func()) {
	t, ok := x.model.Image.Topic(ordersTopic)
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
	whileAlone()
	crash(p.Leader, outage+500*millisecond)
	s.Within(outage+second, func() bool {
		if t, ok = x.model.Image.Topic(ordersTopic); !ok || t.Partitions[0].Leader != record.NoNode ||
			!x.inFaultPhase() {
			return !x.inFaultPhase()
		}
		if !slices.Contains(x.model.Unclean, ordersTopic) {
			x.model.Unclean = append(x.model.Unclean, ordersTopic)
			x.launch("election", x.repeatElection)
		}
		electUncleanly(s)
		return false
	})
}

// repeatElection repeats the unclean election if the faults have left the partition without a leader. If a leader
// crashes just after its unclean election, it appears to have been restored from a backup, because its predecessor had
// committed more records. The controller then waits for the operator.
func (x *side) repeatElection(s *workload.Script) {
	await(s, func() bool { return !x.inFaultPhase() })
	for s.Sleep(2 * second); !x.finished; s.Sleep(second) {
		if t, ok := x.model.Image.Topic(ordersTopic); ok && t.Partitions[0].Leader == record.NoNode {
			electUncleanly(s)
		}
	}
}

func electUncleanly(s *workload.Script) {
	s.Call(proto.Any(), &kmsg.ElectLeadersRequest{ElectionType: 1, TimeoutMillis: 1000,
		Topics: []kmsg.ElectLeadersRequestTopic{{Topic: ordersTopic, Partitions: []int32{0}}}})
}
