package store

import (
	"strings"
	"sync/atomic"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment"
)

const largeLogRecords = 400_000

// largeLog creates a segment of 5 MB with a memory-mapped offset index and a time index of one entry.
func (p *probedStore) largeLog() []stream.ID {
	ids := []stream.ID{sid(0)}
	p.issue(ids, createOp(ids[0], "large"))
	for base := record.Offset(0); base < largeLogRecords; base += 400 {
		p.issue(ids, appendOp(p.t, ids[0], base, 400, false))
	}
	return ids
}

func (p *probedStore) countSegmentReads() *atomic.Int64 {
	var bytes atomic.Int64
	p.fs.observe(func(c diskCall) {
		if strings.HasSuffix(c.path, ".log") {
			bytes.Add(int64(c.bytes))
		}
	})
	return &bytes
}

func locateJob(job contract.JobID, id stream.ID, from record.Offset) contract.Job {
	return contract.Job{Kind: contract.JobLocate, ID: job, Budget: 1,
		Locate: []contract.LocatePartition{{Stream: id, From: from, Limit: largeLogRecords, MaxBytes: 1}}}
}

func (p *probedStore) runJob(job contract.Job) contract.Event {
	p.Do(nil, nil, []contract.Job{job})
	return p.wait("a job", func(ev *contract.Event) bool { return ev.Job == job.ID })
}

// The truncation also removes the newest checkpoint, so the producer state comes from the one before.
func TestTruncationReadsLittle(t *testing.T) {
	p := openProbed(t, t.TempDir(), withTails(), 0)
	defer closeStore(t, p.Store)
	ids, checkpoint := p.largeLog(), contract.DiskOp{Kind: contract.DiskCheckpoint, State: oneEpoch()}
	p.issue(ids, checkpoint, appendOp(t, ids[0], largeLogRecords, 1, true),
		appendOp(t, ids[0], largeLogRecords+1, 1, true), checkpoint)
	p.awaitIdle()
	read := p.countSegmentReads()
	p.issue(ids, contract.DiskOp{Kind: contract.DiskTruncate, Generation: 1, To: largeLogRecords + 1,
		CopyFrom: largeLogRecords + 1, CopyBytes: 1 << 20})
	p.truncated(ids[0], 1, largeLogRecords+1)
	found := p.runJob(locateJob(1, ids[0], largeLogRecords/2)).Located.Partitions[0]
	if read.Load() > 256<<10 || len(found.Extents) != 1 {
		t.Errorf("a truncation and a lookup read %d bytes, and found %+v", read.Load(), found)
	}
}

func TestRestartKeepsTheOffsetIndex(t *testing.T) {
	root := t.TempDir()
	p := openProbed(t, root, segment.Options{}, 0)
	ids := p.largeLog()
	p.issue(ids, contract.DiskOp{Kind: contract.DiskRoll, Base: largeLogRecords, State: oneEpoch()},
		contract.DiskOp{Kind: contract.DiskCheckpoint, State: oneEpoch(), Close: true})
	p.Do(nil, []contract.Store{{Slot: contract.Slot{Name: contract.RecoveryPointCheckpoint},
		Bytes: contract.FormatCheckpoint([]contract.CheckpointEntry{{Topic: "large", Offset: largeLogRecords}})}}, nil)
	closeStore(t, p.Store)

	p = openProbed(t, root, segment.Options{}, 0)
	defer closeStore(t, p.Store)
	read := p.countSegmentReads()
	found := p.runJob(locateJob(1, ids[0], largeLogRecords-1000)).Located.Partitions[0]
	if read.Load() > 64<<10 || len(found.Extents) != 1 {
		t.Errorf("a lookup read %d bytes, and found %+v", read.Load(), found)
	}
}

func TestBacklogReadsStarveNoOtherReader(t *testing.T) {
	p := openProbed(t, t.TempDir(), segment.Options{}, 0)
	defer closeStore(t, p.Store)
	cold, other := p.topic(0, "cold", 1)[0], p.topic(1, "other", 1)[0]
	p.issue([]stream.ID{stream.Metadata}, createOp(stream.Metadata, stream.MetadataName))
	p.write(false, stream.Metadata)
	release := make(chan struct{})
	defer close(release)
	p.fs.observe(func(c diskCall) {
		if c.kind == "read" && strings.HasPrefix(c.path, "cold") {
			<-release
		}
	})
	for i := range contract.JobID(100) {
		p.Do(nil, nil, []contract.Job{locateJob(100+i, cold, 1)})
	}
	follower := locateJob(1, other, 1)
	follower.ForFollower = true
	p.runJob(follower)
	p.runJob(locateJob(2, stream.Metadata, 0))
	p.runJob(contract.Job{Kind: contract.JobLoad, ID: 3, Stream: other})
}
