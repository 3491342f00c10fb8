package model

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/group/records"
	"odradek/core/mirror"
	"odradek/core/record"
	"odradek/sim/mark"
)

// This file states when a coordinator may write a record, and when the removal of a member or an offset is due.

// groupCoordinator is the model of one partition of __consumer_offsets, from its load to the end of the leadership.
type groupCoordinator struct {
	*GroupState
	GroupLog
	groups []*storedGroup
	end    record.Offset
	ended  bool
	groupPlan

	disturbedAt int64 // the last time at which the process was paused or the log accepted no writes
	longestMs   int64 // the longest timeout of any member so far
	auditedAt   int64
}

// groupPlan holds what the model has decided in the current step.
type groupPlan struct {
	commits  [][]byte        // the keys and values of the offsets that must be written
	verified []record.Offset // the batches that match an acceptable transactional commit
	trusted  bool            // a mirror may commit any offsets
	deletes  []*storedOffset // the offsets that must be removed
	expired  []*storedOffset // the offsets that could be removed before the step
	deleted  []*storedGroup  // the groups that must be removed
	leaving  []*modernMember // the members that must be removed
	sender   string          // the member whose records may change
	joined   *storedGroup    // the group that may change its type
	stores   []*storedGroup  // the classic groups that must be stored
	touched  []*storedGroup
	accepted []*groupRequest
}

func loadGroups(s *GroupState, log GroupLog) *groupCoordinator {
	c := &groupCoordinator{GroupState: s, GroupLog: log, longestMs: int64(s.Config.Groups.ConsumerSessionMs)}
	for i := range log.Older {
		c.fold(&log.Older[i], nil)
	}
	for _, g := range c.groups {
		c.startDeadlines(g)
		for _, o := range g.offsets {
			o.inherited = !log.KeepsOrphans && c.orphaned(o) && !g.hasPending(o.groupPartition)
		}
		if g.kind() == classicType && g.classic != nil && !c.Damaged {
			c.restore(g, nil)
		}
	}
	return c
}

func (c *groupCoordinator) group(id string) *storedGroup {
	g := firstWhere(c.groups, func(g *storedGroup) bool { return g.id == id })
	if g == nil {
		g = &storedGroup{id: id}
		c.groups = append(c.groups, g)
	}
	return g
}

// groupOfKey returns the group that a record belongs to.
func (c *groupCoordinator) groupOfKey(key []byte) *storedGroup {
	return c.group(string(key[4 : 4+binary.BigEndian.Uint16(key[2:])]))
}

// fold applies a batch. It calls check before each record, if it is not nil.
func (c *groupCoordinator) fold(b *record.Batch, check func(*storedGroup, *record.Record)) {
	c.end = b.NextOffset()
	if marker, ok := b.Marker(); ok {
		for _, g := range c.groups {
			if overwritten := g.endTransaction(b, marker.Commit); overwritten {
				c.Reach(mark.HandsCrossed)
			}
		}
		return
	}
	for it := b.Records(nil, nil); !b.Control() && it.Next(); {
		g := c.groupOfKey(it.Record.Key)
		if check != nil {
			check(g, &it.Record)
		}
		wasConsumer := g.kind() == consumerType
		err := g.fold(b, &it.Record)
		c.require(err == nil, g.id, "the batch at offset %d cannot be decoded: %v", b.BaseOffset, err)
		if wasConsumer && len(g.modern) == 0 {
			g.downgraded = true // the classic record follows in the same batch
		} else if it.Record.OffsetDelta == 0 && !isOffsetRecord(&it.Record) {
			g.downgraded = false
		}
	}
}

func isOffsetRecord(r *record.Record) bool { return binary.BigEndian.Uint16(r.Key) <= 1 }

// apply checks and folds the next n batches of this step, or all of them if n is negative.
func (c *groupCoordinator) apply(n int) {
	for ; n != 0 && len(c.Written) > 0; n-- {
		b := &c.Written[0]
		c.Written = c.Written[1:]
		c.require(!c.Refuses || b.Control(), "", "offset %d was written while the log accepts no writes", b.BaseOffset)
		var g *storedGroup
		var was storedGroup
		var members []modernMember
		var shares modernGroup
		c.fold(b, func(owner *storedGroup, r *record.Record) {
			if g == nil {
				g, was = owner, *owner
				was.modern = slices.Clone(g.modern)
				shares = *cmp.Or(g.as(shareType), &shares)
				for _, m := range g.members() {
					members = append(members, *m)
				}
			}
			if isOffsetRecord(r) && !slices.Contains(c.verified, b.BaseOffset) {
				c.checkOffsetRecord(g, r)
			}
		})
		if g != nil {
			c.checkMembers(g, &was, members)
			c.checkClassicRecord(g, &was, members)
			if shares.kind == shareType || g.as(shareType) != nil {
				c.checkShareRecords(g, &shares)
			}
			c.startDeadlines(g)
			g.changedAt, c.touched = c.step.Now, append(c.touched, g)
		}
	}
}

// checkOffsetRecord allows a commit that the model has accepted, and a tombstone that is requested or due.
func (c *groupCoordinator) checkOffsetRecord(g *storedGroup, r *record.Record) {
	var key kmsg.OffsetCommitKey
	_ = key.ReadFrom(r.Key) // fold reports the error
	if r.Value == nil {
		c.Reach(mark.OffsetRemoved)
		for _, o := range g.offsets {
			c.promise(o.groupPartition != groupPartition{key.Topic, key.Partition} || slices.Contains(c.deletes, o) ||
				c.trusted && o.origin() == mirror.Copied ||
				slices.Contains(c.expired, o) || c.removable(g, o), g.id, "the offset of %s-%d was removed at time %d "+
				"without a request, although it has not expired: %+v", o.of, o.number, c.step.Wall, o.OffsetCommitValue)
		}
	} else if len(c.commits) > 0 && bytes.Equal(c.commits[0], slices.Concat(r.Key, r.Value)) {
		c.commits = c.commits[1:]
	} else if !c.trusted {
		var value kmsg.OffsetCommitValue
		_ = value.ReadFrom(r.Value)
		c.promise(c.inherits(g, groupPartition{key.Topic, key.Partition}, &value), g.id,
			"the coordinator wrote an offset of %s-%d that matches no acceptable commit: %+v",
			key.Topic, key.Partition, value)
	}
}

func (o *storedOffset) origin() mirror.Origin { return mirror.OriginIn(&o.UnknownTags) }

// inherits reports whether a value only starts the retention of an offset that a mirror had copied before a promotion.
func (c *groupCoordinator) inherits(g *storedGroup, at groupPartition, value *kmsg.OffsetCommitValue) bool {
	o := g.offset(at, record.NoProducer)
	return o != nil && o.origin() == mirror.Copied && mirror.OriginIn(&value.UnknownTags) == mirror.Inherited &&
		value.Offset == o.Offset && value.Metadata == o.Metadata && !g.hasPending(at) &&
		!c.step.Image.Mirrored(o.TopicID).ReadOnly()
}

// checkMembers checks how a batch has changed a consumer, share or streams group. before has its previous members.
func (c *groupCoordinator) checkMembers(g, was *storedGroup, before []modernMember) {
	now := c.step.Now
	for _, old := range before {
		stays := g.member(old.id) != nil || g.classic != nil && slices.ContainsFunc(g.classic.Members,
			func(m kmsg.GroupMetadataValueMember) bool { return m.MemberID == old.id && old.Classic != nil })
		leaves := slices.ContainsFunc(c.leaving, func(m *modernMember) bool { return m.id == old.id })
		c.require(stays || leaves || now >= old.expiresAt || old.revokeBy != 0 && now >= old.revokeBy, g.id,
			"member %s was removed %d ms before its session expires", old.id, old.expiresAt-now)
	}
	if kind := was.kind(); kind != "" && kind != g.kind() && (was.classic != nil || kind != classicType) {
		downgrade := kind == consumerType && g.classic != nil && c.Config.Groups.Downgrade
		c.require(c.joined == g || downgrade || len(before) == 0 && was.live.state == classicEmpty &&
			len(g.offsets) == 0, g.id, "the %s group was deleted while it had members or offsets", kind)
	}
	a := g.as(consumerType, shareType, streamsType)
	if len(g.members()) > 1 {
		c.Reach(mark.AssignedByBroker)
	}
	for _, m := range g.members() {
		old := modernMember{}
		if i := slices.IndexFunc(before, func(o modernMember) bool { return o.id == m.id }); i >= 0 {
			old = before[i]
		}
		if old.id == "" || !m.equal(&old.memberAssignment) {
			c.require(m.id == c.sender || was.live.member(m.id) != nil, g.id,
				"the assignment of member %s changed without a request from it", m.id)
			if m.revokeBy = 0; m.state == memberUnrevoked {
				m.revokeBy = c.after(m.RebalanceTimeoutMs)
			}
		}
		for _, p := range slices.Concat(m.assigned, m.revoking) {
			since := max(m.epoch, 0)
			if m.epoch > 0 && (slices.Contains(old.assigned, p) || slices.Contains(m.revoking, p)) {
				since = old.since[p]
			}
			c.promise(a.kind == shareType || !a.heldByOther(m.id, p), g.id, "member %s and another one both hold %q",
				m.id, p)
			c.require(a.kind == shareType || old.id == "" || m.epoch == 0 || m.since[p] == since, g.id,
				"member %s has held %q since epoch %d, but the record has %d", m.id, p, since, m.since[p])
		}
		for _, other := range a.members {
			c.require(a.kind != streamsType || other == m || other.streams.ProcessID != m.streams.ProcessID ||
				!slices.ContainsFunc(m.tasks.Held(), other.tasks.Held().Has), g.id,
				"members %s and %s of one process hold the same task", m.id, other.id)
		}
	}
}

func (a *memberAssignment) equal(b *memberAssignment) bool {
	return a.epoch == b.epoch && a.previous == b.previous && a.state == b.state &&
		slices.Equal(a.assigned, b.assigned) && slices.Equal(a.revoking, b.revoking)
}

// after returns the end of a timeout that starts now.
func (c *groupCoordinator) after(ms int32) int64 {
	c.longestMs = max(c.longestMs, int64(ms))
	return c.step.Now + int64(ms)
}

// renew restarts the session of a member.
func (c *groupCoordinator) renew(g *storedGroup, m *modernMember) {
	sessionMs, _ := c.Intervals(c.step.Image, g.kind(), g.id)
	if m.Classic != nil {
		sessionMs = m.Classic.SessionTimeoutMs
	}
	m.expiresAt = c.after(sessionMs)
}

// startDeadlines completes the members and offsets that are new to the coordinator.
func (c *groupCoordinator) startDeadlines(g *storedGroup) {
	for _, m := range g.members() {
		if m.expiresAt == 0 {
			if c.renew(g, m); m.state == memberUnrevoked {
				m.revokeBy = c.after(m.RebalanceTimeoutMs)
			}
		}
	}
	for _, o := range g.offsets {
		if t, ok := c.step.Image.Topic(o.of); ok && o.topicID.IsZero() && o.belongsTo(t.ID) {
			o.topicID = t.ID
		}
	}
}

// belongsTo reports whether an offset may have been committed for a topic ID. Old records have none.
func (o *storedOffset) belongsTo(id record.UUID) bool {
	return o.TopicID == id || o.TopicID == [16]byte{} || id.IsZero()
}

// orphaned reports whether the topic of an offset has been deleted.
func (c *groupCoordinator) orphaned(o *storedOffset) bool {
	t, ok := c.step.Image.Topic(o.of)
	return !ok || !o.belongsTo(t.ID) || !o.topicID.IsZero() && o.topicID != t.ID
}

// isMirrored reports whether mirroring keeps an offset that is not orphaned: the mirror would replace it if it expired,
// or the retention time has not passed since the promotion.
func (c *groupCoordinator) isMirrored(g *storedGroup, o *storedOffset) bool {
	t, _ := c.step.Image.Topic(o.of)
	state := c.step.Image.Mirrored(t.ID)
	if state != nil && state.PromotedAt != 0 && c.step.Wall-int64(state.PromotedAt) < c.Config.Groups.RetentionMs {
		return true
	}
	return state.ReadOnly() && mirror.Matches(c.step.Image.Mirror(state.Mirror).Spec.Groups, g.id)
}

// removable reports whether an offset has lost its topic, or has expired (KIP-211, KIP-496).
func (c *groupCoordinator) removable(g *storedGroup, o *storedOffset) bool {
	from, state := o.CommitTimestamp, g.live.state
	switch {
	case c.orphaned(o):
		return true
	case g.hasPending(o.groupPartition) || g.consumes(o.of) || o.origin() == mirror.Copied || c.isMirrored(g, o):
		return false
	case state != classicEmpty && (state != classicStable || g.live.protocolType != consumerType):
		return false
	case o.Version == 1:
		return c.step.Wall-c.step.Ahead >= o.ExpireTimestamp
	case state == classicEmpty && g.classic != nil && g.classic.ProtocolType != "":
		from = g.classic.CurrentStateTimestamp
	}
	if o.origin() == mirror.Inherited {
		from = max(from, o.CommitTimestamp)
	}
	return c.step.Wall-c.step.Ahead-from >= c.Config.Groups.RetentionMs
}

// finishStep checks the timers and the records of a step, and that the step has done what the model has decided.
func (c *groupCoordinator) finishStep() {
	if c.Damaged {
		return
	}
	if c.disturbedAt = max(c.disturbedAt, c.step.ResumedAt); c.Refuses {
		c.disturbedAt = c.step.Now
		c.require(c.MayRefuse, "", "partition %d accepts no writes, without a cause", c.Partition)
	}
	if c.step.Event.Kind == contract.EvTimeout {
		for _, g := range c.groups {
			for i := 0; i < len(g.offsets) && len(c.Written) > 0; i++ {
				if c.removable(g, g.offsets[i]) {
					c.expired = append(c.expired, g.offsets[i])
				}
			}
			c.classicTimers(g)
		}
	}
	c.apply(-1)
	for _, g := range c.touched {
		c.promise(len(c.commits) == 0, g.id, "%d accepted offsets were not written", len(c.commits))
		c.require(!slices.Contains(c.stores, g), g.id, "generation %d was not stored", g.live.generation)
		c.promise(!slices.Contains(c.deleted, g) || g.kind() == "", g.id, "the group was not deleted")
		for _, o := range g.offsets {
			c.promise(!slices.Contains(c.deletes, o), g.id, "the offset of %s-%d was not deleted", o.of, o.number)
		}
		for _, m := range g.members() {
			c.require(!slices.Contains(c.leaving, m), g.id, "member %s was not removed", m.id)
		}
		c.compareClassic(g)
	}
	for _, r := range c.accepted {
		r.needs = r.g.end
	}
	if c.groupPlan = (groupPlan{}); c.step.Now >= c.auditedAt+200 {
		c.audit()
	}
}

// audit finds the members, rebalances and offsets whose deadline has passed.
func (c *groupCoordinator) audit() {
	const slackMs = 500
	now := c.step.Now
	c.auditedAt = now
	for _, g := range c.groups {
		// A coordinator that was paused restarts all timeouts.
		due := func(deadline int64, what, whose string) {
			if deadline != 0 && now > deadline+slackMs && now > c.disturbedAt+c.longestMs+slackMs {
				c.require(false, g.id, "%s %s was due %d ms ago", what, whose, now-deadline)
			}
		}
		for _, m := range g.members() {
			due(m.expiresAt, "the expiry of member", m.id)
			due(m.revokeBy, "the removal of the unresponsive member", m.id)
		}
		for _, m := range g.live.members {
			if m.join != nil {
				due(g.live.joinBy, "the JoinGroup response of member", m.id)
			} else if m.sync == nil {
				due(m.expiresAt, "the expiry of member", m.id)
			}
			if !m.synced {
				due(g.live.syncBy, "the removal of the unresponsive member", m.id)
			}
		}
		for _, o := range g.offsets {
			switch {
			case !c.removable(g, o) || o.topicID.IsZero() && !o.inherited || g.hasPending(o.groupPartition):
				o.dueSince = 0
			case c.jumpDelays(c.Config.Groups.RetentionMs) && !c.orphaned(o):
				o.dueSince = 0
				c.Reach(mark.ExemptClockJump)
			case o.dueSince == 0:
				o.dueSince = now
			case c.orphaned(o):
				due(o.dueSince, "the removal of an offset of the deleted topic", o.of)
			default:
				due(max(o.dueSince, g.changedAt)+c.Config.Groups.RetentionCheckMs, "the expiry of an offset of", o.of)
			}
		}
		if !c.obsolete(g) {
			g.dueSince = 0
		} else {
			g.dueSince = cmp.Or(g.dueSince, now)
			due(max(g.dueSince, g.changedAt)+c.Config.Groups.RetentionCheckMs, "the cleanup of the group", g.kind())
		}
	}
}

// obsolete reports whether the periodic check must delete a group that has neither members nor offsets. A share group
// never expires, but must forget deleted topics.
func (c *groupCoordinator) obsolete(g *storedGroup) bool {
	if a := g.as(shareType); a != nil {
		return slices.ContainsFunc(a.shareTopics(), func(t records.ShareTopic) bool {
			_, exists := c.step.Image.TopicByID(t.ID)
			return !exists
		})
	}
	return g.kind() != "" && g.empty() && len(g.offsets)+len(g.live.pending) == 0
}

// writtenMember returns the last member for which this step stores metadata. The coordinator chooses some IDs.
func (c *groupCoordinator) writtenMember() (id string) {
	for i := range c.Written {
		for it := c.Written[i].Records(nil, nil); !c.Written[i].Control() && it.Next(); {
			if it.Record.Key[1] == records.TypeMemberMetadata && it.Record.Value != nil {
				_, id, _ = records.ParseKey(it.Record.Key)
			}
		}
	}
	return id
}
