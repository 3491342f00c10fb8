package fetcher

import (
	"testing"

	"odradek/core/record"
	"odradek/core/stream"
)

// deliver delivers a response with ten more offsets and the given high watermark. The response is large enough to
// trigger a sync.
func (n *node) deliver(id stream.ID, committed record.Offset) {
	n.deliverBytes(id, committed, syncStep)
}

// deliverBytes is like deliver for a response of any size, and reports whether it triggered a sync.
func (n *node) deliverBytes(id stream.ID, committed record.Offset, bytes int64) bool {
	n.updatePosition(id, func(at *Position) { at.End += 10 })
	n.Advance(n.positions[id])
	n.Progress(n.positions[id], committed, 1)
	return n.SyncsNow(n.positions[id], bytes)
}

func (n *node) updatePosition(id stream.ID, update func(*Position)) {
	at := n.positions[id]
	update(&at)
	at.Pending = at.Counted < at.End
	n.positions[id] = at
	n.Count(at)
}

func (n *node) mayFetch(id stream.ID) bool { return n.partitions[id].fetcher.mayFetch() }

func markWritten(at *Position) { at.Written = at.End }

func TestCatchUpFetchesAheadOfSync(t *testing.T) {
	n := newNode()
	id := n.addReassigned(1)[0]
	for response := range maxUnsynced {
		if n.deliver(id, 1000); !n.mayFetch(id) {
			t.Fatalf("the fetcher waits for response %d to be written", response)
		}
		n.updatePosition(id, markWritten)
	}
	n.deliver(id, 1000)
	if n.updatePosition(id, markWritten); n.mayFetch(id) {
		t.Fatalf("the fetcher fetches while %d responses are not synced", maxUnsynced+1)
	}
	if n.updatePosition(id, func(at *Position) { at.Counted = 10 }); !n.mayFetch(id) {
		t.Fatal("the fetcher waits though the oldest of them is synced")
	}
	n.updatePosition(id, func(at *Position) { at.Counted = at.End })
	for range maxUnwritten + 1 {
		n.deliver(id, 1000)
	}
	if n.mayFetch(id) {
		t.Fatalf("the fetcher fetches while %d responses wait in memory", maxUnwritten+1)
	}
}

func TestSmallResponsesShareASync(t *testing.T) {
	n := newNode()
	id := n.addReassigned(1)[0]
	const shares = 8
	for response := 1; response <= 2*shares; response++ {
		if syncs := n.deliverBytes(id, 1000, syncStep/shares); syncs != (response%shares == 0) {
			t.Fatalf("a sync with response %d: %t", response, syncs)
		}
		if n.updatePosition(id, markWritten); !n.mayFetch(id) {
			t.Fatalf("the fetcher waits after response %d", response)
		}
	}
	if !n.deliverBytes(id, n.positions[id].End+10, 1) {
		t.Error("no sync of the response that reaches the high watermark")
	}
}

// If the leader could treat the fetch offset as an acknowledgement, the fetch waits until the log is durable.
func TestFetchWaitsForSyncWhenItAcknowledges(t *testing.T) {
	for name, x := range map[string]struct {
		committed record.Offset
		then      func(*Position)
	}{
		"at the high watermark":    {10, markWritten},
		"above the high watermark": {5, markWritten},
		"in another leader epoch":  {1000, func(at *Position) { at.Generation++ }},
		"in the ISR":               {1000, func(at *Position) { at.InSync = true }},
	} {
		n := newNode()
		id := n.addReassigned(1)[0]
		n.deliver(id, x.committed)
		if n.updatePosition(id, x.then); n.mayFetch(id) {
			t.Errorf("%s: the fetcher fetches from an offset that is not durable", name)
		}
		if n.updatePosition(id, func(at *Position) { at.Counted = at.End }); !n.mayFetch(id) {
			t.Errorf("%s: the fetcher waits though all is durable", name)
		}
	}
}
