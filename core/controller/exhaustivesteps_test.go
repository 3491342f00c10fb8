package controller

import (
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/internal/testkit/explore"
)

// events offers one kind of step of TestExhaustiveElections.
type events func(s *electionState, step explore.Step[electionState])

func basicEvents(s *electionState, step explore.Step[electionState]) {
	p := s.partition("t")
	for _, id := range s.brokers() {
		b, registered := s.img.Broker(id)
		if registered && !b.Fenced {
			step(func(s *electionState) { s.silence(id) }, "fence", id)
		}
		if registered && (b.Fenced || s.of.reports || s.full.has(id)) {
			step(func(s *electionState) { s.beat(id, nil) }, "heartbeat of", id)
		}
		step(func(s *electionState) { s.crash(id, s.unsynced.has(id), false) }, "crash and restart", id)
	}
	if p.Leader == record.NoNode {
		return
	}
	for isr := range setOf(p.Replicas...) + 1 {
		if isr.has(p.Leader) && isr&^setOf(p.Replicas...) == 0 {
			step(func(s *electionState) { s.proposeCaughtUp(isr) }, "propose ISR", isr.members())
		}
	}
	if p.Leader != p.Replicas[0] {
		step(func(s *electionState) { s.elect(false) }, "preferred election")
	}
}

// proposeCaughtUp proposes an ISR whose members have caught up with the leader.
func (s *electionState) proposeCaughtUp(isr brokerSet) {
	code := s.alter("t", s.partition("t").Leader,
		func(_ *kmsg.AlterPartitionRequest, p *kmsg.AlterPartitionRequestTopicPartition) {
			p.LeaderRecoveryState = 0
		}, isr.members()...)
	if code != errcode.None && code != errcode.NewLeaderElected {
		return
	}
	joined := isr & setOf(s.partition("t").Isr...)
	s.complete |= joined
	if s.property("flush.messages") == "1" {
		s.unsynced &^= isr
	}
}

// start registers a new process of a broker.
func (s *electionState) start(id record.NodeID, clean bool, restored ...record.UUID) {
	s.s.Sessions.forget(id) // the session of the previous process has expired
	previous := int64(-1)
	if b, ok := s.img.Broker(id); ok && clean {
		previous = b.Epoch
	}
	if s.of.reports {
		s.reregister(id, restart{level: evidence.Unverified, restored: restored})
	} else if _, code := s.register(id, byte(s.s.Next), previous); code != errcode.None {
		panic("the registration failed: " + code.String())
	}
}

// crash restarts a broker without a clean shutdown. If evident is set, its directories show that they were restored.
func (s *electionState) crash(id record.NodeID, losesRecords, evident bool) {
	// Without an ELR, the last member of the ISR stays in it whatever it has lost, as in Kafka.
	last := slices.Equal(s.partition("t").Isr, nodes(id)) && s.img.Feature(image.EligibleLeaders) == 0
	if losesRecords && last {
		s.complete = setOf(id)
	} else if losesRecords {
		s.complete &^= setOf(id)
	}
	if s.of.reports {
		s.unverified |= setOf(id)
	}
	if evident {
		s.start(id, false, record.UUID{8, byte(id)})
	} else {
		s.start(id, false)
	}
}

// beat sends a heartbeat that describes the broker's disk truthfully. A complete log has one record more than others.
func (s *electionState) beat(id record.NodeID, change func(*kmsg.BrokerHeartbeatRequest)) {
	s.heartbeat(id, func(req *kmsg.BrokerHeartbeatRequest) {
		if s.full.has(id) {
			FullDirs{{id, image.DirUnassigned}}.Tag(&req.UnknownTags)
		}
		t, _ := s.img.Topic("t")
		if t != nil && s.of.reports && (t.Partitions[0].Leader == record.NoNode || s.unverified.has(id)) {
			p, r := t.Partitions[0], logTo(1, 0)
			if s.complete.has(id) {
				r.End++
			}
			r.ID, r.LeaderEpoch = stream.ID{Topic: t.ID}, p.LeaderEpoch
			r.Unverified, r.Witnesses = s.unverified.has(id), without(p.Replicas, id)
			evidence.EncodedReports{Bytes: evidence.AppendReport(nil, &r)}.AddTo(req)
		}
		if change != nil {
			change(req)
		}
	})
}

// configure sets a property. An empty value deletes it.
func (s *electionState) configure(kind image.ResourceType, name, key, value string) {
	change := step(key, set1, value)
	if value == "" {
		change.Op = remove
	}
	records, resp := s.s.IncrementalAlterConfigs(s.img, steps(kmsg.ConfigResourceType(kind), name, change))
	if s.take(records); resp.Resources[0].ErrorCode != 0 {
		panic("the change was rejected: " + *resp.Resources[0].ErrorMessage)
	}
}

// offerValues offers to change a property to each of the values.
func (s *electionState) offerValues(step explore.Step[electionState], kind image.ResourceType, name, key string,
	values ...string) {
	for _, value := range values {
		if current, _ := s.img.ConfigValue(kind, name, key); value != current {
			step(func(s *electionState) { s.configure(kind, name, key, value) },
				"set", key, "of", kmsg.ConfigResourceType(kind), name, "to", value)
		}
	}
}

func minInsyncChanges(s *electionState, step explore.Step[electionState]) {
	s.offerValues(step, image.ResourceTopic, "t", config.MinInsync, "", "1", "3")
	if own, _ := s.img.ConfigValue(image.ResourceTopic, "t", config.MinInsync); own == "" {
		s.offerValues(step, image.ResourceBroker, "", config.MinInsync, "1", "2")
	}
}

func uncleanElections(s *electionState, step explore.Step[electionState]) {
	s.offerValues(step, image.ResourceTopic, "t", "unclean.leader.election.enable", "", "true")
	if s.partition("t").Leader != record.NoNode {
		return
	}
	step(func(s *electionState) {
		s.elect(true)
		if p := s.partition("t"); p.RecoveryState != 0 && p.Leader != record.NoNode && !s.complete.has(p.Leader) {
			s.complete = setOf(p.Leader) // the operator has accepted the loss
		}
	}, "unclean election")
}

func fsyncChanges(s *electionState, step explore.Step[electionState]) {
	s.offerValues(step, image.ResourceTopic, "t", "flush.messages", "1", "100")
}

func elrChanges(s *electionState, step explore.Step[electionState]) {
	level := 1 - s.img.Feature(image.EligibleLeaders)
	step(func(s *electionState) {
		records, _ := s.update(int8(2-level), image.EligibleLeaders, int(level))
		s.take(records)
		s.elrChanged = true
	}, "set eligible.leader.replicas.version to", level)
}

func restarts(s *electionState, step explore.Step[electionState]) {
	for b := range s.img.Brokers() {
		step(func(s *electionState) { s.start(b.ID, true) }, "clean restart of", b.ID)
		if !b.Fenced {
			step(func(s *electionState) {
				s.beat(b.ID, func(req *kmsg.BrokerHeartbeatRequest) { req.WantShutdown = true })
			}, "controlled shutdown of", b.ID)
		}
	}
	if _, ok := s.img.Broker(1); ok {
		step(func(s *electionState) {
			records, _ := s.s.UnregisterBroker(s.img, &kmsg.UnregisterBrokerRequest{BrokerID: 1})
			s.take(records)
		}, "unregister 1")
	}
}

// lateProposals offers proposals that were true in an earlier epoch. Their new members have fallen behind since.
func lateProposals(s *electionState, step explore.Step[electionState]) {
	p := s.partition("t")
	if p.Leader == record.NoNode || setOf(p.Replicas...) == s.complete {
		return
	}
	behind := slices.IndexFunc(p.Replicas, func(id record.NodeID) bool { return !s.complete.has(id) })
	for i, epoch := range []string{"leader epoch", "partition epoch", "sender's epoch", "member's epoch"} {
		step(func(s *electionState) {
			s.alter("t", p.Leader, func(req *kmsg.AlterPartitionRequest, p *kmsg.AlterPartitionRequestTopicPartition) {
				p.LeaderRecoveryState = 0
				[]func(){func() { p.LeaderEpoch-- }, func() { p.PartitionEpoch-- }, func() { req.BrokerEpoch-- },
					func() { p.NewEpochISR[1].BrokerEpoch-- }}[i]()
			}, p.Leader, p.Replicas[behind])
		}, "proposal with an old", epoch)
	}
}

func failovers(_ *electionState, step explore.Step[electionState]) {
	step(func(s *electionState) {
		s.s.Sessions.Begin(s.img, s.s.Now)
		s.take(s.s.UniteMinInsync(s.img))
		s.take(s.s.EmptyOutdatedELRs(s.img))
		s.take(s.s.Elect(s.img))
		records, _ := s.s.Rebalance(s.img)
		s.take(records)
	}, "new controller")
}

// diskFailures affects brokers 1 and 2.
func diskFailures(s *electionState, step explore.Step[electionState]) {
	p := s.partition("t")
	for _, id := range common(nodes(1, 2), p.Replicas) {
		if _, registered := s.img.Broker(id); !registered {
			continue
		}
		home := record.UUID{8, byte(id)}
		if p.DirectoryOf(id) != home {
			step(func(s *electionState) { s.assign("t", id, home) }, "assign the directory of", id)
			continue
		}
		step(func(s *electionState) {
			s.beat(id, func(req *kmsg.BrokerHeartbeatRequest) { req.OfflineLogDirs = [][16]byte{home} })
		}, "the directory fails on", id)
		step(func(s *electionState) {
			if s.assign("t", id, image.DirLost) == errcode.None {
				s.complete &^= setOf(id)
			}
		}, "discard the corrupt replica of", id)
	}
}

// unfitBrokers fills the disks of brokers 1 and 2, and puts broker 1 into maintenance.
func unfitBrokers(s *electionState, step explore.Step[electionState]) {
	for _, id := range nodes(1, 2) {
		step(func(s *electionState) { s.full ^= setOf(id); s.beat(id, nil) }, "fill or free the disk of", id)
	}
	s.offerValues(step, image.ResourceBroker, strconv.Itoa(1), config.DemotedKey, "", "true")
}

func reassignments(s *electionState, step explore.Step[electionState]) {
	targets := [][]int32{nil, {3}, {1, 2}, {1, 2, 3}} // nil cancels the reassignment
	if s.of.brokers == 4 {
		targets = [][]int32{nil, {4}, {4, 2, 3}, {1, 2, 3, 4}}
	}
	for _, target := range targets {
		step(func(s *electionState) { s.reassign(reassignmentRequest("t", 0, target)) }, "reassign to", target)
	}
}

// restores replaces one disk with an earlier snapshot. A snapshot of the previous process looks like a crash.
func restores(s *electionState, step explore.Step[electionState]) {
	for _, id := range s.brokers() {
		for _, evident := range []bool{false, true} {
			if !s.restored {
				step(func(s *electionState) { s.restored = true; s.crash(id, true, evident) },
					"restore the disk of", id, "from before its previous process:", evident)
			}
		}
	}
}
