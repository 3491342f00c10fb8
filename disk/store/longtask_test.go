package store

import (
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"odradek/core/contract"
)

// startLongTask blocks the maintenance of a log that has entries in the journal, until the test ends. It returns the
// number of syncs of the topic "other".
func (p *probedStore) startLongTask(t *testing.T) *atomic.Int64 {
	busy, blocked, release := p.topic(0, "busy", 1), make(chan struct{}), make(chan struct{})
	signal, otherSyncs := sync.OnceFunc(func() { close(blocked) }), new(atomic.Int64)
	p.fs.observe(func(c diskCall) {
		if strings.HasPrefix(c.path, "busy") {
			signal()
			<-release
		} else if strings.HasPrefix(c.path, "other") && c.kind == "sync" {
			otherSyncs.Add(1)
		}
	})
	p.issue(busy, contract.DiskOp{Kind: contract.DiskCheckpoint, State: oneEpoch()})
	<-blocked
	t.Cleanup(func() {
		close(release)
		p.awaitIdle()
		closeStore(t, p.Store)
	})
	return otherSyncs
}

func TestLongTaskDoesNotBlockAFullJournal(t *testing.T) {
	o := withTails()
	o.JournalPart = 16 << 10
	p := openProbed(t, t.TempDir(), o, 0)
	other := p.topic(1, "other", 1)
	syncs := p.startLongTask(t)
	for range 200 {
		p.write(true, other...)
	}
	if syncs.Load() == 0 {
		t.Error("the journal has not filled")
	}
}

func TestRemovedJournalAcknowledgesNothingDuringALongTask(t *testing.T) {
	root := t.TempDir()
	p := openProbed(t, root, withTails(), 0)
	other := p.topic(1, "other", 1)
	syncs := p.startLongTask(t)
	paths, _ := filepath.Glob(filepath.Join(root, "odradek-journal*"))
	for _, path := range paths {
		if err := os.RemoveAll(path); err != nil {
			t.Fatal(err)
		}
	}
	l := p.dirs[0]
	l.dirMu.Lock()
	l.dir.CheckJournal(nil)
	l.dirMu.Unlock()
	if p.write(true, other...); syncs.Load() == 0 {
		t.Error("an append was acknowledged without a sync of its segment")
	}
}
