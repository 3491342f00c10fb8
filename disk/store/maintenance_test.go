package store

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment"
	"odradek/disk/segment/tail"
	"odradek/disk/vfs/filecache"
	"odradek/disk/vfs/osfs"
	"odradek/internal/testkit/need"
)

// probedStore is a Store on a probeFS, behind a file cache as in production.
type probedStore struct {
	*Store
	*sink
	fs   *probeFS
	ends map[stream.ID]record.Offset
}

func openProbed(t *testing.T, root string, o segment.Options, writers int) *probedStore {
	p := &probedStore{sink: newSink(t), fs: &probeFS{FS: osfs.New(root)}, ends: map[stream.ID]record.Offset{}}
	dir := segment.OpenDirWith(filecache.New(p.fs, filecache.Limits{}), 0, o)
	var err error
	p.Store, _, err = Open(Options{Dirs: []*segment.Dir{dir}, Complete: p.sink.complete, Writers: writers})
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func withTails() segment.Options {
	return segment.Options{Tails: tail.NewPool(tail.Config{Budget: 8 << 20, BlockSize: 64 << 10})}
}

// issue passes ops to the store for each of the logs.
func (p *probedStore) issue(ids []stream.ID, ops ...contract.DiskOp) {
	var all []contract.DiskOp
	for _, id := range ids {
		for _, op := range ops {
			op.Stream = id
			all = append(all, op)
		}
	}
	p.Do(all, nil, nil)
}

// write durably appends one record to each log, through the journal or through a sync of the segment.
func (p *probedStore) write(journaled bool, ids ...stream.ID) {
	var ops []contract.DiskOp
	for _, id := range ids {
		op := appendOp(p.t, id, p.ends[id], 1, true)
		op.Deferrable = journaled
		ops = append(ops, op)
		p.ends[id]++
	}
	p.Do(ops, nil, nil)
	for _, id := range ids {
		p.durable(id, 0, p.ends[id])
	}
}

func (p *probedStore) isIdle() bool {
	l := p.dirs[0]
	if !l.dirMu.TryLock() {
		return false
	}
	defer l.dirMu.Unlock()
	l.queueMu.Lock()
	defer l.queueMu.Unlock()
	return len(l.pending) == 0 && l.tasks == 0 && !l.inFly && !l.dir.Busy()
}

func (p *probedStore) awaitIdle() { need.Eventually(p.t, "the end of all maintenance", p.isIdle) }

// topic creates partitions with three records each, of which the journal has two.
func (p *probedStore) topic(number int, name string, partitions int) (ids []stream.ID) {
	for i := range partitions {
		ids = append(ids, stream.ID{Topic: sid(number).Topic, Partition: int32(i)})
	}
	p.issue(ids, createOp(stream.ID{}, name))
	for range 3 {
		p.write(true, ids...)
	}
	p.awaitIdle()
	return ids
}

func oneEpoch() *contract.LogState {
	return &contract.LogState{Epochs: []stream.EpochStart{{Epoch: 1}}}
}

// maintenanceCases returns operations for the logs of probedStore.topic.
func maintenanceCases() map[string][]contract.DiskOp {
	roll := contract.DiskOp{Kind: contract.DiskRoll, Base: 3, State: oneEpoch()}
	remove := contract.DiskOp{Kind: contract.DiskDelete, All: true}
	return map[string][]contract.DiskOp{
		"roll":       {roll},
		"checkpoint": {{Kind: contract.DiskCheckpoint, State: oneEpoch()}},
		"retention":  {roll, {Kind: contract.DiskDelete, To: 3, Kept: true}, {Kind: contract.DiskPurge, To: 3}},
		"truncation": {{Kind: contract.DiskTruncate, To: 2, CopyFrom: 2, CopyBytes: 1 << 20}},
		"deletion":   {remove},
		"creation":   {remove, createOp(stream.ID{}, "busy"), {Kind: contract.DiskRoll}},
	}
}

// Each disk call of a log's maintenance blocks until another log and the metadata log have completed durable writes.
func TestMaintenanceDelaysNoOtherLog(t *testing.T) {
	for name, ops := range maintenanceCases() {
		for _, writers := range []int{0, 2} {
			onBothPaths(t, fmt.Sprint(name, ", writers: ", writers), func(t *testing.T, o segment.Options) {
				writeDuringEachCall(t, openProbed(t, t.TempDir(), o, writers), ops)
			})
		}
	}
}

func writeDuringEachCall(t *testing.T, p *probedStore, ops []contract.DiskOp) {
	busy, other := p.topic(0, "busy", 1), p.topic(1, "other", 1)
	p.issue([]stream.ID{stream.Metadata}, createOp(stream.Metadata, stream.MetadataName))
	p.write(false, stream.Metadata)
	blocked, release := make(chan diskCall), make(chan struct{})
	p.fs.observe(func(c diskCall) {
		if strings.HasPrefix(c.path, "busy") {
			blocked <- c
			<-release
		}
	})
	p.issue(busy, ops...)
	calls := 0
	for !p.isIdle() {
		select {
		case c := <-blocked:
			t.Log(c)
			p.write(true, other...)
			p.issue(other, contract.DiskOp{Kind: contract.DiskRoll, Base: p.ends[other[0]]})
			p.write(false, other[0], stream.Metadata)
			p.write(true, other...)
			calls++
			release <- struct{}{}
		case <-time.After(time.Millisecond):
		}
	}
	p.fs.hook.Store(nil)
	closeStore(t, p.Store)
	if calls < 3 {
		t.Errorf("the maintenance made only %d calls", calls)
	}
}

// Each log syncs its own files. The syncs of the log directory and of odradek-streams are shared, so together they
// add less than one for each log.
func TestMaintenanceSharesSyncs(t *testing.T) {
	need.Slow(t)
	const logs = 128
	own := map[string]int64{"roll": 1, "checkpoint": 6, "retention": 7, "truncation": 4, "deletion": 0, "creation": 2}
	for name, ops := range maintenanceCases() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := openProbed(t, t.TempDir(), withTails(), 0)
			defer closeStore(t, p.Store)
			ids := p.topic(0, "busy", logs)
			var calls, syncs atomic.Int64
			p.fs.observe(func(c diskCall) {
				if c.kind != "sync" {
					calls.Add(1)
					return
				}
				syncs.Add(1)
				for seen := int64(-1); seen != calls.Load(); time.Sleep(50 * time.Millisecond) {
					seen = calls.Load() // A sync is slower than all other work, even on a busy machine.
				}
			})
			p.issue(ids, ops...)
			p.awaitIdle()
			t.Logf("%d syncs for %d logs", syncs.Load(), logs)
			if limit := (own[name] + 1) * logs; syncs.Load() >= limit {
				t.Errorf("want fewer than %d syncs", limit)
			}
		})
	}
}

// First records cost the same number of disk calls for each partition, however many there are.
func TestFirstRecordsScale(t *testing.T) {
	cost := func(partitions int) int64 {
		p := openProbed(t, t.TempDir(), withTails(), 0)
		defer closeStore(t, p.Store)
		var calls atomic.Int64
		p.fs.observe(func(diskCall) { calls.Add(1) })
		p.topic(0, "wide", partitions)
		return calls.Load()
	}
	if few, many := cost(50), cost(500); many > 15*few {
		t.Errorf("%d disk calls for 50 partitions, and %d for 500", few, many)
	}
}
