package group

import (
	"encoding/binary"
	"slices"

	"github.com/cespare/xxhash/v2"

	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/group/records"
	"odradek/core/image"
	"odradek/core/record"
)

// shareView caches values that are derived from a group's subscriptions and the cluster metadata, so that a heartbeat
// in a stable group does not iterate over the other members.
type shareView struct {
	image          record.Offset
	hash           int64
	ready, missing []partitionID // subscribed partitions that are initialized, and those that are not
	covered        bool          // the targets consist of exactly the ready partitions
	// A ready partition is unassigned, or a member has no partitions although some are ready.
	idle bool
}

// subscribedShareTopics returns the existing topics to which the members subscribe, and a hash of their IDs and
// partition counts.
func subscribedShareTopics(img *image.Image, members []*shareMember) (ids []record.UUID, hash int64) {
	seen := map[record.UUID]bool{}
	visited := map[*topicList]bool{}
	for _, m := range members {
		if visited[m.list] {
			continue
		}
		visited[m.list] = m.list != nil
		for _, name := range m.Topics {
			if t, ok := img.Topic(name); ok && !seen[t.ID] {
				seen[t.ID], ids = true, append(ids, t.ID)
				hash += int64(xxhash.Sum64(binary.BigEndian.AppendUint32(t.ID[:], uint32(len(t.Partitions)))))
			}
		}
	}
	return ids, hash
}

func (sg *shareGroup) viewAt(img *image.Image) *shareView {
	if sg.view != nil && sg.view.image == img.Offset() {
		return sg.view
	}
	ids, hash := subscribedShareTopics(img, sg.members)
	if sg.view == nil || sg.view.hash != hash {
		v := &shareView{hash: hash}
		v.ready, v.missing = splitPartitions(allPartitions(img, ids), sg.initialized)
		var targets []partitionID
		for _, m := range sg.members {
			targets = append(targets, m.target...)
			v.idle = v.idle || len(m.target) == 0 && len(v.ready) > 0
		}
		targets = sortedPartitions(targets)
		_, unassigned := splitPartitions(v.ready, targets)
		v.covered, v.idle, sg.view = slices.Equal(targets, v.ready), v.idle || len(unassigned) > 0, v
	}
	sg.view.image = img.Offset()
	return sg.view
}

// rebalanceShare starts a new group epoch if the assignable partitions have changed, and computes the target assignment
// of the current epoch. A small group does not wait for the assignment interval if a partition is unassigned or a
// member is idle. If a write fails, the next heartbeat retries it.
func (s *Shard) rebalanceShare(in *coordinator.In, g *group, intervalMs int32, out *coordinator.Out) {
	sg := g.share
	v := sg.viewAt(in.Image)
	if v.hash != sg.hash || !v.covered && sg.targetEpoch >= sg.epoch {
		writeBatch(in, g.id, out, shareEpochPair(g.id, sg.epoch+1, v.hash))
	}
	urgent := v.idle && len(sg.members) <= s.config.LargeAbove
	if sg.targetEpoch >= sg.epoch || !urgent && sg.shouldDelayAssignment(in.Mono, intervalMs) {
		return
	}
	var pairs []coordinator.Pair
	for i, target := range assignShares(in.Image, sg.members, v.ready) {
		if m := sg.members[i]; !slices.Equal(target, m.target) {
			p := recordPair(records.TypeShareTarget, &records.TargetAssignment{Topics: storedTopics(target, nil)}, g.id,
				m.id)
			if pairs = append(pairs, p); in.Refusal(p) != errcode.None {
				return
			}
		}
	}
	writeInParts(in, g.scope, append(pairs, shareTargetEpochPair(g.id, sg.epoch)), out)
	v.covered, v.idle, sg.assignedAt = true, false, in.Mono
	s.totals.ShareRebalances++
}

// shouldDelayAssignment reports whether to postpone the next assignment, so that it covers several changes. The
// assignment is postponed during the assignment interval, and briefly while partitions are being initialized.
func (sg *shareGroup) shouldDelayAssignment(now int64, intervalMs int32) bool {
	imminent := len(sg.view.missing) > 0 && (sg.waitingSince == 0 || now < sg.waitingSince+sharePartialMs*millisecond)
	return sg.assignedAt != 0 && intervalMs > 0 && (imminent || now < sg.assignedAt+int64(intervalMs)*millisecond)
}

// initializeShare asks the share coordinators to create the state of newly subscribed partitions.
func (s *Shard) initializeShare(in *coordinator.In, g *group, out *coordinator.Out) {
	sg := g.share
	missing := sg.viewAt(in.Image).missing
	if len(missing) == 0 {
		sg.waitingSince = 0
		return
	}
	if sg.waitingSince == 0 {
		sg.waitingSince = in.Mono
	}
	if sg.operation == nil {
		op := newShareOperation(g.id, initializeState, missing, nil)
		first, added := sg.splitAdded(missing)
		for _, at := range added {
			op.task(at.topic, at.partition).start = 0
		}
		s.changeShareState(in, op, out, sg.beginInitializing(first).pair(in.Image, g.id))
	}
}

// shareInitialized stores the outcome of an initialization. The next heartbeat assigns the partitions.
func (s *Shard) shareInitialized(in *coordinator.In, op *shareOperation, out *coordinator.Out) *rejection {
	sg := s.groups[op.group].share
	var done []partitionID
	fenced := false
	for _, t := range op.tasks {
		if fenced = fenced || t.code == errcode.FencedStateEpoch; t.code == errcode.None {
			done = append(done, t.partitionID)
		}
	}
	if fenced { // a Kafka broker stores a higher state epoch from an earlier group with this ID
		writeBatch(in, op.group, out, shareEpochPair(op.group, sg.epoch+1, sg.hash))
	}
	if len(done) == 0 {
		return nil
	}
	return writeBatch(in, op.group, out, sg.endInitializing(done).pair(in.Image, op.group))
}
