package group

import "odradek/core/record"

// reconciliation advances a member by one step toward its target assignment. A target partition is withheld until its
// previous owner has revoked it, so two members never own the same partition. The field has holds the partitions that
// the member reports as owned.
type reconciliation struct {
	member      *consumerMember
	owners      map[place]*consumerMember
	targetEpoch int32
	target      []place
	subscribed  func(record.UUID) bool
	changed     bool // the subscription has changed
	told        bool // the heartbeat lists the owned partitions
	has         []place
}

// next returns the member's new state. The caller adds the assignment epochs with inheritEpochs.
func (r *reconciliation) next() current {
	m := r.member
	switch m.state {
	case memberStable:
		if m.epoch != r.targetEpoch {
			return r.moveTowardTarget()
		}
	case memberUnrevoked:
		if !r.stillOwnsAny(m.revoking.places) {
			return r.moveTowardTarget()
		}
	default: // includes states that a newer broker has stored
		return r.moveTowardTarget()
	}
	if r.changed {
		return r.revokeUnsubscribed()
	}
	return m.current
}

// stillOwnsAny reports whether the member still owns any of the partitions. It returns true if the heartbeat does not
// list the owned partitions.
func (r *reconciliation) stillOwnsAny(list []place) bool {
	if !r.told {
		return true
	}
	for _, p := range r.has {
		if hasPlace(list, p) {
			return true
		}
	}
	return false
}

// moveTowardTarget moves the member toward its target assignment. It assigns only partitions that no other member owns.
func (r *reconciliation) moveTowardTarget() current {
	m := r.member
	var target []place
	for _, p := range r.target {
		if r.subscribed(p.topic) {
			target = append(target, p)
		}
	}
	keep, revoke := splitPlaces(m.assigned.places, target)
	_, take := splitPlaces(target, keep)
	if len(revoke) > 0 && r.stillOwnsAny(revoke) {
		return current{epoch: m.epoch, previous: m.epoch, state: memberUnrevoked, assigned: held{places: keep},
			revoking: held{places: revoke}}
	}
	next := current{epoch: r.targetEpoch, previous: m.epoch, state: memberStable}
	var free []place
	for _, p := range take {
		if owner := r.owners[p]; owner != nil && owner != m {
			next.state = memberUnreleased
			continue
		}
		free = append(free, p)
	}
	next.assigned.places = joinPlaces(keep, free)
	return next
}

// revokeUnsubscribed revokes the partitions of topics to which the member no longer subscribes.
func (r *reconciliation) revokeUnsubscribed() current {
	m := r.member
	var keep, revoke []place
	for _, p := range m.assigned.places {
		if r.subscribed(p.topic) {
			keep = append(keep, p)
		} else {
			revoke = append(revoke, p)
		}
	}
	if len(revoke) == 0 {
		return m.current
	}
	next := m.current
	next.assigned.places, next.previous = keep, m.epoch
	if revoking := joinPlaces(m.revoking.places, revoke); r.stillOwnsAny(revoking) {
		next.state, next.revoking.places = memberUnrevoked, revoking
	}
	return next
}
