package jobs

import (
	"slices"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/object"
)

// uploadedAfterPoints returns a log with four restore points. Offsets 0 to 9 are in packs for restore points 1 and 2,
// and in a segment object for restore points 3 and 4.
func uploadedAfterPoints(t *testing.T) *testLog {
	l := newCluster(t, 13, object.Keyring{{1}}).newLog('a', 0)
	l.produce(record.NoProducer, 100)
	l.takePoint(l)
	for range 4 {
		l.produce(record.NoProducer, 100)
	}
	l.takePoint(l)
	l.roll()
	l.upload()
	l.takePoint(l)
	l.takePoint(l)
	l.backup.Oldest = 1
	return l
}

// expireAll checks and deletes all restore points except the newest. It returns the result of the last check, which may
// be a failure.
func (l *testLog) expireAll(deleted bool, discarded ...stream.ID) *contract.TierDone {
	job := contract.TierJob{Kind: contract.TierCheckExpiry, Backup: &l.backup, Image: image.Empty(), All: true,
		Point: l.backup.Oldest, Purged: l.backup.Newest.Number, Streams: discarded}
	if !deleted {
		job.Image = imageOf(l.t, []*testLog{l}, &image.TierPointerRecord{TopicID: l.id.Topic, Pointer: l.pointer})
	}
	done := new(contract.TierDone)
	for job.Point < job.Purged {
		if done = l.try(job); done.Failure != contract.TierOK {
			break
		}
		if job.Excess = done.Count; done.Point > job.Point {
			job.Point, job.Streams = done.Point, nil
		}
	}
	l.expirePoints(job.Point)
	return done
}

// TestLastCopyDoesNotExpire combines each way to lose a segment object with each way to resolve the loss.
func TestLastCopyDoesNotExpire(t *testing.T) {
	losses := map[string]func(l *testLog, segment string){
		"removed": func(l *testLog, segment string) { l.store.Remove(segment) },
		"truncated": func(l *testLog, segment string) {
			data, _ := l.store.Bytes(segment)
			l.store.Set(segment, data[:len(data)-1])
		},
		"removed and audited": func(l *testLog, segment string) {
			l.store.Remove(segment)
			l.audit(false, record.NoOffset)
		},
		"corrupt": func(l *testLog, segment string) {
			data, _ := l.store.Bytes(segment)
			l.store.Set(segment, slices.Concat(data[:70], []byte{^data[70]}, data[71:]))
		},
		"corrupt and audited": func(l *testLog, segment string) {
			data, _ := l.store.Bytes(segment)
			l.store.Set(segment, slices.Concat(data[:70], []byte{^data[70]}, data[71:]))
			l.audit(false, 0)
		},
		"manifest removed": func(l *testLog, _ string) { l.store.Remove(l.keys(".manifest")[0]) },
	}
	resolutions := map[string]func(l *testLog) *contract.TierDone{
		"repaired":        func(l *testLog) *contract.TierDone { l.audit(true, 0); return l.expireAll(false) },
		"records deleted": func(l *testLog) *contract.TierDone { l.pointer.LogStart = 10; return l.expireAll(false) },
		"topic deleted":   func(l *testLog) *contract.TierDone { return l.expireAll(true) },
		"given up":        func(l *testLog) *contract.TierDone { return l.expireAll(false, l.id) },
	}
	for loss, lose := range losses {
		for name, end := range resolutions {
			t.Run(loss+"/"+name, func(t *testing.T) {
				l := uploadedAfterPoints(t)
				lose(l, l.keys(".segment")[0])
				l.restart()
				done := l.expireAll(false)
				if l.backup.Oldest != 2 || done.Stream != l.id || !strings.Contains(done.Reason, "restore point 2 ") ||
					!strings.Contains(done.Reason, "offsets 0 to 9 of a-0") {
					t.Fatalf("the oldest point is %d, want 2; the job returns %+v", l.backup.Oldest, done)
				}
				restore := l.job(contract.TierRestore)
				if restore.Restore, restore.Offset = l.source(2), 0; len(l.do(restore).Batches) == 0 {
					t.Error("the kept point restores nothing")
				}
				if done := end(l); l.backup.Oldest != 4 {
					t.Errorf("in the end, the oldest point is %d, want 4: %s", l.backup.Oldest, done.Reason)
				}
			})
		}
	}
}

// The operator's consent to discard one restore point does not apply to the next one, which holds the last copy of
// other offsets.
func TestEachKeptPointNeedsItsOwnConsent(t *testing.T) {
	l := uploadedAfterPoints(t)
	l.fill(1)
	l.takePoint(l)
	l.upload()
	l.takePoint(l)
	for _, key := range l.keys(".segment") {
		l.store.Remove(key)
	}
	l.expireAll(false)
	if done := l.expireAll(false, l.id); l.backup.Oldest != 5 || !strings.Contains(done.Reason, "offsets 10 to 19") {
		t.Errorf("the oldest point is %d, want 5: %s", l.backup.Oldest, done.Reason)
	}
}

// A job that has made progress does not report its failure. The next job must report it, even if that job would
// normally read only footers.
func TestCorruptionIsReportedDuringABacklog(t *testing.T) {
	l := uploadedAfterPoints(t)
	segment := l.keys(".segment")[0]
	data, _ := l.store.Bytes(segment)
	l.store.Set(segment, slices.Concat(data[:70], []byte{^data[70]}, data[71:]))
	l.restart()
	job := contract.TierJob{Kind: contract.TierCheckExpiry, Backup: &l.backup, All: true, Point: 1, Purged: 4,
		Image: imageOf(t, []*testLog{l}, &image.TierPointerRecord{TopicID: l.id.Topic, Pointer: l.pointer})}
	done := l.do(job)
	job.Point, job.Excess, job.All = done.Point, done.Count, false
	if done = l.try(job); done.Stream != l.id || !strings.Contains(done.Reason, "restore point 2 ") {
		t.Errorf("the check advances from point %d to %d, want a failure at point 2: %s", job.Point, done.Point,
			done.Reason)
	}
}

func TestPointWithoutItsKey(t *testing.T) {
	for name, end := range map[string]func(l *testLog) *contract.TierDone{
		"key added": func(l *testLog) *contract.TierDone {
			l.runner.Keys = object.Keyring{{2}, {1}}
			l.restart()
			return l.expireAll(false)
		},
		"records deleted": func(l *testLog) *contract.TierDone { l.pointer.LogStart = 10; return l.expireAll(false) },
		"topic deleted":   func(l *testLog) *contract.TierDone { return l.expireAll(true) },
		"given up":        func(l *testLog) *contract.TierDone { return l.expireAll(false, stream.ID{}) },
	} {
		t.Run(name, func(t *testing.T) {
			l := uploadedAfterPoints(t)
			l.runner.Keys = object.Keyring{{2}}
			l.restart()
			done := l.expireAll(false, l.id)
			if len(l.keys("/point")) != 4 || !done.UnknownKey || done.Stream != (stream.ID{}) ||
				!strings.Contains(done.Reason, "restore point 1 does not expire") {
				t.Fatalf("%v remain, want four points; the job returns %+v", l.keys("/point"), done)
			}
			if done := end(l); len(l.keys("/point")) != 1 {
				t.Errorf("in the end, %v remain, want only point 4: %s", l.keys("/point"), done.Reason)
			}
		})
	}
}

// TestExpiryWithoutLoss also fails each request of the job in turn.
func TestExpiryWithoutLoss(t *testing.T) {
	l := uploadedAfterPoints(t)
	l.restart()
	l.faulty = true
	if done := l.expireAll(false); l.backup.Oldest != 4 || len(l.keys("/point")) != 1 {
		t.Errorf("%v remain, want only point 4: %s", l.keys("/point"), done.Reason)
	}
}
