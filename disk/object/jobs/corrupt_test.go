package jobs

import (
	"slices"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/tier"
	"odradek/disk/segment"
	"odradek/disk/segment/formats"
)

// The only replica uploads what precedes and follows its corrupt batches, wherever they are in the segment.
func TestUploadPassesCorruptBatches(t *testing.T) {
	type ranges = []contract.OffsetRange
	for name, c := range map[string]struct {
		corrupt []int64 // among five batches of two offsets
		uploads ranges
	}{
		"first":          {[]int64{0}, ranges{{From: 2, To: 10}}},
		"middle":         {[]int64{2}, ranges{{From: 0, To: 4}, {From: 6, To: 10}}},
		"last":           {[]int64{4}, ranges{{From: 0, To: 8}, {From: 10, To: 10}}},
		"second, fourth": {[]int64{1, 3}, ranges{{From: 0, To: 2}, {From: 4, To: 6}, {From: 8, To: 10}}},
	} {
		for part, within := range map[string]int64{"magic byte": 16, "records": 70} {
			t.Run(name+" "+part, func(t *testing.T) {
				l := newCluster(t, 13, nil).newLog('a', 0)
				l.fill(2)
				for _, batch := range c.corrupt {
					_ = l.disk.Flip("a-0/"+formats.LogName(0), batch*int64(l.batches[0].Size)+within, 1)
				}
				for _, r := range c.uploads {
					job := l.job(contract.TierUpload)
					job.Ranges, job.Alone = ranges{r}, true
					l.commit(job)
				}
				if l.upload(); l.pointer.End != 20 || l.pointer.Damaged != 2*int64(len(c.corrupt)) {
					t.Errorf("the pointer is %+v, want the end 20 and the corrupt offsets as damaged", l.pointer)
				}
				for _, r := range c.uploads {
					for offset := r.From; offset < r.To; offset += 2 {
						_, done := l.read(offset)
						expectResult(t, done, contract.TierOK)
					}
				}
			})
		}
	}
}

// corrupt changes a byte of a batch in the first segment.
func (l *testLog) corrupt(batch, within int64) {
	_ = l.disk.Flip("a-0/"+formats.LogName(0), batch*int64(l.batches[0].Size)+within, 1)
}

// recoverLogs opens the logs again, as a restart does.
func (c *cluster) recoverLogs() {
	c.dir = segment.OpenDirWith(c.dir.FS(), 0, segment.Options{IndexInterval: 400, IndexBytes: 8000})
	folders, err := c.dir.Folders()
	for i := 0; err == nil && i < len(folders); i++ {
		var log *segment.Log
		if log, _, err = c.dir.Recover(folders[i], new(segment.Scratch)); err == nil {
			err = c.dir.Add(log)
		}
	}
	if err != nil {
		c.t.Fatalf("%v", err)
	}
}

// A pack or an upload fails if and only if its range includes a corrupt batch, whether or not recovery has found it.
func TestNoObjectCoversLostOffsets(t *testing.T) {
	for batch := range int64(5) {
		for _, within := range []int64{16, 70} { // the magic byte and the records
			for _, recovered := range []bool{false, true} {
				l := newCluster(t, 13, nil).newLog('a', 0)
				l.fill(2)
				if l.corrupt(batch, within); recovered {
					l.recoverLogs()
				}
				lost := record.Offset(2 * batch)
				for _, r := range []contract.OffsetRange{{From: 0, To: lost}, {From: 0, To: 10}, {From: 0, To: 20},
					{From: lost, To: lost + 2}, {From: lost, To: 20}, {From: lost + 2, To: 20}} {
					upload := l.job(contract.TierUpload)
					upload.Ranges = []contract.OffsetRange{r}
					pack := contract.TierJob{Kind: contract.TierPack, Pack: tier.Pack{Point: 1, Broker: 1},
						Cuts: []contract.Cut{{Stream: l.id, From: r.From, End: r.To}}}
					want := contract.TierOK
					if r.From <= lost && lost < r.To {
						want = contract.TierLocalDamage
					}
					for _, job := range []contract.TierJob{upload, pack} {
						if done := l.try(job); done.Failure != want {
							t.Errorf("byte %d of batch %d, recovered %t: the %s of %d to %d returns %d (%s), want %d",
								within, batch, recovered, job.Kind, r.From, r.To, done.Failure, done.Reason, want)
						}
					}
				}
			}
		}
	}
}

// corruptAfterPoint returns a log whose offsets 4 and 5 are in a pack of restore point 1, and damaged in point 2.
func corruptAfterPoint(t *testing.T, tiered bool) *testLog {
	l := newCluster(t, 13, nil).newLog('a', 0)
	l.pointer.Tiered = tiered
	l.fill(1)
	l.takePoint(l)
	l.corrupt(2, 70)
	for _, r := range []contract.OffsetRange{{From: 0, To: 4}, {From: 6, To: 10}} {
		job := l.job(contract.TierUpload)
		job.Ranges = []contract.OffsetRange{r}
		l.commit(job)
	}
	l.takePoint(l)
	l.backup.Oldest = 1
	return l
}

func (l *testLog) acceptLoss(from, to record.Offset) {
	job := l.job(contract.TierAudit)
	job.Accepted = []contract.OffsetRange{{From: from, To: to}}
	l.commit(job)
}

func TestLastCopyOfCorruptBatchDoesNotExpire(t *testing.T) {
	for name, end := range map[string]func(l *testLog) *contract.TierDone{
		"records deleted": func(l *testLog) *contract.TierDone { l.pointer.LogStart = 6; return l.expireAll(false) },
		"topic deleted":   func(l *testLog) *contract.TierDone { return l.expireAll(true) },
		"point released":  func(l *testLog) *contract.TierDone { return l.expireAll(false, l.id) },
		"loss accepted":   func(l *testLog) *contract.TierDone { l.acceptLoss(4, 6); return l.expireAll(false) },
	} {
		for _, tiered := range []bool{false, true} {
			l := corruptAfterPoint(t, tiered)
			if done := l.expireAll(false); l.backup.Oldest != 1 || !strings.Contains(done.Reason, "restore point 1 ") {
				t.Fatalf("tiered %t: the oldest point is %d, want 1: %s", tiered, l.backup.Oldest, done.Reason)
			}
			if done := end(l); l.backup.Oldest != 2 {
				t.Errorf("%s, tiered %t: the oldest point is %d, want 2: %s", name, tiered, l.backup.Oldest,
					done.Reason)
			}
		}
	}
}

// An audit clears only the damage that the operator has accepted, and keeps the records that objects have.
func TestAcceptedLoss(t *testing.T) {
	l := corruptAfterPoint(t, false)
	if l.acceptLoss(0, 4); l.pointer.Damaged != 2 {
		t.Errorf("%d offsets are damaged after the loss of other offsets was accepted, want 2", l.pointer.Damaged)
	}
	l.acceptLoss(2, 8)
	if done := l.audit(false, 4); l.pointer.Damaged != 0 || len(done.Lost) > 0 {
		t.Errorf("%d offsets are damaged and the audit reports %v, want none", l.pointer.Damaged, done.Lost)
	}
	l.batches = slices.Delete(l.batches, 2, 3)
	l.consume(1000)
}

func TestFetchRejectsACorruptCacheFile(t *testing.T) {
	l := newUploadedLog(t, 1)
	number, _ := l.read(0)
	q := contract.LocatePartition{Stream: l.id, Limit: l.next, MaxBytes: 1 << 20, Cached: number}
	x := l.locate(q).Extents[0]
	file, err := l.disk.Mount().Open(cachePath(number))
	if err == nil {
		_, err = file.WriteAt([][]byte{{^l.extent(x)[x.Len-1]}}, int64(x.Pos)+int64(x.Len)-1)
	}
	if err != nil {
		t.Fatal(err)
	}
	if found := l.locate(q); found.Err != errcode.KafkaStorageError {
		t.Errorf("got %+v, want the error that makes the core download the file again", found)
	}
}
