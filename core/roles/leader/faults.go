package leader

import (
	"odradek/core/api"
	"odradek/core/base/fault"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/replica"
	"odradek/core/replica/partition"
)

// Guard runs do for a replica and reports whether it completed. If do panics, the replica goes offline as if its log
// were lost. Another replica then takes over if possible, and this one is copied again.
func (l *Leader) Guard(rep *replica.Replica, do func()) (sound bool) {
	l.freshFacts()
	f := fault.Catch(do)
	if f == nil {
		return true
	}
	l.failAcked()
	l.NoteFault(f, "this replica is offline until other brokers take over the partition or this node restarts; other "+
		"partitions are not affected", env.Text("topic", rep.Topic), env.Number("partition", rep.ID.Partition))
	l.replica.Fetchers.Remove(rep.ID)
	var facts partition.Facts
	rep.Fail(errcode.KafkaStorageError, &facts)
	l.CompleteDelayed(rep, &facts)
	l.replica.RoleChanged(rep)
	l.replica.DiscardCleaning(rep.ID)
	l.failedReplicas = append(l.failedReplicas, rep.ID)
	return false
}

// failAcked fails the produce requests and markers that were being acknowledged when a panic occurred. It is unknown
// whether they are committed.
func (l *Leader) failAcked() {
	for _, a := range l.facts.Acked {
		if p, ok := l.delayedProduces[a.Produce]; ok && p.waiting[a.Index] {
			l.produceAcked(partition.Ack{Produce: a.Produce, Index: a.Index, Err: errcode.KafkaStorageError})
		} else if m, ok := l.delayedMarkers[a.Produce]; ok && m.waiting[a.Index] {
			l.markerAcked(a.Produce, a.Index, errcode.KafkaStorageError)
		} else {
			l.mirrorAcked(a.Produce, a.Index, errcode.KafkaStorageError)
		}
	}
}

// guardFetch runs any stage of a Fetch and recovers from a panic, like guardRead. After an error, the client starts a
// new fetch session.
func (l *Leader) guardFetch(a *fetching, answer func()) {
	if f := fault.Catch(answer); f != nil {
		l.NoteFault(f, "the broker rejected the fetch request that caused the error; no data is lost")
		l.Reply(contract.Reply{Conn: a.conn, Correlation: a.correlation, Key: api.Fetch,
			Fetch: &api.FetchResponse{Err: errcode.UnknownServerError}})
	}
}
