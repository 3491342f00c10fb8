package group

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/group/streamsgroup"
)

// staleEpochError returns the error for a commit with the wrong member epoch. Old versions of TxnOffsetCommit do not
// support STALE_MEMBER_EPOCH.
func staleEpochError(q *kmsg.OffsetCommitRequest, transaction bool) errcode.Code {
	if transaction && q.Version < 10 {
		return illegalGeneration
	}
	return staleMemberEpoch
}

// checkCommit checks whether the group accepts commits from this member. Shard.checkOwner checks the individual
// partitions.
func (sg *streamsGroup) checkCommit(q *kmsg.OffsetCommitRequest, transaction bool) errcode.Code {
	anonymous := transaction && q.MemberID == "" && q.InstanceID == nil
	switch m := sg.member(q.MemberID); {
	case q.Generation < 0 && (anonymous || sg.empty()):
		return errcode.None
	case m == nil:
		return unknownMemberID
	case q.Version < 9 && !transaction:
		return errcode.UnsupportedVersion
	case q.Generation > m.Epoch:
		return staleEpochError(q, transaction)
	}
	return errcode.None
}

// mayCommit reports whether a member may commit the offset of a partition. If the member sends an earlier epoch, it
// must have owned the partition's task since that epoch.
//
// If the member sends its current epoch, Kafka accepts a commit for any partition. However, a member that was removed
// and has rejoined can have the same epoch as before. This coordinator therefore also requires that no other member
// owns the task.
func (sg *streamsGroup) mayCommit(m *streamsMember, epoch int32, topic string, partition int32) bool {
	subtopology, isInput := sg.subtopologyByTopic[topic]
	t := streamsgroup.Task{Subtopology: subtopology, Partition: partition}
	if epoch == m.Epoch {
		return !isInput || !sg.activeElsewhere(t, m)
	}
	return isInput && m.OwnedIn(epoch, t)
}

func (sg *streamsGroup) checkFetch(q *kmsg.OffsetFetchRequestGroup) errcode.Code {
	switch m := sg.member(text(q.MemberID)); {
	case m == nil:
		return unknownMemberID
	case q.MemberEpoch != m.Epoch:
		return staleMemberEpoch
	}
	return errcode.None
}

// subscribed returns the sorted topics whose offsets the members need.
func (sg *streamsGroup) subscribed() (topics []string) {
	if sg.empty() {
		return nil
	}
	for name := range sg.subtopologyByTopic { // any order: they are sorted below
		topics = append(topics, name)
	}
	slices.Sort(topics)
	return topics
}
