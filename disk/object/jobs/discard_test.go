package jobs

import (
	"slices"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment"
)

// The replica has the offsets 0 to 23, and the object of the offsets 10 to 19 is lost or corrupt.
func TestLaggingFollowerUploadsMissingObjectsBeforeItRestarts(t *testing.T) {
	type offsets = []record.Offset
	for name, c := range map[string]struct {
		audited, corrupt, checksOnly, logIsGone bool
		decided, closed, divergedAt             record.Offset
		unstored                                offsets
	}{
		"unknown damage":             {decided: 24},
		"known damage":               {audited: true, decided: 24},
		"corrupt content":            {corrupt: true, decided: 24},
		"check only":                 {checksOnly: true, decided: 24, unstored: offsets{10, 20}},
		"another history":            {divergedAt: 14, decided: 24, unstored: offsets{10, 20}},
		"partly decided":             {decided: 14, unstored: offsets{14, 20}},
		"not decided":                {decided: 10, unstored: offsets{10, 20}},
		"old high watermark":         {closed: 24},
		"open transaction":           {closed: 14, unstored: offsets{14, 20}},
		"markers of another history": {closed: 24, divergedAt: 22, unstored: offsets{10, 20}},
		"unreadable log":             {logIsGone: true, decided: 24, unstored: offsets{10, 20}},
	} {
		t.Run(name, func(t *testing.T) {
			l := newUploadedLog(t, 3)
			key := l.keys(".segment")[1]
			data, _ := l.store.Bytes(key)
			if l.store.Remove(key); c.corrupt {
				data = slices.Clone(data)
				data[len(data)/3]++
				l.store.Set(key, data)
			} else if c.audited {
				l.audit(false, record.NoOffset)
			}
			job, logs := l.job(contract.TierConfirm), l.runner.Logs
			job.Discard = &contract.Discard{Decided: c.decided, Closed: c.closed, LogEnd: 24}
			if job.All = !c.checksOnly; c.divergedAt > 0 {
				job.Epochs = append(job.Epochs, stream.EpochStart{Epoch: l.epoch + 1, Start: c.divergedAt})
			}
			if c.logIsGone {
				l.runner.Logs = func(stream.ID) (v segment.View, done func(), ok bool) { return v, nil, false }
			}
			var all contract.TierDone
			for all.Offset < 24 {
				job.Ranges = []contract.OffsetRange{{From: all.Offset, To: 24}}
				done := l.do(job)
				if done.Failure != contract.TierOK || done.Offset <= all.Offset {
					t.Fatalf("got %+v", done)
				}
				all.Offset, all.Lost = done.Offset, append(all.Lost, done.Lost...)
			}
			expectResult(t, &all, contract.TierOK, c.unstored...)
			l.runner.Logs = logs
			// The leader's audit adopts what the job has uploaded.
			if expectResult(t, l.audit(false, 10), contract.TierOK, c.unstored...); c.unstored == nil {
				l.consume(1000)
			}
		})
	}
}

func TestFailedUploadDoesNotRepeatEarlierOnes(t *testing.T) {
	l := newUploadedLog(t, 3)
	for _, key := range l.keys(".segment") {
		l.store.Remove(key)
	}
	job := l.job(contract.TierConfirm)
	job.All, job.Discard = true, &contract.Discard{Decided: 30, LogEnd: 30}
	l.faulty = true // fails each request in turn, until a job reports progress
	for at := record.Offset(0); at < 30; at += 10 {
		job.Ranges = []contract.OffsetRange{{From: at, To: 30}}
		if done := l.do(job); len(done.Lost) > 0 || done.Offset != at+10 {
			t.Fatalf("the job from offset %d returns %+v", at, done)
		}
	}
}

func TestLocalRetentionStopsAtCorruptContent(t *testing.T) {
	l := newUploadedLog(t, 3)
	key := l.keys(".segment")[1]
	data, _ := l.store.Bytes(key)
	data = slices.Clone(data)
	data[len(data)/3]++
	l.store.Set(key, data)
	job := l.job(contract.TierConfirm)
	job.Ranges = []contract.OffsetRange{{To: 30}}
	if done := l.do(job); done.Offset != 10 {
		t.Fatalf("the offsets below %d are confirmed", done.Offset)
	}
	job.Ranges[0].From = 10
	expectResult(t, l.try(job), contract.TierMissing, 10, 20)
}
