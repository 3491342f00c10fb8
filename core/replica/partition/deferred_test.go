package partition

import (
	"testing"

	"odradek/core/record"
)

// stopUsingFsync changes the topic's flush.messages.
func stopUsingFsync(p *Partition) {
	s := p.Settings
	s.FlushMessages = 100
	p.Configure(s, &Facts{})
}

func TestOnlyTopicsWithFsyncDeferWrites(t *testing.T) {
	replicated, nodes := leader(t, 1), []record.NodeID{1, 2}
	replicated.Assign(Assignment{Leader: 1, LeaderEpoch: 4, Replicas: nodes, ISR: nodes}, 0, &Facts{})
	for name, c := range map[string]struct {
		p                  *Partition
		deferrable, silent bool
	}{
		"one replica": {leader(t, 1), true, true}, "two replicas": {replicated, true, false},
		"without fsync": {leader(t, 100), false, false},
	} {
		add(c.p, 1)
		if deferrable, silent := c.p.DeferWrite(); deferrable != c.deferrable || silent != c.silent {
			t.Errorf("%s: DeferWrite returns %t and %t", name, deferrable, silent)
		}
	}
}

// A process crash loses a deferred append that is written but not durable, so no change of settings may acknowledge it.
func TestDeferredAppendWaitsAfterTheTopicStopsUsingFsync(t *testing.T) {
	for _, acks := range []int16{1, -1} {
		p, facts := leader(t, 1), &Facts{}
		deferred := add(p, 2)
		p.DeferWrite()
		p.Park(acks, deferred, 1, 0)
		p.OnWritten(p.Generation, deferred, facts)
		stopUsingFsync(p)
		later := add(p, 1)
		p.Park(acks, later, 2, 0)
		if p.OnWritten(p.Generation, later, facts); len(facts.Acked) > 0 || p.HighWatermark() > 0 || !p.Syncs() {
			t.Fatalf("acks=%d: before the commit, %v are acknowledged up to %d", acks, facts.Acked, p.HighWatermark())
		}
		p.OnDurable(p.Generation, deferred, facts)
		if len(facts.Acked) != 2 || p.HighWatermark() != later || p.Syncs() {
			t.Errorf("acks=%d: after the commit, %v are acknowledged up to %d", acks, facts.Acked, p.HighWatermark())
		}
	}
}

// No commit reports an append that a truncation has removed, so the replica must stop waiting for one.
func TestTruncationEndsTheWaitForADeferredAppend(t *testing.T) {
	p := leader(t, 1)
	add(p, 5)
	p.DeferWrite()
	stopUsingFsync(p)
	if p.RestoreTransactions(nil); p.Syncs() {
		t.Error("the replica still waits for fsync")
	}
}
