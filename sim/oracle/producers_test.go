package oracle

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/stream"
)

func expiringLogs() *Logs {
	return NewLogs(&watched{}, Node{}, 1, Rules{Forgets: true, ExpiryMs: 100}, &watched{}, nil)
}

func TestProducerExpiresOnlyAfterItsTransaction(t *testing.T) {
	l, id := expiringLogs(), stream.ID{Partition: 1}
	expect := func(wall record.UnixMillis, want bool) {
		t.Helper()
		if l.advance(wall); l.mayHaveExpired(id, 7, 0) != want {
			t.Errorf("at time %d, the producer may have expired: %t, want %t", wall, !want, want)
		}
	}
	l.noteUse(id, 7, 0, true)
	expect(1000, false)
	l.noteUse(id, 7, 1, false)
	l.Started() // A restart does not make the producer older.
	expect(1099, false)
	expect(1100, true)
}

func TestLastBatchIsCompactedOnlyAfterExpiry(t *testing.T) {
	for _, c := range []struct {
		at   record.UnixMillis
		to   record.Offset
		want bool
	}{{100, 6, true}, {99, 6, false}, {100, 5, false}} {
		l, id := expiringLogs(), stream.ID{Partition: 1}
		l.noteUse(id, 7, 5, false)
		l.advance(c.at)
		l.noteCompactions([]contract.Job{{Kind: contract.JobCompact, Stream: id,
			Compact: &contract.Compaction{To: c.to}}})
		l.advance(1000)
		if got := l.mayBeCompacted(l.log(id), producer.Last{ID: 7, Offset: 5}); got != c.want {
			t.Errorf("compaction to offset %d at time %d: got %t, want %t", c.to, c.at, got, c.want)
		}
	}
}

func TestLastBatchIsCompactedOnlyIfItsLostSuccessorReplacedIt(t *testing.T) {
	data := record.Batch{ProducerID: 7, ProducerEpoch: 1}
	marker := func(epoch int16) record.Batch { return record.NewMarker(7, epoch, record.Marker{}, 0) }
	for name, c := range map[string]struct {
		successor  record.Batch
		appendedAt record.UnixMillis // the compaction starts at time 10
		logEnd     record.Offset
		want       bool
	}{
		"a batch":                      {data, 5, 6, true},
		"a marker with a higher epoch": {marker(2), 5, 6, true},
		"a marker with the same epoch": {marker(1), 5, 6, false},
		"appended after compaction":    {marker(2), 15, 6, false},
		"still in the log":             {marker(2), 5, 7, false},
	} {
		l, id := NewLogs(&watched{}, Node{}, 1, Rules{}, &watched{}, nil), stream.ID{Partition: 1}
		o := l.log(id)
		o.compactedTo, o.compactedAt, c.successor.BaseOffset = 6, 10, 6
		l.advance(c.appendedAt)
		l.trackProducer(o, &c.successor)
		l.noteLoaded(&contract.Event{Kind: contract.EvTruncated, Stream: id,
			Opened: &contract.Opened{LogEnd: c.logEnd}})
		if got := l.mayBeCompacted(o, producer.Last{ID: 7, Epoch: 1, Offset: 5}); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

func TestMarkerRepeatsOnlyAfterExpiry(t *testing.T) {
	for wall, want := range map[record.UnixMillis]string{99: "T5", 100: ""} {
		run, logs := &watched{}, expiringLogs()
		l := NewTxns(run, NewTracker(run, nil), TxnRules{Forgets: true}, nil)
		l.decisions[txnEpoch{7, 1}] = []txnDecision{{}}
		marker := record.NewMarker(7, 1, record.Marker{}, 0)
		p := &txnLog{TrackedLog: &TrackedLog{replicas: map[record.NodeID][]record.Batch{1: {marker}}}}
		logs.noteUse(p.ID, 7, 0, false)
		marker.BaseOffset = 1
		if l.checkRepeated(&Step{Node: 1, Wall: wall, Logs: logs}, p, &marker); run.fired != want {
			t.Errorf("after %d ms: found %q, want %q", wall, run.fired, want)
		}
	}
}
