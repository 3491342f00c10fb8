package jobs

import (
	"slices"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/tier"
	"odradek/disk/object"
)

// lostHistory returns a log with 50 offsets in five objects, and a copy of its tier pointer from after the first two
// uploads.
func lostHistory(t *testing.T) (l *testLog, copied tier.Pointer) {
	l = newUploadedLog(t, 2)
	copied = l.pointer
	l.epoch++
	l.fill(3)
	l.upload()
	l.purge(0)
	return l, copied
}

// restoredFrom simulates a broker that was restored from a backup. It has the batches of old below end, and the given
// earlier tier pointer.
func restoredFrom(old *testLog, pointer tier.Pointer, end record.Offset) *testLog {
	l := clusterOn(old.t, old.store, old.root, 13, old.runner.Keys).newLog('a', 0)
	for _, b := range old.batches {
		if b.BaseOffset < end {
			if l.epoch = b.LeaderEpoch; l.next%10 == 0 {
				l.roll()
			}
			b.Data = slices.Clone(b.Data)
			l.append(b)
		}
	}
	l.pointer, l.count = pointer, old.count+100
	return l
}

func (l *testLog) review(scope tier.Scope, start record.Offset) *contract.TierDone {
	job := l.job(contract.TierAudit)
	job.Review = &contract.Review{Scope: scope, Start: start, Stable: l.next, End: l.next, RetentionBytes: -1}
	job.Ranges = []contract.OffsetRange{{From: start, To: l.next}}
	done := l.commit(job)
	if done.Audit.Unknown > 0 { // as the leader and the controller do
		l.pointer.Fence, l.pointer.FenceFrom = done.Audit.Fence, done.Audit.FenceFrom
		l.epoch = max(l.epoch, l.pointer.Fence)
	}
	return done
}

func (l *testLog) sweep(point int64) *contract.TierDone {
	job := l.job(contract.TierSweep)
	job.Point, job.Ranges = point, []contract.OffsetRange{{To: l.next}}
	return l.do(job)
}

const claim = tier.ByClaim | tier.Behind | tier.Extends

func TestReviewAdoptsWhatContinuesTheLog(t *testing.T) {
	for name, c := range map[string]struct {
		start, end record.Offset // start offset of the local log
		diverge    record.Epoch  // if not 0, the log then gets other records in this epoch
		scope      tier.Scope
		tierEnd    record.Offset
		kept       int64
	}{
		"only the metadata is old":        {start: 50, end: 50, tierEnd: 50},
		"the log overlaps the objects":    {start: 40, end: 50, tierEnd: 50},
		"the log is old, without a claim": {start: 20, end: 34, tierEnd: 30, kept: 2},
		"the log is old":                  {start: 20, end: 34, scope: claim, tierEnd: 50},
		"the log ends at the tier end":    {start: 20, end: 20, scope: claim, tierEnd: 50},
		"other records in a later epoch":  {start: 20, end: 34, diverge: 7, scope: claim, tierEnd: 30, kept: 2},
		"other records in the same epoch": {start: 20, end: 34, diverge: 2, scope: claim, tierEnd: 30, kept: 2},
		"other records from the tier end": {start: 20, end: 20, diverge: 2, scope: claim, tierEnd: 20, kept: 3},
	} {
		t.Run(name, func(t *testing.T) {
			old, copied := lostHistory(t)
			l, objects := restoredFrom(old, copied, c.end), old.keys(".segment")
			if c.diverge != 0 {
				l.epoch = c.diverge
				l.produce(record.NoProducer, 8)
			}
			l.faulty = true
			done := l.review(c.scope, c.start)
			if l.faulty = false; l.pointer.End != c.tierEnd || done.Audit.Unknown != c.kept || done.Lost != nil {
				t.Fatalf("got %+v and %+v", l.pointer, done)
			}
			l.batches, l.next = old.batches, max(l.next, c.tierEnd)
			l.consume(1000)
			// Advancing the log start, expiry, purge and sweep must not delete the objects that the review kept.
			l.pointer = l.pointer.Next().StartingAt(100)
			l.epoch = 9
			l.commit(l.job(contract.TierExpire))
			l.purge(0)
			job := l.job(contract.TierSweep)
			l.do(job)
			if left := l.keys(".segment"); !slices.Equal(left, objects[5-c.kept:]) {
				t.Errorf("the store has %v", left)
			}
			if job.All = true; l.do(job).Audit.Leftovers {
				t.Errorf("with consent, the store keeps %v", l.keys(""))
			}
		})
	}
}

func TestReviewFollowsTheRetentionOfTheLostHistory(t *testing.T) {
	old, copied := lostHistory(t)
	old.pointer = old.pointer.Next().StartingAt(30)
	old.commit(old.job(contract.TierExpire))
	old.purge(0)
	l := restoredFrom(old, copied, 50)
	if done := l.review(tier.Behind, 50); done.Lost != nil || l.pointer.LogStart != 30 || l.pointer.End != 50 {
		t.Fatalf("got %+v and %+v", l.pointer, done)
	}
	l.consume(1000)
}

func TestReviewOfABackupSparesWhatWasTieredLater(t *testing.T) {
	old, copied := lostHistory(t)
	copied.Tiered = false
	l, tiered := restoredFrom(old, copied, 50), old.keys(".segment")[:4]
	l.review(tier.Behind, 40)
	l.commit(l.job(contract.TierExpire))
	l.purge(0)
	job := l.job(contract.TierSweep)
	job.Ranges = []contract.OffsetRange{{From: 40, To: 50}}
	if l.do(job); !slices.Equal(l.keys(".segment")[:4], tiered) {
		t.Errorf("the store has %v", l.keys(".segment"))
	}
}

func TestDryRunChangesNothing(t *testing.T) {
	old, copied := lostHistory(t)
	l, before := restoredFrom(old, copied, 34), old.keys("")
	job := l.job(contract.TierAudit)
	job.Review = &contract.Review{Scope: tier.Extends, DryRun: true, Start: 20, Stable: 34, End: 34}
	done := l.do(job)
	if done.Audit.Adopted.To != 50 || done.Pointer.Sequence != 0 || !slices.Equal(before, l.keys("")) {
		t.Errorf("got %+v and %v", done, l.keys(""))
	}
}

// TestSweepDeletesOnlyRedundantObjects creates an unreferenced object for offsets 10 to 19, and checks when a sweep
// deletes it.
func TestSweepDeletesOnlyRedundantObjects(t *testing.T) {
	for name, c := range map[string]struct {
		// Other: the log has different records; stored: they are uploaded; local: the sweep can read the log.
		other, stored, local bool
		logStart             record.Offset
		fence, epoch         record.Epoch
		corrupt, deleted     bool
	}{
		"no other copy":                      {},
		"a copy in the log":                  {local: true, deleted: true},
		"a copy in the store":                {stored: true, deleted: true},
		"a copy in the store, fenced":        {stored: true, fence: 2, deleted: true},
		"a corrupt copy in the store":        {stored: true, corrupt: true},
		"other records in the log":           {other: true, local: true},
		"other records in the store":         {other: true, stored: true},
		"partly below the log start":         {other: true, stored: true, logStart: 14},
		"below the log start":                {other: true, stored: true, logStart: 20, deleted: true},
		"below the log start, but fenced":    {other: true, stored: true, logStart: 20, fence: 2},
		"a later leader may still commit it": {stored: true, local: true, epoch: 2},
	} {
		t.Run(name, func(t *testing.T) {
			old := newUploadedLog(t, 1)
			old.fill(1)
			failed := old.job(contract.TierUpload)
			failed.Ranges, failed.Epoch = old.uploadableRanges(10), max(c.epoch, 1)
			old.do(failed)
			orphan, l := old.keys(".segment")[1], restoredFrom(old, old.pointer, 10)
			for range 5 {
				l.produce(record.NoProducer, map[bool]int{false: 100, true: 8}[c.other])
			}
			if l.roll(); c.stored {
				l.upload()
			}
			for _, key := range l.keys(".segment")[1:] {
				if data, _ := l.store.Bytes(key); c.corrupt && key != orphan {
					l.store.Set(key, slices.Concat(data[:100], []byte{^data[100]}, data[101:]))
				}
			}
			l.pointer = l.pointer.StartingAt(c.logStart)
			l.pointer.Fence, l.faulty = c.fence, true
			job := l.job(contract.TierSweep)
			if c.local {
				job.Ranges = []contract.OffsetRange{{To: 20}}
			}
			if l.do(job); slices.Contains(l.keys(""), orphan) == c.deleted {
				t.Errorf("the store has %v", l.keys(""))
			}
		})
	}
}

// If a topic was compacted for a while, its local log differs from the objects that were uploaded before.
func TestSweepComparesWithTheStoreIfTheLogDiffers(t *testing.T) {
	for name, c := range map[string]struct {
		stored, deleted bool
		fence           record.Epoch
	}{
		"no other copy":               {},
		"a copy in the store":         {stored: true, deleted: true},
		"a copy in the store, fenced": {stored: true, fence: 2},
	} {
		t.Run(name, func(t *testing.T) {
			old := newUploadedLog(t, 1)
			old.fill(1)
			failed := old.job(contract.TierUpload)
			failed.Ranges = old.uploadableRanges(10)
			old.do(failed)
			orphan := old.keys(".segment")[1]
			if c.stored {
				old.upload()
			}
			l := restoredFrom(old, old.pointer, 10)
			for range 5 {
				l.produce(record.NoProducer, 8)
			}
			l.roll()
			l.pointer.Fence = c.fence
			if l.sweep(0); slices.Contains(l.keys(""), orphan) == c.deleted {
				t.Errorf("the store has %v", l.keys(""))
			}
		})
	}
}

// If a manifest in the chain is lost, the sweep cannot determine which objects the oldest restore point depends on.
func TestSweepWaitsForPointsAfterAManifestIsLost(t *testing.T) {
	l := newUploadedLog(t, 2)
	point := l.takePoint(l)
	l.pointer = l.pointer.Next().StartingAt(10)
	l.commit(l.job(contract.TierExpire))
	l.store.Remove(l.root.Partition(l.id).Key(object.ManifestName(l.pointer.Manifest)))
	l.restart()
	l.commit(l.job(contract.TierAudit))
	if done := l.sweep(point); !done.Audit.Deferred {
		t.Errorf("got %+v", done)
	}
	l.checkPoint(point, 0, 20)
	if l.sweep(l.takePoint(l)); len(l.keys(".segment")) != 1 {
		t.Errorf("the store has %v", l.keys(""))
	}
}

func TestFollowerSuppliesWhatTheLeaderLacks(t *testing.T) {
	for _, from := range []record.Offset{0, 14} { // where the follower's log begins
		l := newUploadedLog(t, 3)
		l.store.Remove(l.keys(".segment")[1])
		confirm := l.job(contract.TierConfirm)
		confirm.Ranges = []contract.OffsetRange{{To: 30}}
		if done := l.do(confirm); done.Offset != 10 {
			t.Fatalf("the offsets below %d are confirmed", done.Offset)
		}
		expectResult(t, l.audit(false, record.NoOffset), contract.TierOK, 10, 20)
		confirm.Pointer, confirm.All, confirm.Ranges[0].From = l.pointer, true, from
		l.do(confirm)
		if done := l.audit(false, record.NoOffset); from == 0 {
			expectResult(t, done, contract.TierOK)
			l.consume(1000)
		} else {
			expectResult(t, done, contract.TierOK, 10, 14)
		}
	}
}

func TestOnlyAClaimAbandonsObjectsOfALostKey(t *testing.T) {
	old := newCluster(t, 13, object.Keyring{{1}}).newLog('a', 0)
	old.fill(3)
	old.upload()
	objects := old.keys(".segment")
	old.runner.Keys = object.Keyring{{2}}
	l := restoredFrom(old, old.pointer, 30)
	if done := l.try(l.job(contract.TierAudit)); !done.UnknownKey {
		t.Fatalf("got %+v", done)
	}
	expectResult(t, l.review(claim|tier.Rekeyed, 20), contract.TierOK, 0, 20)
	l.sweep(0)
	l.runner.Keys = object.Keyring{{2}, {1}} // the lost key has been recovered
	l.restart()
	expectResult(t, l.audit(false, record.NoOffset), contract.TierOK)
	if l.consume(1000); !slices.Contains(l.keys(""), objects[0]) {
		t.Errorf("the store has %v", l.keys(""))
	}
}

// diverged returns a restored log that has stored other records for the offsets 20 to 49, in the same leader epoch.
func diverged(t *testing.T) (l *testLog, own []string) {
	old, copied := lostHistory(t)
	l, before := restoredFrom(old, copied, 20), old.keys(".segment")
	for l.epoch = 2; l.next < 50; {
		if l.produce(record.NoProducer, 8); l.next%10 == 0 {
			l.roll()
		}
	}
	l.review(claim, 0)
	l.upload()
	return l, slices.DeleteFunc(l.keys(".segment"), func(key string) bool { return slices.Contains(before, key) })
}

func TestKeptObjectsRepairNothing(t *testing.T) {
	for _, c := range []struct {
		manifest, segment, local bool // manifest, segment: that object is lost; local: the local log has all records
		lost                     []record.Offset
	}{
		{segment: true, local: true}, {segment: true, lost: []record.Offset{30, 40}},
		{manifest: true, local: true}, {manifest: true},
		{manifest: true, segment: true, local: true}, {manifest: true, segment: true, lost: []record.Offset{30, 40}},
	} {
		l, own := diverged(t)
		point := l.takePoint(l)
		if c.segment {
			l.store.Remove(own[1])
		}
		for _, key := range l.keys(".manifest") {
			if c.manifest {
				l.store.Remove(key)
			}
		}
		l.restart()
		p, _ := l.reader().Open(t.Context(), l.root.Store, point)
		found, err := p.Segments(t.Context(), l.id)
		if err != nil || slices.ContainsFunc(found.Entries, func(e object.Entry) bool {
			return e.Base >= 20 && !slices.Contains(own, l.root.Partition(l.id).Key(e.Name()))
		}) {
			t.Errorf("%+v: a restore would use %+v, %v", c, found, err)
		}
		if expectResult(t, l.audit(c.local, record.NoOffset), contract.TierOK, c.lost...); c.lost == nil {
			l.consume(1000)
		}
	}
}

func TestSecondRestoreAdoptsTheLatestHistory(t *testing.T) {
	old, copied := lostHistory(t)
	old.fill(3)
	old.upload() // the rejected history is the longer one
	good := restoredFrom(old, copied, 20)
	good.review(tier.ByClaim|tier.Behind, 20)
	good.fill(1)
	good.upload()
	l := restoredFrom(good, copied, 20)
	if l.review(claim, 20); l.pointer.End != 30 {
		t.Fatalf("got %+v", l.pointer)
	}
	l.batches, l.next = good.batches, 30
	l.consume(1000)
}

func TestClaimIgnoresTheAbortOfARestoredCoordinator(t *testing.T) {
	old := newUploadedLog(t, 1)
	copied := old.pointer
	old.produce(1, 10)
	old.endTransaction(1, true)
	old.fill(1)
	old.upload()
	l := restoredFrom(old, copied, 12)
	l.endTransaction(1, false)
	if l.review(claim, 10); l.pointer.End != old.pointer.End {
		t.Fatalf("got %+v", l.pointer)
	}
	l.batches, l.aborted, l.next = old.batches, nil, old.next
	l.consume(1000)
}

// The lost history has deleted the offsets below 40. The claim keeps the records of the restored broker, and leaves the
// offsets between them and 40 empty.
func TestClaimBridgesWhatRetentionHasDeleted(t *testing.T) {
	old, copied := lostHistory(t)
	old.pointer = old.pointer.Next().StartingAt(40)
	old.commit(old.job(contract.TierExpire))
	old.purge(0)
	l := restoredFrom(old, copied, 24)
	if done := l.review(claim, 20); done.Lost != nil || l.pointer.LogStart != 20 || l.pointer.End != 50 {
		t.Fatalf("got %+v and %+v", l.pointer, done)
	}
	l.batches, l.next = slices.Concat(l.batches, old.batches[20:]), 50
	l.consume(1000)
}

func TestClaimAdoptsWhatWasTieredAfterTheCopy(t *testing.T) {
	old, _ := lostHistory(t)
	l := restoredFrom(old, tier.Pointer{Sequence: 1, Tiered: true, LogStart: 40, End: 40}, 50)
	if done := l.review(claim, 40); done.Audit.Unknown != 0 || l.pointer.LogStart != 0 || l.pointer.End != 50 {
		t.Fatalf("got %+v and %+v", l.pointer, done)
	}
	l.consume(1000)
}

func TestClaimDoesNotUndoDeleteRecords(t *testing.T) {
	for _, deleted := range []record.Offset{13, 40} {
		old, _ := lostHistory(t)
		l := restoredFrom(old, tier.Pointer{Sequence: 2, Tiered: true, LogStart: 40, End: 40,
			Evidence: tier.Evidence{DeletedBelow: deleted}}, 50)
		if l.review(claim, 40); l.pointer.LogStart != deleted || l.pointer.End != 50 {
			t.Errorf("after the deletion below %d: %+v", deleted, l.pointer)
		}
	}
}

func TestClaimDuringAPauseReportsMissingObjectsBelowTheLogStart(t *testing.T) {
	for paused, wantStart := range map[bool]record.Offset{false: 20, true: 0} {
		old, _ := lostHistory(t)
		old.store.Remove(old.keys(".segment")[1])
		l := restoredFrom(old, tier.Pointer{Sequence: 1, Tiered: true, LogStart: 40, End: 40}, 50)
		job := l.job(contract.TierAudit)
		job.Review = &contract.Review{Scope: claim, Paused: paused, Start: 40, Stable: 50, End: 50, RetentionBytes: -1}
		job.Ranges = []contract.OffsetRange{{From: 40, To: 50}}
		done := l.commit(job)
		reported := len(done.Lost) == 1 && done.Lost[0].From == 10 && done.Lost[0].To == 20
		if l.pointer.LogStart != wantStart || reported != paused {
			t.Errorf("paused %t: got %+v and %+v", paused, l.pointer, done)
		}
	}
}

// A snapshot of a running broker includes the owner token, so the restored broker uploads and sweeps before the
// operator claims the store. In the snapshot, a transaction is open from offset 18. The lost history has committed it.
func TestClaimAfterASnapshotOfARunningBroker(t *testing.T) {
	for _, c := range []struct {
		aborts, uploads bool
		end             record.Offset
	}{{end: 40}, {aborts: true, end: 40}, {aborts: true, uploads: true, end: 20}} {
		old := newUploadedLog(t, 1)
		copied := old.pointer
		for _, id := range []record.ProducerID{-1, -1, -1, -1, 1} {
			old.produce(id, 100)
		}
		old.roll()
		old.produce(1, 100)
		l := restoredFrom(old, copied, 22)
		old.endTransaction(1, true)
		old.produce(2, 100)
		old.endTransaction(2, true)
		old.produce(record.NoProducer, 100)
		old.produce(record.NoProducer, 100)
		old.roll()
		old.fill(1)
		old.upload()
		if l.epoch = 2; c.aborts {
			l.endTransaction(1, false)
		}
		if c.uploads {
			l.upload()
		}
		if l.review(claim, 0); l.pointer.End != c.end {
			t.Errorf("%+v: the tier ends at %d", c, l.pointer.End)
		}
	}
}

func TestClaimAdoptsAfterASweep(t *testing.T) {
	old := newUploadedLog(t, 2)
	copied := old.pointer
	old.fill(3)
	old.upload()
	l := restoredFrom(old, copied, 34)
	l.epoch = 2
	l.upload()
	if swept := l.sweep(0).Count; swept != 1 {
		t.Fatalf("the sweep deletes %d objects: %v", swept, l.keys(""))
	}
	if adopted := l.review(claim, 20).Audit.Adopted; adopted.From != 30 || adopted.To != 50 {
		t.Errorf("the claim adopts %+v", adopted)
	}
}

// The local log begins above the restored tier end, and no object has the offsets in between.
func TestClaimReachesTheLocalLog(t *testing.T) {
	for _, expired := range []bool{true, false} {
		old, copied := lostHistory(t)
		if expired {
			old.pointer = old.pointer.Next().StartingAt(50)
			old.commit(old.job(contract.TierExpire))
		}
		for _, key := range old.keys(".segment")[2:] {
			old.store.Remove(key)
		}
		l := restoredFrom(old, copied, 50)
		var lost record.Offset
		for _, r := range l.review(claim, 50).Lost {
			lost += r.To - r.From
		}
		if l.pointer.End != 50 || expired && lost != 0 || !expired && lost != 30 {
			t.Errorf("expired %t: %d offsets are lost, and the pointer is %+v", expired, lost, l.pointer)
		}
	}
}
