package leader

import (
	"odradek/core/replica"
)

// This file has the leader's part in a handover (design record 124).

// beforeEarlyAck is called before a write with acks=1 begins to wait. During a handover, it waits for the followers.
func (l *Leader) beforeEarlyAck(rep *replica.Replica) {
	l.AcksEarly = true
	if l.HoldsAcks && rep.HoldAcks() {
		l.holding = append(l.holding, rep.ID)
	}
}

// ReleaseAcks ends the holds after a handover. It waits until the replicas know their new roles.
func (l *Leader) ReleaseAcks() {
	if l.HoldsAcks || len(l.replica.LocalChanges) > 0 {
		return
	}
	held := l.holding
	l.holding = nil
	for _, id := range held {
		if rep, ok := l.replica.Replicas[id]; ok {
			l.Guard(rep, func() {
				rep.ReleaseAcks(l.freshFacts())
				l.CompleteDelayed(rep, &l.facts)
			})
		}
	}
}

// Unsecured counts the records that this broker may have acknowledged, once for each in-sync follower that lacks them.
func (l *Leader) Unsecured() (records int64) {
	for _, rep := range l.replica.Replicas { // any order: a sum
		records += rep.Unsecured()
	}
	return records
}

// DropLagging proposes ISRs without the followers that lack acknowledged records, once a handover gives them up.
func (l *Leader) DropLagging() {
	if !l.lifecycle.DropsLagging() {
		return
	}
	for _, id := range l.replica.SortedReplicas() {
		if rep := l.replica.Replicas[id]; !rep.Secured() {
			rep.DropLagging()
			l.MaybeAlterISR(rep)
		}
	}
}
