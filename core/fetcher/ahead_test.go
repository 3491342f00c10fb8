package fetcher

import (
	"testing"

	"odradek/core/record"
	"odradek/core/stream"
)

// brings delivers a response with ten more offsets and the given high watermark. It is large enough to trigger a sync.
func (n *node) brings(id stream.ID, committed record.Offset) { n.bringsBytes(id, committed, syncStep) }

// bringsBytes is like brings for a response of any size, and reports whether it triggered a sync.
func (n *node) bringsBytes(id stream.ID, committed record.Offset, bytes int64) bool {
	n.alter(id, func(at *Position) { at.End += 10 })
	n.Advance(n.at[id])
	n.Progress(n.at[id], committed, 1)
	return n.SyncsNow(n.at[id], bytes)
}

func (n *node) alter(id stream.ID, how func(*Position)) {
	at := n.at[id]
	how(&at)
	at.Pending = at.Counted < at.End
	n.at[id] = at
	n.Count(at)
}

func (n *node) mayFetch(id stream.ID) bool { return n.partitions[id].by.mayFetch() }

func written(at *Position) { at.Written = at.End }

func TestCopyFetchesAheadOfItsDisk(t *testing.T) {
	n := newNode()
	id := n.adds(1)[0]
	for answer := range maxUnsynced {
		if n.brings(id, 1000); !n.mayFetch(id) {
			t.Fatalf("it waits for answer %d to be written", answer)
		}
		n.alter(id, written)
	}
	n.brings(id, 1000)
	if n.alter(id, written); n.mayFetch(id) {
		t.Fatalf("it fetches while %d answers are not synced", maxUnsynced+1)
	}
	if n.alter(id, func(at *Position) { at.Counted = 10 }); !n.mayFetch(id) {
		t.Fatal("it waits though the oldest of them is synced")
	}
	n.alter(id, func(at *Position) { at.Counted = at.End })
	for range maxUnwritten + 1 {
		n.brings(id, 1000)
	}
	if n.mayFetch(id) {
		t.Fatalf("it fetches while %d answers wait in memory", maxUnwritten+1)
	}
}

func TestSmallAnswersShareASync(t *testing.T) {
	n := newNode()
	id := n.adds(1)[0]
	const shares = 8
	for answer := 1; answer <= 2*shares; answer++ {
		if syncs := n.bringsBytes(id, 1000, syncStep/shares); syncs != (answer%shares == 0) {
			t.Fatalf("a sync with answer %d: %t", answer, syncs)
		}
		if n.alter(id, written); !n.mayFetch(id) {
			t.Fatalf("it waits after answer %d", answer)
		}
	}
	if !n.bringsBytes(id, n.at[id].End+10, 1) {
		t.Error("no sync of the answer that reaches the high watermark")
	}
}

// If the leader could treat the fetch offset as an acknowledgement, the fetch waits until the log is durable.
func TestNoClaimAheadOfTheDisk(t *testing.T) {
	for name, x := range map[string]struct {
		committed record.Offset
		then      func(*Position)
	}{
		"at the high watermark":    {10, written},
		"above the high watermark": {5, written},
		"in another leader epoch":  {1000, func(at *Position) { at.Generation++ }},
		"in the ISR":               {1000, func(at *Position) { at.InSync = true }},
	} {
		n := newNode()
		id := n.adds(1)[0]
		n.brings(id, x.committed)
		if n.alter(id, x.then); n.mayFetch(id) {
			t.Errorf("%s: it fetches from an offset that is not durable", name)
		}
		if n.alter(id, func(at *Position) { at.Counted = at.End }); !n.mayFetch(id) {
			t.Errorf("%s: it waits though all is durable", name)
		}
	}
}
