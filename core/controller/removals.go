package controller

import (
	"slices"

	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/record"
)

// The ISR lists a broker until its session ends. In that time, an operator may have restored or wiped its disk. A
// reassignment therefore removes replicas only on evidence that is newer than the request. See design record 77.

// mayRemove reports whether replicas can be removed now. If not, the partition gets a leader that stays, whose next
// proposal is the evidence.
func (e *election) mayRemove(d *draft, a ask, going []record.NodeID) bool {
	staying, proposed := except(d.isr, going), a.isr != nil
	switch {
	case !e.confirmRemovals(except(d.replicas, going)):
		return true
	case proposed && slices.Contains(staying, d.p.Leader):
		return true
	case len(staying) > 1 && (proposed || len(common(d.isr, going)) == 0):
		return true // an added replica has just caught up, or no counted copy goes
	}
	if slices.Contains(going, d.leader) {
		candidates := common(d.replicas, staying)
		if i := slices.IndexFunc(candidates, func(id record.NodeID) bool { return e.serves(d, id) }); i >= 0 {
			d.leader = candidates[i]
		}
	}
	return false
}

// losesWitness reports whether a change removes a replica with which an unverified member of the ELR might have to be
// compared. That member must then catch up with the leader instead.
func (e *election) losesWitness(d *draft, id record.NodeID) bool {
	if d.leader == record.NoNode || slices.Contains(d.p.Isr, id) || len(except(d.p.Replicas, d.replicas)) == 0 {
		return false
	}
	r, heard := e.reportOf(d, id)
	if b, ok := e.img.Broker(id); ok && !heard {
		return evidence.Level(b.Features) == evidence.Unverified
	}
	return r != nil && (r.Unverified || r.Gone) // a directory that is gone may return as an earlier copy
}

// confirmRemovals reports whether all these brokers would send the proposal. Kafka and earlier releases do not.
func (e *election) confirmRemovals(brokers []record.NodeID) bool {
	return !slices.ContainsFunc(brokers, func(id record.NodeID) bool {
		b, ok := e.img.Broker(id)
		return ok && !b.ConfirmsRemovals()
	})
}

// withdraw removes the added replicas that a later request no longer wants, and reports whether it did.
func (e *election) withdraw(d *draft, a ask) bool {
	going := common(d.adding, d.removing)
	if len(going) == 0 || !e.mayRemove(d, a, going) {
		return false
	}
	d.adding, d.removing = except(d.adding, going), except(d.removing, going)
	e.setReplicas(d, except(d.replicas, going))
	return true
}

// settleMove removes the replicas that a reassignment no longer needs, and reports whether it did.
func (e *election) settleMove(t *image.Topic, d *draft, a ask) bool {
	if d.leader == record.NoNode || !e.canFinish(t, d) {
		return e.withdraw(d, a)
	}
	if len(d.removing) > 0 && !e.mayRemove(d, a, d.removing) {
		return false
	}
	e.finish(d)
	return true
}

// prompt returns a record that makes the leader propose again, if only its proposal keeps a reassignment from
// completing. Its earlier one may have been decided with another min.insync.replicas.
func (e *election) prompt(t *image.Topic, partition int) []image.Record {
	if p := t.Partitions[partition]; p.AwaitsRemoval() && e.canFinish(t, newDraft(p)) {
		return []image.Record{repeat(t, int32(partition))}
	}
	return nil
}
