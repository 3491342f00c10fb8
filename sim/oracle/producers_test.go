package oracle

import (
	"testing"

	"odradek/core/contract"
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
		if got := l.mayBeCompacted(l.log(id), 7, 5); got != c.want {
			t.Errorf("compaction to offset %d at time %d: got %t, want %t", c.to, c.at, got, c.want)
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
