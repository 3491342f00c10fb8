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

// uploadedAfterPoints returns a log whose offsets 0 to 9 are in the packs of points 1 and 2, and in a segment object of
// points 3 and 4.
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

// expireAll repeats the expiry of all points but the newest for as long as that makes progress.
func (l *testLog) expireAll(deleted bool, givenUp ...stream.ID) *contract.TierDone {
	img := image.Empty()
	if !deleted {
		img = imageOf(l.t, []*testLog{l}, &image.TierPointerRecord{TopicID: l.id.Topic, Pointer: l.pointer})
	}
	for {
		done := l.try(contract.TierJob{Kind: contract.TierExpirePoints, Backup: &l.backup, Image: img,
			Point: l.backup.Newest.Number, Streams: givenUp})
		if done.Failure != contract.TierOK || done.Point == l.backup.Oldest {
			return done
		}
		l.backup.Oldest = done.Point
	}
}

// TestLastCopyDoesNotExpire combines each way to lose a segment object with each way in which the loss ends.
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
		"corrupt and audited": func(l *testLog, segment string) {
			data, _ := l.store.Bytes(segment)
			l.store.Set(segment, slices.Concat(data[:70], []byte{^data[70]}, data[71:]))
			l.audit(false, 0)
		},
		"manifest removed": func(l *testLog, _ string) { l.store.Remove(l.keys(".manifest")[0]) },
	}
	ends := map[string]func(l *testLog) *contract.TierDone{
		"repaired":        func(l *testLog) *contract.TierDone { l.audit(true, 0); return l.expireAll(false) },
		"records deleted": func(l *testLog) *contract.TierDone { l.pointer.LogStart = 10; return l.expireAll(false) },
		"topic deleted":   func(l *testLog) *contract.TierDone { return l.expireAll(true) },
		"given up":        func(l *testLog) *contract.TierDone { return l.expireAll(false, l.id) },
	}
	for loss, lose := range losses {
		for name, end := range ends {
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

// TestExpiryWithoutLoss also fails each request of the job in turn.
func TestExpiryWithoutLoss(t *testing.T) {
	l := uploadedAfterPoints(t)
	l.restart()
	l.faulty = true
	if done := l.expireAll(false); l.backup.Oldest != 4 || len(l.keys("/point")) != 1 {
		t.Errorf("%v remain, want only point 4: %s", l.keys("/point"), done.Reason)
	}
}
