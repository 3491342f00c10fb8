package group

import "odradek/core/record"

// reconciliation advances a member by one step toward its target assignment. A target partition is withheld until its
// previous owner has revoked it, so two members never own the same partition. The field owned holds the partitions that
// the member reports as owned.
type reconciliation struct {
	member              *consumerMember
	owners              map[partitionID]*consumerMember
	targetEpoch         int32
	target              []partitionID
	subscribed          func(record.UUID) bool
	subscriptionChanged bool // the subscription has changed
	reportsOwned        bool // the heartbeat lists the owned partitions
	owned               []partitionID
}

// next returns the member's new state. The caller adds the assignment epochs with inheritEpochs.
func (r *reconciliation) next() currentAssignment {
	m := r.member
	switch m.state {
	case memberStable:
		if m.epoch != r.targetEpoch {
			return r.moveTowardTarget()
		}
	case memberUnrevoked:
		if !r.stillOwnsAny(m.revoking.partitions) {
			return r.moveTowardTarget()
		}
	default: // includes states that a newer broker has stored
		return r.moveTowardTarget()
	}
	if r.subscriptionChanged {
		return r.revokeUnsubscribed()
	}
	return m.currentAssignment
}

// stillOwnsAny reports whether the member still owns any of the partitions. It returns true if the heartbeat does not
// list the owned partitions.
func (r *reconciliation) stillOwnsAny(list []partitionID) bool {
	if !r.reportsOwned {
		return true
	}
	for _, p := range r.owned {
		if containsPartition(list, p) {
			return true
		}
	}
	return false
}

// moveTowardTarget moves the member toward its target assignment. It assigns only partitions that no other member owns.
func (r *reconciliation) moveTowardTarget() currentAssignment {
	m := r.member
	var target []partitionID
	for _, p := range r.target {
		if r.subscribed(p.topic) {
			target = append(target, p)
		}
	}
	keep, revoke := splitPartitions(m.assigned.partitions, target)
	_, take := splitPartitions(target, keep)
	if len(revoke) > 0 && r.stillOwnsAny(revoke) {
		return currentAssignment{epoch: m.epoch, previousEpoch: m.epoch, state: memberUnrevoked,
			assigned: ownedPartitions{partitions: keep},
			revoking: ownedPartitions{partitions: revoke}}
	}
	next := currentAssignment{epoch: r.targetEpoch, previousEpoch: m.epoch, state: memberStable}
	var free []partitionID
	for _, p := range take {
		if owner := r.owners[p]; owner != nil && owner != m {
			next.state = memberUnreleased
			continue
		}
		free = append(free, p)
	}
	next.assigned.partitions = unionPartitions(keep, free)
	return next
}

// revokeUnsubscribed revokes the partitions of topics to which the member no longer subscribes.
func (r *reconciliation) revokeUnsubscribed() currentAssignment {
	m := r.member
	var keep, revoke []partitionID
	for _, p := range m.assigned.partitions {
		if r.subscribed(p.topic) {
			keep = append(keep, p)
		} else {
			revoke = append(revoke, p)
		}
	}
	if len(revoke) == 0 {
		return m.currentAssignment
	}
	next := m.currentAssignment
	next.assigned.partitions, next.previousEpoch = keep, m.epoch
	if revoking := unionPartitions(m.revoking.partitions, revoke); r.stillOwnsAny(revoking) {
		next.state, next.revoking.partitions = memberUnrevoked, revoking
	}
	return next
}
