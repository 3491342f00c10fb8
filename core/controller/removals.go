package controller

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/controller/fitness"
	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/record"
)

// A broker stays in the ISR until its session expires. During that time, an operator may have restored or wiped its
// disk. A reassignment therefore removes replicas only after an AlterPartition request, sent after the reassignment was
// requested, has confirmed that the remaining replicas are up to date. See design record 77.

// mayRemove reports whether the replicas in removed can be removed now. If they cannot, it tries to move the leadership
// to a replica that remains. The next AlterPartition request of that leader confirms the removal.
func (e *election) mayRemove(d *draft, a ask, removed []record.NodeID) bool {
	staying, proposed := except(d.isr, removed), a.isr != nil
	switch {
	case !e.allConfirmRemovals(except(d.replicas, removed)):
		return true
	case proposed && slices.Contains(staying, d.p.Leader) && !a.holdsRemoval:
		return true
	case len(staying) > 1 && (proposed || len(common(d.isr, removed)) == 0):
		return true // an added replica has just caught up, or none of the removed replicas is in the ISR
	}
	if slices.Contains(removed, d.leader) {
		e.handOver(d, staying)
	}
	return false
}

// holdsRemoval reports whether the leader has marked a proposal as one that does not confirm a removal.
func holdsRemoval(asked *kmsg.AlterPartitionRequestTopicPartition) (holds bool) {
	asked.UnknownTags.Each(func(tag uint32, _ []byte) { holds = holds || tag == image.HoldsRemovalTag })
	return holds
}

// handOver moves the leadership to the fittest of the replicas that stay. A demoted one may be unable to lead, so a
// fitter leader waits for the end of the demotion.
func (e *election) handOver(d *draft, staying []record.NodeID) {
	current := e.fitnessIn(d, d.leader)
	e.electFittest(d, func(id record.NodeID) bool {
		rank := e.fitnessIn(d, id)
		mustWait := (rank == fitness.Slow || rank == fitness.Stalled) && current < rank
		return slices.Contains(staying, id) && e.serves(d, id) && !mustWait
	})
}

// removesWitness reports whether the ELR member id is unverified while a change removes replicas. The controller might
// need a removed replica as a witness, to check that the member's log is complete. The member must then catch up with
// the leader instead.
func (e *election) removesWitness(d *draft, id record.NodeID) bool {
	if d.leader == record.NoNode || slices.Contains(d.p.Isr, id) || len(except(d.p.Replicas, d.replicas)) == 0 {
		return false
	}
	r, received := e.reportOf(d, id)
	if b, ok := e.img.Broker(id); ok && !received {
		return evidence.Level(b.Features) == evidence.Unverified
	}
	return r != nil && (r.Unverified || r.Gone) // a missing directory may later be restored from an earlier copy
}

// allConfirmRemovals reports whether each of the brokers would, as the leader, send the AlterPartition request that
// confirms a removal. Apache Kafka and earlier releases do not send it.
func (e *election) allConfirmRemovals(brokers []record.NodeID) bool {
	return !slices.ContainsFunc(brokers, func(id record.NodeID) bool {
		b, ok := e.img.Broker(id)
		return ok && !b.ConfirmsRemovals()
	})
}

// withdraw removes the replicas that a reassignment added, but that are not in the target of a later request. It
// reports whether it removed any.
func (e *election) withdraw(d *draft, a ask) bool {
	removed := common(d.adding, d.removing)
	if len(removed) == 0 || !e.mayRemove(d, a, removed) {
		return false
	}
	d.adding, d.removing = except(d.adding, removed), except(d.removing, removed)
	e.setReplicas(d, except(d.replicas, removed))
	return true
}

// removeUnneededReplicas removes the replicas that a reassignment no longer needs, and reports whether it did.
func (e *election) removeUnneededReplicas(t *image.Topic, d *draft, a ask) bool {
	if d.leader == record.NoNode || !e.canFinish(t, d) {
		return e.withdraw(d, a)
	}
	if len(d.removing) > 0 && !e.mayRemove(d, a, d.removing) {
		return false
	}
	e.finish(d)
	return true
}

// requestConfirmation returns a record that makes the leader send AlterPartition again, if the reassignment waits only
// for that request. The controller may have evaluated the leader's previous request with a different
// min.insync.replicas.
func (e *election) requestConfirmation(t *image.Topic, partition int) []image.Record {
	if p := t.Partitions[partition]; p.AwaitsRemoval() && e.canFinish(t, newDraft(p)) {
		return []image.Record{repeat(t, int32(partition))}
	}
	return nil
}
