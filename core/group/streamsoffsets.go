package group

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/streams"
)

// staleEpoch is the error for a commit with the wrong member epoch. Old versions of TxnOffsetCommit do not know
// STALE_MEMBER_EPOCH.
func staleEpoch(q *kmsg.OffsetCommitRequest, transaction bool) errcode.Code {
	if transaction && q.Version < 10 {
		return illegalGeneration
	}
	return staleMemberEpoch
}

// checkCommit reports whether the group takes commits from this member. Shard.checkOwner checks each partition.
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
		return staleEpoch(q, transaction)
	}
	return errcode.None
}

// mayCommit reports whether a member may commit the offset of a partition. With an earlier epoch, it must have owned
// the partition's task since then. With its current epoch, Kafka lets it commit anything; but a member that was removed
// and has joined again can have the same epoch as before, so here the task must not have another owner.
func (sg *streamsGroup) mayCommit(m *streamsMember, epoch int32, topic string, partition int32) bool {
	subtopology, read := sg.readers[topic]
	t := streams.Task{Subtopology: subtopology, Partition: partition}
	if epoch == m.Epoch {
		return !read || !sg.activeElsewhere(t, m)
	}
	return read && m.OwnedIn(epoch, t)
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
	for name := range sg.readers { // any order: they are sorted below
		topics = append(topics, name)
	}
	slices.Sort(topics)
	return topics
}
