package model

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/group/records"
	"odradek/core/group/streamsgroup"
	"odradek/core/record"
)

// This file derives the stored state of groups from the records of __consumer_offsets. The last record of a key wins.

// These are the types of groups, as ListGroups names them.
const (
	classicType  = "classic"
	consumerType = "consumer"
	shareType    = "share"
	streamsType  = "streams"
)

// storedGroup is everything that is known about a group ID.
type storedGroup struct {
	id      string
	offsets []*storedOffset          // the committed offsets, and the pending offsets of transactions
	classic *kmsg.GroupMetadataValue // the last generation that has an assignment
	live    classicGroup
	modern  []*modernGroup // one at most, unless compaction has removed tombstones
	end     record.Offset  // the offset after its last record

	downgraded bool  // classic was written in place of a consumer group
	changedAt  int64 // the time of its last record or rebalance
	dueSince   int64 // since when a periodic check could have removed the group or its deleted topics, or 0
}

// groupPartition is a partition of a topic name or ID, or a task of a subtopology.
type groupPartition struct {
	of     string
	number int32
}

type storedOffset struct {
	groupPartition
	kmsg.OffsetCommitValue
	at        record.Offset
	producer  record.ProducerID // NoProducer if the offset is committed
	topicID   record.UUID       // the ID of the topic, if the coordinator has seen it exist
	inherited bool              // its topic was already deleted when the coordinator loaded it
	dueSince  int64             // since when the offset could have been removed, or 0
}

// modernGroup is a group in which the coordinator assigns the partitions or tasks.
type modernGroup struct {
	kind               string
	epoch, targetEpoch int32
	hash               int64
	members            []*modernMember
	patterns           map[string][]string // the topics that match each subscribed regular expression
	shares             records.SharePartitions
	topology           streamsgroup.Topology
	validatedEpoch     int32
	assignmentConfigs  []streamsgroup.KeyValue

	// The remaining fields are not stored.
	assignedAt     int64                       // when a heartbeat last computed the target of a share group
	initializing   bool                        // the coordinator may be initializing subscribed partitions
	intents        map[record.UUID]shareIntent // the last change that began for each topic of a share group
	delayedUntil   int64                       // the end of the initial rebalance delay of a streams group
	shutdown       bool                        // a member has asked the application to shut down
	endpointEpochs map[int32]string            // the endpoints that each returned epoch stands for
}

type modernMember struct {
	id string
	records.MemberMetadata
	memberAssignment
	target []groupPartition
	since  map[groupPartition]int32 // the epoch in which it received each partition that it holds (KIP-1251)

	// A member of a streams group also has these. The fields above have its active tasks.
	streams                     records.StreamsMember
	tasks                       streamsgroup.Current
	targetTasks                 streamsgroup.Assignment
	taskOffsets, taskEndOffsets []kmsg.TaskOffset // as last reported

	expiresAt, revokeBy int64 // its deadlines; revokeBy is 0 if it has nothing to revoke
}

type memberAssignment struct {
	epoch, previous    int32
	state              int8
	assigned, revoking []groupPartition // sorted
}

// These are the states of a member (KIP-848).
const (
	memberStable = iota
	memberUnrevoked
	memberUnreleased
)

// kind returns the type of the group, or "" if it does not exist. A group with only offsets is a classic group.
func (g *storedGroup) kind() string {
	if len(g.modern) > 0 {
		return g.modern[len(g.modern)-1].kind
	} else if g.classic != nil || len(g.offsets) > 0 {
		return classicType
	}
	return ""
}

// as returns the group if it has one of the given types, and otherwise nil.
func (g *storedGroup) as(kinds ...string) *modernGroup {
	if !slices.Contains(kinds, g.kind()) {
		return nil
	}
	return g.modern[len(g.modern)-1]
}

// members returns the members of a consumer, share or streams group.
func (g *storedGroup) members() []*modernMember {
	if len(g.modern) == 0 {
		return nil
	}
	return g.modern[len(g.modern)-1].members
}

func (g *storedGroup) member(id string) *modernMember {
	return firstWhere(g.members(), func(m *modernMember) bool { return m.id == id })
}

func (g *storedGroup) empty() bool { return len(g.members()) == 0 && g.live.state == classicEmpty }

func (g *storedGroup) offset(p groupPartition, producer record.ProducerID) *storedOffset {
	return firstWhere(g.offsets, func(o *storedOffset) bool { return o.groupPartition == p && o.producer == producer })
}

func (g *storedGroup) hasPending(p groupPartition) bool {
	return slices.ContainsFunc(g.offsets, func(o *storedOffset) bool {
		return o.groupPartition == p && o.producer != record.NoProducer
	})
}

// putOffset stores an offset, unless a later record has replaced it.
func (g *storedGroup) putOffset(o *storedOffset) {
	if old := g.offset(o.groupPartition, o.producer); old == nil {
		g.offsets = append(g.offsets, o)
	} else if o.at > old.at {
		*old = *o
	}
}

// endTransaction commits or discards the pending offsets of a producer. A later commit takes precedence.
func (g *storedGroup) endTransaction(marker *record.Batch, commit bool) (overwritten bool) {
	for _, o := range slices.Clone(g.offsets) {
		if o.producer == marker.ProducerID {
			g.offsets = slices.DeleteFunc(g.offsets, func(other *storedOffset) bool { return other == o })
			if g.end, o.producer = marker.NextOffset(), record.NoProducer; commit {
				g.putOffset(o)
				overwritten = overwritten || g.offset(o.groupPartition, o.producer).at != o.at
			}
		}
	}
	return overwritten
}

// fold applies one record of the group.
func (g *storedGroup) fold(b *record.Batch, r *record.Record) error {
	recordType := int16(binary.BigEndian.Uint16(r.Key))
	switch g.end = b.NextOffset(); {
	case isOffsetRecord(r):
		var key kmsg.OffsetCommitKey
		err := key.ReadFrom(r.Key)
		o := &storedOffset{groupPartition: groupPartition{key.Topic, key.Partition}, producer: record.NoProducer,
			at: b.BaseOffset + record.Offset(r.OffsetDelta)}
		if r.Value == nil {
			g.offsets = slices.DeleteFunc(g.offsets,
				func(old *storedOffset) bool { return old.groupPartition == o.groupPartition })
			return err
		}
		if b.Attributes&record.AttrTransactional != 0 {
			o.producer = b.ProducerID
		}
		err = cmp.Or(err, o.ReadFrom(r.Value))
		g.putOffset(o)
		return err
	case recordType == 2 && r.Value == nil:
		g.classic, g.live = nil, classicGroup{}
	case recordType == 2:
		g.classic = new(kmsg.GroupMetadataValue)
		return g.classic.ReadFrom(r.Value)
	case records.IsConsumer(recordType):
		return g.foldModern(consumerType, recordType, r)
	case records.IsShare(recordType):
		return g.foldModern(shareType, recordType, r)
	case records.IsStreams(recordType):
		return g.foldModern(streamsType, recordType, r)
	}
	return nil
}

func (g *storedGroup) foldModern(kind string, recordType int16, r *record.Record) error {
	_, name, err := records.ParseKey(r.Key)
	isKind := func(a *modernGroup) bool { return a.kind == kind }
	a := firstWhere(g.modern, isKind)
	if a == nil {
		if a = (&modernGroup{kind: kind, epoch: 1, patterns: map[string][]string{}}); r.Value != nil {
			g.modern = append(g.modern, a)
		}
		if kind != consumerType {
			a.targetEpoch = 1
		}
	}
	read := func(v records.Value) { // a tombstone leaves the zero value
		if r.Value != nil {
			err = cmp.Or(err, records.Decode(r.Value, v))
		}
	}
	switch recordType {
	case records.TypeGroupMetadata, records.TypeShareGroup, records.TypeStreamsGroup:
		var v records.GroupMetadata
		if r.Value == nil {
			g.modern = slices.DeleteFunc(g.modern, isKind)
		} else if kind == consumerType {
			read(&v)
		} else if kind == shareType {
			var s records.ShareGroup
			read(&s)
			v.Epoch, v.Hash = s.Epoch, s.Hash
		} else {
			var s records.StreamsGroup
			read(&s)
			v.Epoch, v.Hash = s.Epoch, s.Hash
			a.validatedEpoch, a.assignmentConfigs = s.ValidatedEpoch, s.AssignmentConfigs
		}
		a.epoch, a.hash = v.Epoch, v.Hash
	case records.TypeTargetMetadata, records.TypeShareTargetMetadata, records.TypeStreamsTargetMetadata:
		a.targetEpoch = 0
		read((*records.Epoch)(&a.targetEpoch))
	case records.TypeRegularExpression:
		var v records.RegularExpression
		if read(&v); r.Value == nil {
			delete(a.patterns, name)
		} else {
			a.patterns[name] = v.Topics
		}
	case records.TypeSharePartitions:
		a.shares = records.SharePartitions{}
		read(&a.shares)
	case records.TypeStreamsTopology:
		var v records.StreamsTopology
		read(&v)
		a.topology = v.Topology
	case records.TypePartitionMetadata:
	default:
		named := func(m *modernMember) bool { return m.id == name }
		m := firstWhere(a.members, named)
		if m == nil {
			if m = (&modernMember{id: name}); r.Value != nil {
				a.members = append(a.members, m)
			}
		}
		if isMetadata := m.fold(recordType, read); isMetadata && r.Value == nil {
			a.members = slices.DeleteFunc(a.members, named)
		}
	}
	return err
}

// fold applies a record of the member, and reports whether it is the one whose tombstone removes the member.
func (m *modernMember) fold(recordType int16, read func(records.Value)) (isMetadata bool) {
	switch recordType {
	case records.TypeMemberMetadata:
		m.MemberMetadata = records.MemberMetadata{}
		read(&m.MemberMetadata)
		slices.Sort(m.Topics)
		return true
	case records.TypeShareMember:
		var v records.ShareMember
		read(&v)
		m.Subscriber = records.Subscriber{RackID: v.RackID, ClientID: v.ClientID, ClientHost: v.ClientHost,
			Topics: v.Topics}
		return true
	case records.TypeStreamsMember:
		m.streams = records.StreamsMember{}
		read(&m.streams)
		m.InstanceID, m.RebalanceTimeoutMs = m.streams.InstanceID, m.streams.RebalanceTimeoutMs
		return true
	case records.TypeTargetAssignment, records.TypeShareTarget:
		var v records.TargetAssignment
		read(&v)
		m.target = storedPartitions(v.Topics, nil)
	case records.TypeStreamsTarget:
		var v records.StreamsTarget
		read(&v)
		m.targetTasks = v.Assignment
	case records.TypeCurrentAssignment:
		var v records.CurrentAssignment
		read(&v)
		m.since = map[groupPartition]int32{}
		m.memberAssignment = memberAssignment{v.Epoch, v.PreviousEpoch, v.State,
			storedPartitions(v.Assigned, m.since), storedPartitions(v.Revoking, m.since)}
	case records.TypeShareAssignment:
		var v records.ShareAssignment
		read(&v)
		m.memberAssignment = memberAssignment{v.Epoch, v.PreviousEpoch, v.State, storedPartitions(v.Assigned, nil), nil}
	case records.TypeStreamsAssignment:
		var v records.StreamsAssignment
		read(&v)
		m.tasks, m.since = v.Current, map[groupPartition]int32{}
		active := func(tasks streamsgroup.Tasks) (list []groupPartition) {
			for _, t := range tasks {
				list = append(list, groupPartition{t.Subtopology, t.Partition})
				m.since[list[len(list)-1]] = v.Since[t]
			}
			return list
		}
		m.memberAssignment = memberAssignment{v.Epoch, v.PreviousEpoch, int8(v.State - streamsgroup.Stable),
			active(v.Assigned.Active), active(v.Revoking.Active)}
	}
	return false
}

// storedPartitions returns a sorted list, and adds the stored assignment epochs to since.
func storedPartitions(topics []records.TopicPartitions, since map[groupPartition]int32) (list []groupPartition) {
	for _, t := range topics {
		for i, number := range t.Partitions {
			if list = append(list, groupPartition{string(t.TopicID[:]), number}); since != nil && t.Epochs != nil {
				since[list[len(list)-1]] = t.Epochs[i]
			}
		}
	}
	return sortedPartitions(list)
}

func sortedPartitions(list []groupPartition) []groupPartition {
	slices.SortFunc(list, func(a, b groupPartition) int {
		return cmp.Or(cmp.Compare(a.of, b.of), cmp.Compare(a.number, b.number))
	})
	return slices.Compact(list)
}

// partitionsWhere returns the partitions that meet a condition.
func partitionsWhere(list []groupPartition, condition func(groupPartition) bool) []groupPartition {
	return slices.DeleteFunc(slices.Clone(list), func(p groupPartition) bool { return !condition(p) })
}

// partitionsOutside returns the partitions that the second list lacks.
func partitionsOutside(list, other []groupPartition) []groupPartition {
	return partitionsWhere(list, func(p groupPartition) bool { return !slices.Contains(other, p) })
}

// eachTopicOf calls visit for each topic in a sorted list of partitions.
func eachTopicOf(list []groupPartition, visit func(id record.UUID, numbers []int32)) {
	var numbers []int32
	for i, p := range list {
		if numbers = append(numbers, p.number); i+1 == len(list) || list[i+1].of != p.of {
			visit(record.UUID([]byte(p.of)), numbers)
			numbers = nil
		}
	}
}

// holds reports whether a member has a partition, or has not revoked it yet.
func (m *modernMember) holds(p groupPartition) bool {
	return slices.Contains(m.assigned, p) || slices.Contains(m.revoking, p)
}

// heldByOther reports whether a member other than the given one holds a partition.
func (a *modernGroup) heldByOther(id string, p groupPartition) bool {
	return slices.ContainsFunc(a.members, func(m *modernMember) bool { return m.id != id && m.holds(p) })
}

// subscribes reports whether a member subscribes to a topic, by name or by a resolved regular expression.
func (a *modernGroup) subscribes(m *modernMember, topic string) bool {
	return slices.Contains(m.Topics, topic) || slices.Contains(a.patterns[m.Regex], topic)
}
