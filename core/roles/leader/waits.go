package leader

import (
	"slices"

	"odradek/core/env"
)

// Waits counts the waiting requests of clients and followers.
func (l *Leader) Waits() []env.Waiting {
	return []env.Waiting{
		{Count: len(l.delayedProduces), What: "produces"},
		{Count: len(l.delayedMarkers), What: "WriteTxnMarkers requests"},
		{Count: l.replica.Consumers.Waiters.Len() + l.replica.Committers.Waiters.Len(), What: "fetches"},
		{Count: len(l.delayedMirrors), What: "MirrorAppend requests"},
		{Count: len(l.delayedDeletes), What: "DeleteRecords requests"},
		{Count: len(l.verifying.open), What: "batches awaiting transaction verification"},
	}
}

// Owns reports whether a timer belongs to a request that is pending here.
func (l *Leader) Owns(key env.TimerKey) (ok bool) {
	switch key.Kind {
	case env.TimerProduce:
		_, ok = l.delayedProduces[key.ID]
	case env.TimerMarkers:
		_, ok = l.delayedMarkers[key.ID]
	case env.TimerMirrorAppend:
		_, ok = l.delayedMirrors[key.ID]
	case env.TimerFetch:
		_, ok = l.parkedFetch(key.ID)
		ok = ok || l.earlyAt(key.ID) >= 0
	case env.TimerDelete:
		ok = slices.ContainsFunc(l.delayedDeletes, func(d *delayedDelete) bool { return d.id == key.ID })
	case env.TimerVerify:
		_, ok = l.verifying.retries[key.ID]
	}
	return ok
}
