package controller

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"testing"

	"odradek/core/config"
	"odradek/core/controller/demotion"
	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/internal/testkit/explore"
	"odradek/internal/testkit/need"
)

// electionCase is one search. Its steps are in exhaustivesteps_test.go.
type electionCase struct {
	name    string
	brokers int
	elr     bool
	fsync   bool
	reports bool // the brokers report their logs, so that the controller can verify them
	events  []events
}

// TestExhaustiveElections requires that a cleanly elected leader has every committed record. It searches one partition
// with three replicas and min.insync.replicas=2. In every case, brokers are fenced, unfenced and crash, and the leader
// proposes any ISR. Each case adds other events. The long form has no bound on steps, except in the last three
// cases.
func TestExhaustiveElections(t *testing.T) {
	depth := need.Count(5, 0)
	if need.IsShort() {
		depth = 3
	}
	for _, c := range []electionCase{
		{name: "properties", elr: true, events: []events{minInsyncChanges, uncleanElections}},
		{name: "fsync", elr: true, events: []events{fsyncChanges}},
		{name: "restarts", elr: true, fsync: true, events: []events{restarts, lateProposals, failovers}},
		{name: "without ELR", events: []events{restarts, elrChanges}},
		{name: "disks", elr: true, fsync: true, events: []events{diskFailures}},
		{name: "fitness", elr: true, events: []events{unfitBrokers}},
		{name: "reassignments", elr: true, events: []events{reassignments}},
	} {
		t.Run(c.name, func(t *testing.T) { c.search(t, depth) })
	}
	t.Run("restores", func(t *testing.T) {
		electionCase{elr: true, fsync: true, reports: true, events: []events{restores, failovers}}.search(t,
			cmp.Or(depth, 6))
	})
	all := []events{minInsyncChanges, uncleanElections, fsyncChanges, restarts, lateProposals, failovers, elrChanges,
		diskFailures, unfitBrokers, reassignments}
	t.Run("all events", func(t *testing.T) {
		need.Slow(t)
		electionCase{elr: true, events: all}.search(t, need.Count(3, 4))
	})
	t.Run("four brokers", func(t *testing.T) {
		need.Long(t)
		electionCase{brokers: 4, elr: true, events: []events{reassignments, minInsyncChanges}}.search(t, 5)
	})
}

// brokerSet has one bit for each broker ID.
type brokerSet uint8

func setOf(ids ...record.NodeID) (set brokerSet) {
	for _, id := range ids {
		set |= 1 << id
	}
	return set
}

func (s brokerSet) has(id record.NodeID) bool { return s&setOf(id) != 0 }

func (s brokerSet) members() []record.NodeID {
	return slices.DeleteFunc(nodes(1, 2, 3, 4), func(id record.NodeID) bool { return !s.has(id) })
}

// electionState is the controller, and the truth about the replicas, which the controller cannot see.
type electionState struct {
	world
	of         *electionCase
	complete   brokerSet // the replicas that have every committed record
	unsynced   brokerSet // the replicas that lose committed records in a crash
	unverified brokerSet // the brokers that have crashed, and have not been in the ISR since
	full       brokerSet // the brokers that report full disks
	restored   bool      // a disk was restored from a snapshot, which happens at most once
	elrChanged bool
	failure    string
}

func (c electionCase) search(t *testing.T, depth int) {
	c.brokers = max(c.brokers, 3)
	s := electionState{world: *newWorld(t, c.elr), of: &c, complete: setOf(1, 2, 3)}
	s.s.Next = 10 // the epoch before a broker's must not be -1, which matches any epoch
	for _, id := range s.brokers() {
		s.start(id, false)
		s.beat(id, nil)
	}
	s.topic("t", on(1, 2, 3), set("flush.messages", map[bool]string{true: "1", false: "100"}[c.fsync]))
	s.configure(image.ResourceBroker, "", config.MinInsync, "2")
	for _, id := range nodes(1, 2, 3) {
		s.assign("t", id, record.UUID{8, byte(id)})
	}
	s.commit()
	explore.Search[electionState]{Start: s, Depth: depth, Key: electionState.key, Check: electionState.check,
		Steps: func(s electionState, step explore.Step[electionState]) {
			offer := func(do func(*electionState), name ...any) {
				step(func(s *electionState) { s.apply(do) }, name...)
			}
			basicEvents(&s, offer)
			for _, more := range c.events {
				more(&s, offer)
			}
		}}.Run(t)
}

func (s *electionState) brokers() []record.NodeID { return nodes(1, 2, 3, 4)[:s.of.brokers] }

// apply runs one event on a copy of the controller, and judges the election that it causes.
func (s *electionState) apply(event func(*electionState)) {
	state, sessions := *s.s, *s.s.Sessions
	sessions.heard, sessions.leaves = maps.Clone(sessions.heard), maps.Clone(sessions.leaves)
	sessions.reports, sessions.histories = maps.Clone(sessions.reports), maps.Clone(sessions.histories)
	sessions.full, sessions.detector = slices.Clone(sessions.full), demotion.Detector{}
	state.Sessions, s.s = &sessions, &state
	event(s)
	p := s.partition("t")
	if p.Leader != record.NoNode && !s.complete.has(p.Leader) {
		allowed := s.property("unclean.leader.election.enable") == "true" || s.complete == 0 || s.elrChanged
		if p.RecoveryState == 0 || !allowed {
			s.failure = fmt.Sprintf("leader %d lacks committed records", p.Leader)
			return
		}
		s.complete = setOf(p.Leader)
	}
	s.commit()
}

// commit lets the leader commit a record if its ISR is large enough. It always does so, because that leaves the fewest
// complete replicas.
func (s *electionState) commit() {
	p := s.partition("t")
	s.complete &= setOf(p.Replicas...)
	if s.property("flush.messages") != "1" {
		s.unsynced = setOf(s.brokers()...)
	}
	if p.Leader == record.NoNode {
		return
	}
	s.unverified &^= setOf(p.Isr...)
	factor := len(p.Replicas)
	if len(p.Elr) == 0 {
		factor -= len(p.Adding)
	}
	if minISR, _ := strconv.Atoi(s.property(config.MinInsync)); len(p.Isr) >= min(minISR, factor) {
		s.complete &= setOf(p.Isr...)
	}
}

// property returns the topic's value of a property, or else the cluster's.
func (s *electionState) property(name string) string {
	own, _ := s.img.ConfigValue(image.ResourceTopic, "t", name)
	cluster, _ := s.img.ConfigValue(image.ResourceBroker, "", name)
	return cmp.Or(own, cluster)
}

func (s electionState) check() error {
	if s.failure != "" {
		return errors.New(s.failure)
	}
	// The purpose of the ELR is that any complete replica can lead. An election may still wait for reports.
	p := s.partition("t")
	if p.Leader != record.NoNode || !s.of.elr || s.elrChanged || s.of.reports {
		return nil
	}
	for _, id := range s.complete.members() {
		if b, ok := s.img.Broker(id); ok && active(b) && image.DirOnline(p.DirectoryOf(id), b.LogDirs) {
			return fmt.Errorf("the partition is offline, although replica %d is complete and available", id)
		}
	}
	return nil
}

// key omits epochs, offsets and times, because only their order matters. It also omits the order of the ISR and the
// ELR, because an election follows the order of the replicas.
func (s electionState) key() uint64 {
	p := *s.partition("t")
	var brokers []uint64
	for b := range s.img.Brokers() {
		var report evidence.Report
		all := s.s.Sessions.reports[b.ID]
		for _, r := range all.of {
			report = evidence.Report{End: r.End, Unverified: r.Unverified,
				LeaderEpoch: min(p.LeaderEpoch-r.LeaderEpoch, 1)}
		}
		demoted, _ := s.img.ConfigValue(image.ResourceBroker, strconv.Itoa(int(b.ID)), config.DemotedKey)
		brokers = append(brokers, explore.Hash(b.ID, b.Fenced, b.InControlledShutdown, len(b.LogDirs), demoted,
			evidence.Level(b.Features), all.epoch == b.Epoch, report.End, report.Unverified, report.LeaderEpoch,
			s.s.Sessions.full.Contains(b.ID, p.DirectoryOf(b.ID))))
	}
	return explore.Hash(p.Replicas, p.Directories, p.Leader, p.RecoveryState, [...]brokerSet{setOf(p.Isr...),
		setOf(p.Elr...), setOf(p.LastKnownElr...), setOf(p.Unflushed...), setOf(p.Adding...), setOf(p.Removing...),
		s.complete, s.unsynced, s.unverified, s.full}, brokers, s.restored, s.elrChanged, s.failure,
		s.img.Feature(image.EligibleLeaders), s.img.Config(image.ResourceTopic, "t"),
		s.img.Config(image.ResourceBroker, ""))
}

func (s electionState) String() string {
	p := s.partition("t")
	return fmt.Sprintf("replicas %v, leader %d, ISR %v, ELR %v, last known %v; complete: %v", p.Replicas, p.Leader,
		p.Isr, p.Elr, p.LastKnownElr, s.complete.members())
}
