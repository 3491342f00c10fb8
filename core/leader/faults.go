package leader

import (
	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/fault"
	"odradek/core/partition"
	"odradek/core/replica"
)

// Guard has something done for a replica. An error of the code there gives the replica up, as if
// its log were lost: another one leads, where there is any, and this one is copied anew.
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
	l.replica.VoidCleaning(rep.ID)
	l.givenUp = append(l.givenUp, rep.ID)
	return false
}

// failAcked answers the produces and markers whose acknowledgement was under way when an error
// came: whether they are committed is not known.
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

// guardFetch is guardRead for a Fetch, wherever it has come to. Its client begins another fetch
// session.
func (l *Leader) guardFetch(a *fetching, answer func()) {
	if f := fault.Catch(answer); f != nil {
		l.NoteFault(f, "the broker rejected the fetch request that caused the error; no data is lost")
		l.Reply(contract.Reply{Conn: a.conn, Correlation: a.correlation, Key: api.Fetch,
			Fetch: &api.FetchResponse{Err: errcode.UnknownServerError}})
	}
}
