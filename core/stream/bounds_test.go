package stream

import (
	"testing"

	"pgregory.net/rapid"

	"odradek/core/record"
)

func appendRecord(l *Log, timestamp, now record.UnixMillis) {
	l.Append(&record.Batch{Size: 100, MaxTimestamp: timestamp}, 0, RollLimits{Bytes: 100}, now)
}

// A record expires once both its timestamp and its arrival are older than the retention, and not much later. That also
// holds if the log is copied, which renews the times of its files.
func TestRecordsExpireAfterTheirArrival(t *testing.T) {
	const retentionMs, slackMs, checkMs = 1600, 100, 20
	rapid.Check(t, func(t *rapid.T) {
		l, b := NewLog(ID{}, 0, 0, 0, 0, nil, nil), Bounds{}
		var arrivals []record.UnixMillis
		delays := rapid.SliceOfN(rapid.SampledFrom([]record.UnixMillis{-1, 0, 500, 1e6}), 1, 8).Draw(t, "delays")
		copyAt := rapid.IntRange(0, 400).Draw(t, "the step of the copy")
		for step := range 400 {
			now := record.UnixMillis(1e7 + step*checkMs)
			if delay := delays[step%len(delays)]; delay >= 0 {
				appendRecord(&l, now-delay, now)
				arrivals = append(arrivals, now)
			}
			b = l.Survey(b, slackMs, now, now)
			for i := range l.segments {
				if step == copyAt {
					l.segments[i].Touched = now
				}
			}
			b.Start = l.ExpiredSinceArrival(Retention{Ms: retentionMs, Bytes: -1}, b, now, l.Log)
			l.DeleteBelow(b.Start)
			switch {
			case len(b.Late) > MaxLateArrivals:
				t.Fatalf("the bounds list %d arrivals", len(b.Late))
			case b.Start > 0 && now-arrivals[b.Start-1] <= retentionMs:
				t.Fatalf("offset %d is deleted %d ms after its arrival", b.Start-1, now-arrivals[b.Start-1])
			case b.Start < l.Log && now-arrivals[b.Start] > retentionMs*5/4:
				t.Fatalf("offset %d is still there %d ms after its arrival", b.Start, now-arrivals[b.Start])
			}
		}
	})
}

func TestSizeLimitAppliesToLateRecords(t *testing.T) {
	l := NewLog(ID{}, 0, 0, 0, 0, nil, nil)
	for range 5 {
		appendRecord(&l, 1, 9000)
	}
	b := l.Survey(Bounds{}, 10, 9000, 9000)
	if start := l.ExpiredSinceArrival(Retention{Ms: 1000, Bytes: 200}, b, 9000, l.Log); start != 3 {
		t.Errorf("retention leaves the log start %d, want 3", start)
	}
}

func TestArrivalFromAWrongClockIsCorrected(t *testing.T) {
	l := NewLog(ID{}, 0, 0, 0, 0, nil, nil)
	appendRecord(&l, 1, 1e9)
	b := l.Survey(l.Survey(Bounds{}, 10, 1e9, 1e9), 10, 5000, 5000)
	if len(b.Late) != 1 || b.Late[0].At != 5000 {
		t.Errorf("the arrivals are %v, want one at the corrected time", b.Late)
	}
}

func TestRestoredObjectsArriveAtTheirFirstSurvey(t *testing.T) {
	l := NewLog(ID{}, 0, 50, 50, 50, nil, nil)
	b := l.Survey(l.Survey(Bounds{Start: 20}, 10, 5000, 5000), 10, 5500, 5500)
	if first, later := b.FirstYoung(1000, 6000), b.FirstYoung(1000, 6001); first != 20 || later < 50 {
		t.Errorf("the first young offset is %d and then %d, want 20 and then none", first, later)
	}
}
