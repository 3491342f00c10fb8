package workload

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/sim/cluster"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
)

// A member that uses the consumer protocol (KIP-848) sends only heartbeats, and its member epoch takes the place of the
// generation. It revokes partitions either immediately or later. After a lost response, it sends its full state again.

// nextHeartbeat returns the member's next request. If erratic is true, the member may also pause, leave or crash.
func (m *subscriber) nextHeartbeat(erratic bool) kmsg.Request {
	switch {
	case m.generation > 0 && erratic && m.rng.IntN(m.opt.Restless) == 0:
		// It resumes late, possibly after its session has expired.
		m.nextAt = m.client.W.Now + Time(m.rng.N(uint64(3*Second)))
		return nil
	case m.generation > 0 && erratic && m.rng.IntN(m.opt.Restless) == 0:
		epoch := int32(-1)
		if m.opt.Instance != "" {
			epoch -= int32(m.rng.IntN(2))
		}
		req := m.newHeartbeat(epoch)
		m.forget()
		return req
	case erratic && m.rng.IntN(m.opt.Restless) == 0:
		m.forget()
		m.nextAt = m.client.W.Now + Time(m.rng.N(uint64(Second)))
		return nil
	case erratic && m.rng.IntN(m.opt.Restless/2) == 0, !erratic && m.pattern == matchesNothing:
		m.subscribe(erratic)
	}
	if m.id == "" {
		if m.incarnations++; m.rng.IntN(2) == 0 {
			m.subscribe(erratic)
		}
		m.id = fmt.Sprintf("%s life %d", m.name, m.incarnations)
	}
	if m.target != nil && (!erratic || m.rng.IntN(3) > 0) {
		m.owned, m.target, m.upToDate = *m.target, nil, false
	}
	req := m.newHeartbeat(max(m.generation, 0))
	if m.generation <= 0 || !m.upToDate {
		req.RebalanceTimeoutMillis, req.SubscribedTopicNames,
			req.SubscribedTopicRegex = int32(m.opt.Rebalance/Millisecond), []string{}, &m.pattern
		if m.pattern == "" {
			req.SubscribedTopicNames = m.topicNames()
		}
		if m.group.opt.Assignor != "" {
			req.ServerAssignor = &m.group.opt.Assignor
		}
		req.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
		for _, t := range byTopic(m.owned) {
			id, _ := m.client.W.topicID(t.Topic)
			req.Topics = append(req.Topics, kmsg.ConsumerGroupHeartbeatRequestTopic{TopicID: id, Partitions: t.Partitions})
		}
	}
	return req
}

func (m *subscriber) newHeartbeat(epoch int32) *kmsg.ConsumerGroupHeartbeatRequest {
	req := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	req.SetVersion(1)
	req.Group, req.MemberID, req.MemberEpoch, req.InstanceID = m.group.group, m.id, epoch, m.instance()
	return req
}

// matchesNothing is a pattern that matches no topic.
const matchesNothing = "nothing.*"

// subscribe picks a new subscription: by name, or by one of several patterns, so that an old pattern may become unused.
// An erratic member may subscribe to nothing.
func (m *subscriber) subscribe(erratic bool) {
	m.upToDate = false
	if m.pattern = scenario.Pick(&m.rng, "", "t.*", "t[0-9]+", matchesNothing); !erratic &&
		m.pattern == matchesNothing {
		m.pattern = ""
	}
}

// topicNames returns the names of all topics.
func (m *subscriber) topicNames() (names []string) {
	for i := range m.client.W.Opt.Topics {
		names = append(names, m.client.W.Opt.Topics[i].Name)
	}
	return names
}

// forget resets the member after it has crashed or left. Its next process has no state.
func (m *subscriber) forget() {
	m.id, m.owned, m.target, m.upToDate = "", nil, nil, false
	m.resetGeneration()
	m.pickProtocol()
}

// startGroupOracle starts the record of the group coordinators.
func (w *Driver) startGroupOracle() {
	w.topicIDs = map[string][16]byte{}
	o := &w.Opt.Groups
	w.Groups = oracle.NewGroups(w.Findings(), oracle.GroupRules{
		Partitions: o.Partitions, RetentionMs: o.RetentionMs, Deletes: o.Deletes, Relaxed: w.Opt.LosesGroups(),
		Transacts: w.Opt.Txns.Version > 0})
}

// recordGroupRequest notifies the oracle that a node is about to receive a request for a group.
func (w *Driver) recordGroupRequest(n *cluster.Node, group string) oracle.GroupRequest {
	if n.P == nil {
		return w.Groups.Ask(n.Self(), group, nil)
	}
	return w.Groups.Ask(n.Self(), group, n.P.View.Image)
}

func (w *Driver) topicID(name string) (id [16]byte, ok bool) {
	for _, n := range w.Nodes {
		if n.P != nil && n.P.View.Image != nil {
			if t, known := n.P.View.Image.Topic(name); known {
				w.topicIDs[name] = t.ID // Cache the ID for times when no node is running.
			}
		}
	}
	id, ok = w.topicIDs[name]
	return id, ok
}

func (m *subscriber) onConsumerHeartbeat(
	req *kmsg.ConsumerGroupHeartbeatRequest, a *kmsg.ConsumerGroupHeartbeatResponse,
) {
	if req.MemberEpoch < 0 || req.MemberID != m.id {
		return // The response is for an earlier incarnation.
	}
	w := m.client.W
	code := errcode.Code(a.ErrorCode)
	// A classic group has more members than the consumer protocol allows.
	if code == noSuchGroup && strings.Contains(orEmpty(a.ErrorMessage), "maximum size") {
		code = groupFull
	}
	switch code {
	case errcode.None:
	case errcode.NotCoordinator:
		m.staleRequests, m.upToDate = 0, false
		return
	case errcode.CoordinatorLoadInProgress, errcode.CoordinatorNotAvailable:
		m.upToDate = false
		return
	// The previous member must time out first. After the faults, one of two live members with the same ID stops.
	case unreleasedInstance:
		m.fenced = w.Phase != cluster.PhaseSafety && m.group.hasInstance(m.opt.Instance, m)
		return
	case unknownMember, fencedEpoch, noSuchGroup: // This also happens if the group was deleted in the meantime.
		m.owned, m.target, m.upToDate = nil, nil, false
		m.resetGeneration()
		return
	case fencedInstance:
		m.fenced = w.Phase != cluster.PhaseSafety
		m.forget()
		return
	case groupFull:
		m.groupWasFull = true
		m.forget()
		return
	default: // The model reports an error without a cause.
		return
	}
	m.generation, m.upToDate, m.synced, m.groupWasFull = a.MemberEpoch, true, true, false
	if a.Assignment == nil {
		return
	}
	list := []proto.TopicPartition{}
	for _, t := range a.Assignment.Topics {
		for _, name := range m.topicNames() {
			if id, _ := w.topicID(name); id == t.TopicID {
				for _, p := range t.Partitions {
					list = append(list, proto.TopicPartition{Topic: name, Partition: p})
				}
			}
		}
	}
	if m.target = nil; !slices.Equal(list, m.owned) {
		m.target, m.nextAt = &list, w.Now
	}
}

// Only members that use the consumer protocol receive these error codes.
const (
	noSuchGroup        = errcode.GroupIDNotFound
	fencedEpoch        = errcode.FencedMemberEpoch
	unreleasedInstance = errcode.UnreleasedInstanceID
)

// hasInstance reports whether another member with the instance ID is in the group.
func (t *consumerGroup) hasInstance(instance string, except *subscriber) bool {
	return slices.ContainsFunc(t.members, func(m *subscriber) bool {
		return m != except && m.opt.Instance == instance && !m.fenced && m.generation > 0
	})
}
