package workload

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/sim/cluster"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
)

// A subscriber of the consumer protocol (KIP-848) only sends heartbeats. Its epoch stands for the generation. What it is
// to give up it gives up at once or later, and a lost answer has it say everything again.

// heartbeats is the next thing that it says.
func (m *subscriber) heartbeats(restless bool) kmsg.Request {
	switch {
	case m.generation > 0 && restless && m.rng.IntN(m.opt.Restless) == 0:
		m.again = m.c.W.Now + Time(m.rng.N(uint64(3*Second))) // it comes back late, perhaps too late
		return nil
	case m.generation > 0 && restless && m.rng.IntN(m.opt.Restless) == 0:
		epoch := int32(-1)
		if m.opt.Instance != "" {
			epoch -= int32(m.rng.IntN(2))
		}
		req := m.report(epoch)
		m.forget()
		return req
	case restless && m.rng.IntN(m.opt.Restless) == 0:
		m.forget()
		m.again = m.c.W.Now + Time(m.rng.N(uint64(Second)))
		return nil
	case restless && m.rng.IntN(m.opt.Restless/2) == 0, !restless && m.pattern == findsNothing:
		m.subscribe(restless)
	}
	if m.id == "" {
		if m.lives++; m.rng.IntN(2) == 0 {
			m.subscribe(restless)
		}
		m.id = fmt.Sprintf("%s life %d", m.name, m.lives)
	}
	if m.wants != nil && (!restless || m.rng.IntN(3) > 0) {
		m.owned, m.wants, m.told = *m.wants, nil, false
	}
	req := m.report(max(m.generation, 0))
	if m.generation <= 0 || !m.told {
		req.RebalanceTimeoutMillis, req.SubscribedTopicNames,
			req.SubscribedTopicRegex = int32(m.opt.Rebalance/Millisecond), []string{}, &m.pattern
		if m.pattern == "" {
			req.SubscribedTopicNames = m.reads()
		}
		if m.crew.opt.Assignor != "" {
			req.ServerAssignor = &m.crew.opt.Assignor
		}
		req.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
		for _, t := range byTopic(m.owned) {
			id, _ := m.c.W.topicID(t.Topic)
			req.Topics = append(req.Topics, kmsg.ConsumerGroupHeartbeatRequestTopic{TopicID: id, Partitions: t.Partitions})
		}
	}
	return req
}

func (m *subscriber) report(epoch int32) *kmsg.ConsumerGroupHeartbeatRequest {
	req := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	req.SetVersion(1)
	req.Group, req.MemberID, req.MemberEpoch, req.InstanceID = m.crew.group, m.id, epoch, m.instance()
	return req
}

// findsNothing is a pattern of no topic.
const findsNothing = "nothing.*"

// subscribe draws how it says from now on what it reads: by names, or by one of several patterns,
// so that an old one may be nobody's any more. While it is restless it may read nothing.
func (m *subscriber) subscribe(restless bool) {
	m.told = false
	if m.pattern = scenario.Pick(&m.rng, "", "t.*", "t[0-9]+", findsNothing); !restless && m.pattern == findsNothing {
		m.pattern = ""
	}
	if m.pattern != "" && m.c.W.Mixed() { // the released main panics at a topic that only an old pattern finds
		m.pattern = "t.*"
	}
}

// reads are the names of all topics.
func (m *subscriber) reads() (names []string) {
	for i := range m.c.W.Opt.Topics {
		names = append(names, m.c.W.Opt.Topics[i].Name)
	}
	return names
}

// forget is that its process ends, or has left: the next one knows nothing of it.
func (m *subscriber) forget() {
	m.id, m.owned, m.wants, m.told = "", nil, nil, false
	m.outside()
	m.begins()
}

// judgeGroups has an oracle watch the groups of the world.
func (w *Driver) judgeGroups() {
	w.topicIDs = map[string][16]byte{}
	o := &w.Opt.Groups
	w.Groups = oracle.NewGroups(w.Findings(), w.WatchedNodes(), oracle.GroupRules{
		Partitions: o.Partitions, RetentionMs: o.RetentionMs, Deletes: o.Deletes, Relaxed: w.Opt.LosesGroups(),
		Transacts: w.Opt.Txns.Version > 0,
		TopicID: func(topic string) record.UUID {
			id, _ := w.topicID(topic)
			return id
		}})
}

// askGroup notes that a node is about to be asked for a group.
func (w *Driver) askGroup(n *cluster.Node, group string) oracle.Asked {
	if n.P == nil {
		return w.Groups.Ask(n.Self(), group, nil, nil)
	}
	return w.Groups.Ask(n.Self(), group, n.P.View.Image, n.P.CoreView().Coordinates())
}

func (w *Driver) topicID(name string) (id [16]byte, ok bool) {
	for _, n := range w.Nodes {
		if n.P != nil && n.P.View.Image != nil {
			if t, known := n.P.View.Image.Topic(name); known {
				w.topicIDs[name] = t.ID // it stays when no node runs
			}
		}
	}
	id, ok = w.topicIDs[name]
	return id, ok
}

func (m *subscriber) told848(asked *kmsg.ConsumerGroupHeartbeatRequest, a *kmsg.ConsumerGroupHeartbeatResponse) {
	if asked.MemberEpoch < 0 || asked.MemberID != m.id {
		return // of an earlier life
	}
	w := m.c.W
	code := errcode.Code(a.ErrorCode)
	if code == noSuchGroup && strings.Contains(orEmpty(a.ErrorMessage), "maximum size") { // of a classic group with more members than one of this protocol may have
		code = groupFull
	}
	switch code {
	case errcode.None:
	case errcode.NotCoordinator:
		m.stays, m.told = 0, false
		return
	case errcode.CoordinatorLoadInProgress, errcode.CoordinatorNotAvailable:
		m.told = false
		return
	case unreleasedInstance: // the one before has to be missed first; in the end one of two that live gives up
		m.dead = w.Phase != cluster.PhaseSafety && m.crew.lives(m.opt.Instance, m)
		return
	case unknownMember, fencedEpoch, noSuchGroup: // also when the whole group was deleted meanwhile
		m.owned, m.wants, m.told = nil, nil, false
		m.outside()
		return
	case fencedInstance:
		m.dead = w.Phase != cluster.PhaseSafety
		m.forget()
		return
	case groupFull:
		m.full = true
		m.forget()
		return
	default:
		w.Fail(cluster.Correctness, "answers", fmt.Sprintf("group %s: a heartbeat from %s in epoch %d returned the "+
			"unexpected error %s: %s",
			m.crew.group, m.id, asked.MemberEpoch, code, orEmpty(a.ErrorMessage)))
		return
	}
	m.generation, m.told, m.synced, m.full = a.MemberEpoch, true, true, false
	w.Groups.CheckConsumer(m.crew.group, m.id, a.MemberEpoch, m.asked.Call)
	if a.Assignment == nil {
		return
	}
	list := []proto.TopicPartition{}
	for _, t := range a.Assignment.Topics {
		for _, name := range m.reads() {
			if id, _ := w.topicID(name); id == t.TopicID {
				for _, p := range t.Partitions {
					list = append(list, proto.TopicPartition{Topic: name, Partition: p})
				}
			}
		}
	}
	if m.wants = nil; !slices.Equal(list, m.owned) {
		m.wants, m.again = &list, w.Now
	}
}

// Codes that only members of this protocol hear.
const (
	noSuchGroup        = errcode.GroupIDNotFound
	fencedEpoch        = errcode.FencedMemberEpoch
	unreleasedInstance = errcode.UnreleasedInstanceID
)

// lives reports whether another member with an instance id is in the group.
func (t *crew) lives(instance string, but *subscriber) bool {
	return slices.ContainsFunc(t.members, func(m *subscriber) bool { return m != but && m.opt.Instance == instance && !m.dead && m.generation > 0 })
}
