package quorum

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"odradek/core/record"
	"odradek/internal/testkit/explore"
	"odradek/internal/testkit/need"
)

// TestExhaustiveQuorum requires at most one leader in each epoch, and that committed records never diverge. It searches
// three static voters after a first election. Each leader writes the record that begins its epoch. A fault is a delayed
// or repeated message or disk write, a crash, or another election, from which one voter may be cut off.
func TestExhaustiveQuorum(t *testing.T) {
	for _, c := range []struct {
		name   string
		logs   [3]string // the epoch of each record
		faults int
	}{
		{"empty logs", [3]string{}, need.Count(1, 2)},
		{"diverged logs", [3]string{"111", "1", "12"}, 2}, // as in figure 8 of the Raft paper
	} {
		t.Run(c.name, func(t *testing.T) {
			s := quorumState{cutOff: record.NoNode}
			for id, log := range c.logs {
				s.voters[id] = explore.NewComponent(func() *voterActor { return newVoterActor(record.NodeID(id), log) })
				s.deliver(events[id][crash])
			}
			s.net.Flush(s.deliver)
			s.net.Faults = c.faults
			if need.IsShort() {
				s.net.Faults = 1
			}
			s.net.Faults++ // for the first election
			explore.Search[quorumState]{Start: s, Steps: quorumState.steps, Check: quorumState.check}.Run(t)
		})
	}
}

type quorumState struct {
	voters    [3]*explore.Component[*voterActor, message]
	net       explore.Network[message]
	cutOff    record.NodeID
	leaders   [10]uint8 // for each epoch, one bit for each node that has led it
	committed string    // the epoch of each record that a node has shown as committed
}

func (s quorumState) steps(step explore.Step[quorumState]) {
	type state = quorumState
	explore.Deliveries(s, step, func(s *state) *explore.Network[message] { return &s.net }, (*state).deliver)
	if s.net.Faults == 0 || !s.net.Idle() {
		return
	}
	for id := range record.NodeID(3) {
		step(func(s *state) { s.net.Faults--; s.deliver(events[id][crash]) }, "crash and restart", id)
		for cutOff := record.NoNode; cutOff < 3; cutOff++ {
			if cutOff != id {
				step(func(s *state) { s.elect(id, cutOff) }, "election timeout on", id, "; cut off:", cutOff)
			}
		}
	}
}

// elect lets the voters that can reach each other lose their leader. Only one of them gets its pre-votes through.
func (s *quorumState) elect(candidate, cutOff record.NodeID) {
	s.net.Faults--
	s.cutOff = cutOff
	behind := false
	for id := range record.NodeID(3) {
		if id != cutOff && id != candidate {
			s.deliver(events[id][silentTimeout])
			behind = behind || s.voters[candidate].Actor.q.Epoch() < s.voters[id].Actor.q.Epoch()
		}
	}
	if behind { // its first attempt only tells the candidate the current epoch
		s.deliver(events[candidate][timeout])
		s.net.Flush(s.deliver)
	}
	s.deliver(events[candidate][timeout])
}

func (s *quorumState) deliver(m *message) {
	var sent []*message
	s.voters[m.to], sent = s.voters[m.to].Receive(m)
	for _, m := range sent {
		if m.from == m.to || m.from != s.cutOff && m.to != s.cutOff {
			s.net.Send(m)
		} else if m.request != nil {
			s.net.Send(explore.Intern(message{from: m.to, to: m.from, id: m.id}))
		}
	}
	v := s.voters[m.to].Actor
	if v.q.Role() == Leader {
		s.leaders[v.q.Epoch()] |= 1 << m.to
	}
	if strings.HasPrefix(v.committed(), s.committed) {
		s.committed = v.committed()
	}
}

func (s quorumState) check() error {
	if epoch := slices.IndexFunc(s.leaders[:], func(set uint8) bool { return set&(set-1) != 0 }); epoch >= 0 {
		return fmt.Errorf("epoch %d has two leaders", epoch)
	}
	copies := 0
	for id, voter := range s.voters {
		v := voter.Actor
		if !strings.HasPrefix(s.committed, v.committed()) {
			return fmt.Errorf("node %d has committed %q, and another node %q", id, v.committed(), s.committed)
		}
		if strings.HasPrefix(v.log[:v.synced], s.committed) {
			copies++
		}
	}
	if copies < 2 { // otherwise a power loss and an election lose the records
		return fmt.Errorf("%q is committed, but only %d voters have it on disk", s.committed, copies)
	}
	return nil
}

func (s quorumState) String() (text string) {
	for _, voter := range s.voters {
		v := voter.Actor
		text += fmt.Sprintf("%v in epoch %d with %q; ", v.q.Role(), v.q.Epoch(), v.log)
	}
	return text + fmt.Sprintf("committed %q", s.committed)
}
