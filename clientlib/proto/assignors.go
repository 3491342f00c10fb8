package proto

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// TopicPartition identifies a partition.
type TopicPartition struct {
	Topic     string
	Partition int32
}

func comparePartitions(a, b TopicPartition) int {
	return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
}

// Assignor is a strategy for dividing partitions among the members of a group. The names, metadata and results match
// Kafka's Java client, so that a group can mix both clients.
type Assignor uint8

// The assignors (partition.assignment.strategy).
const (
	AssignRange             Assignor = iota // each member gets a contiguous range of each topic
	AssignRoundRobin                        // partitions are dealt to the members in turn
	AssignSticky                            // balanced, with as few moves as possible
	AssignCooperativeSticky                 // sticky, and members keep consuming during a rebalance
)

func (a Assignor) String() string {
	return [...]string{"range", "roundrobin", "sticky", "cooperative-sticky"}[a]
}

// cooperative reports whether members keep their partitions during a rebalance.
func (a Assignor) cooperative() bool { return a == AssignCooperativeSticky }

func assignorNamed(name string) (Assignor, bool) {
	for a := AssignRange; a <= AssignCooperativeSticky; a++ {
		if a.String() == name {
			return a, true
		}
	}
	return 0, false
}

// groupMember is the group leader's view of a member.
type groupMember struct {
	id, instance string
	topics       []string
	owned        []TopicPartition
	generation   int32 // the generation of owned; -1 if unknown
}

// compareMembers sorts as Java's assignors do: static members first, by instance ID.
func compareMembers(a, b groupMember) int {
	switch {
	case a.instance != "" && b.instance != "":
		return cmp.Compare(a.instance, b.instance)
	case a.instance != "":
		return -1
	case b.instance != "":
		return 1
	}
	return cmp.Compare(a.id, b.id)
}

// subscriptionVersion is the version of the member metadata. It includes the owned partitions, their generation, and
// the rack.
const subscriptionVersion = 3

// subscription encodes a member's metadata for an assignor. All lists are sorted, because the coordinator compares the
// metadata bytewise.
func (a Assignor) subscription(m *groupMember, last []TopicPartition, rack string) []byte {
	meta := kmsg.NewConsumerMemberMetadata()
	meta.Version, meta.Topics, meta.Generation = subscriptionVersion, m.topics, m.generation
	for _, t := range byTopic(m.owned) {
		meta.OwnedPartitions = append(meta.OwnedPartitions, kmsg.ConsumerMemberMetadataOwnedPartition(t))
	}
	if rack != "" {
		meta.Rack = &rack
	}
	switch a {
	case AssignSticky:
		previous := kmsg.NewStickyMemberMetadata()
		previous.Generation = m.generation
		for _, t := range byTopic(last) {
			previous.CurrentAssignment = append(previous.CurrentAssignment,
				kmsg.StickyMemberMetadataCurrentAssignment(t))
		}
		meta.UserData = previous.AppendTo(nil)
	case AssignCooperativeSticky:
		meta.UserData = binary.BigEndian.AppendUint32(nil, uint32(m.generation))
	}
	return meta.AppendTo(nil)
}

// topicPartitions are partitions of one topic.
type topicPartitions struct {
	Topic      string
	Partitions []int32
}

// byTopic groups a sorted list of partitions by topic.
func byTopic(list []TopicPartition) (out []topicPartitions) {
	for _, tp := range list {
		if n := len(out); n == 0 || out[n-1].Topic != tp.Topic {
			out = append(out, topicPartitions{Topic: tp.Topic})
		}
		t := &out[len(out)-1]
		t.Partitions = append(t.Partitions, tp.Partition)
	}
	return out
}

// member decodes the metadata of a member.
func (a Assignor) member(entry *kmsg.JoinGroupResponseMember) (groupMember, error) {
	m := groupMember{id: entry.MemberID, generation: -1}
	if entry.InstanceID != nil {
		m.instance = *entry.InstanceID
	}
	meta := kmsg.NewConsumerMemberMetadata()
	if err := meta.ReadFrom(entry.ProtocolMetadata); err != nil {
		return m, err
	}
	m.topics, m.generation = meta.Topics, meta.Generation
	for _, t := range meta.OwnedPartitions {
		m.own(t.Topic, t.Partitions)
	}
	if a != AssignSticky && !(a == AssignCooperativeSticky && meta.Version < 2) {
		return m, nil
	}
	// An eager member owns nothing while it joins. Its previous assignment is in the assignor's user data.
	previous := kmsg.NewStickyMemberMetadata()
	switch {
	case a == AssignCooperativeSticky:
		if len(meta.UserData) >= 4 {
			m.generation = int32(binary.BigEndian.Uint32(meta.UserData))
		}
	case previous.ReadFrom(meta.UserData) == nil: // invalid data only makes the assignment less sticky
		m.owned, m.generation = nil, previous.Generation
		for _, t := range previous.CurrentAssignment {
			m.own(t.Topic, t.Partitions)
		}
	}
	return m, nil
}

func (m *groupMember) own(topic string, partitions []int32) {
	for _, p := range partitions {
		m.owned = append(m.owned, TopicPartition{topic, p})
	}
}

// assign divides the partitions among the members. counts has the partition count of each topic. The result has an
// entry for every member.
func (a Assignor) assign(members []groupMember, counts map[string]int32) map[string][]TopicPartition {
	members = slices.Clone(members)
	slices.SortFunc(members, compareMembers)
	out := make(map[string][]TopicPartition, len(members))
	for _, m := range members {
		out[m.id] = nil
	}
	if len(members) == 0 {
		return out
	}
	topics := subscribedTopics(members)
	switch a {
	case AssignRange:
		assignRange(members, topics, counts, out)
	case AssignRoundRobin:
		assignRoundRobin(members, topics, counts, out)
	default:
		newSticky(members, topics, counts).assign(out)
		if a.cooperative() {
			withholdMoved(members, out)
		}
	}
	return out
}

// subscribedTopics returns the sorted union of the members' topics.
func subscribedTopics(members []groupMember) (topics []string) {
	for _, m := range members {
		topics = append(topics, m.topics...)
	}
	slices.Sort(topics)
	return slices.Compact(topics)
}

func assignRange(members []groupMember, topics []string, counts map[string]int32, out map[string][]TopicPartition) {
	for _, topic := range topics {
		var readers []string
		for _, m := range members {
			if slices.Contains(m.topics, topic) {
				readers = append(readers, m.id)
			}
		}
		perMember, extra := int(counts[topic])/len(readers), int(counts[topic])%len(readers)
		next := int32(0)
		for i, id := range readers {
			n := perMember
			if i < extra {
				n++
			}
			for range n {
				out[id] = append(out[id], TopicPartition{topic, next})
				next++
			}
		}
	}
}

func assignRoundRobin(members []groupMember, topics []string, counts map[string]int32,
	out map[string][]TopicPartition) {
	turn := 0
	for _, topic := range topics {
		for p := range counts[topic] {
			for !slices.Contains(members[turn].topics, topic) {
				turn = (turn + 1) % len(members)
			}
			id := members[turn].id
			out[id] = append(out[id], TopicPartition{topic, p})
			turn = (turn + 1) % len(members)
		}
	}
}

// withholdMoved removes partitions that another member still owns from an assignment. The owner revokes them, and the
// next rebalance assigns them.
func withholdMoved(members []groupMember, out map[string][]TopicPartition) {
	owner := map[TopicPartition]string{}
	for _, m := range members {
		for _, tp := range m.owned {
			owner[tp] = m.id
		}
	}
	for id, list := range out { // any order: independent
		out[id] = slices.DeleteFunc(list, func(tp TopicPartition) bool {
			from, owned := owner[tp]
			return owned && from != id
		})
	}
}
