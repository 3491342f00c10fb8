package demotion

import (
	"reflect"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/core/api"
	"odradek/core/record"
	"odradek/core/stream"
)

func TestMeterClassifiesADisk(t *testing.T) {
	const hangs = -1
	for name, c := range map[string]struct {
		everyMs, bytes int64
		takes          func(atMs int64) int64
		want           Condition
	}{
		"fast":            {10, 100, func(int64) int64 { return 10 }, Normal},
		"slow":            {10, 100, func(int64) int64 { return 300 }, Slow},
		"very slow":       {10, 100, func(int64) int64 { return 1500 }, Slow},
		"long queue":      {10, 100, func(at int64) int64 { return 10 + 3*at }, Slow},
		"long syncs":      {3500, 100, func(int64) int64 { return 3490 }, Slow},
		"hung under load": {10, 8 << 20, func(at int64) int64 { return choose(at >= 8000, hangs, 10) }, Stalled},
		"hung":            {10, 100, func(int64) int64 { return hangs }, Stalled},
		"one hiccup":      {10, 100, func(at int64) int64 { return choose(at >= 8000, max(9500-at, 10), 10) }, Normal},
		"one log":         {10, 100, func(at int64) int64 { return choose(at == 1000, hangs, 10) }, Normal},
	} {
		var m Meter
		ends := map[int64][]stream.ID{}
		for now := int64(0); now < 10_400; now += 10 {
			for _, log := range ends[now] {
				m.Complete(now, log, 1, Synced)
				m.Progress(now, Synced)
			}
			if log := (stream.ID{Partition: int32(now)}); now%c.everyMs == 0 {
				m.Load(now, c.bytes)
				m.Begin(now, log, 1, Synced)
				ends[now+c.takes(now)] = append(ends[now+c.takes(now)], log)
			}
			// Writes to the page cache say nothing about syncs.
			m.Begin(now, stream.ID{Partition: -1}, 1, Written)
			m.Complete(now, stream.ID{Partition: -1}, 1, Written)
		}
		if got, _ := (Thresholds{SlowMs: 200, StallMs: 2000}).Classify(m.Waits(10_400), 0); got != c.want {
			t.Errorf("%s: the condition is %d, want %d: %+v", name, got, c.want, m.Waits(10_400))
		}
	}
}

func TestLargeSyncOfASlowDeviceIsNoStall(t *testing.T) {
	for _, msPerMiB := range []int64{5, 200, 1500} {
		var m Meter
		m.Load(0, 1<<20)
		m.Begin(0, stream.ID{}, 1, Synced)
		m.Load(1, 50<<20)
		m.Begin(1, stream.ID{}, 2, Synced)
		m.Complete(msPerMiB, stream.ID{}, 1, Synced)
		limits := Thresholds{SlowMs: 200, StallMs: 2000}
		if c, _ := limits.Classify(m.Waits(51*msPerMiB), 0); c == Stalled {
			t.Errorf("at %d ms per MiB, the device is stalled before it can have finished", msPerMiB)
		}
		if c, _ := limits.Classify(m.Waits(104*msPerMiB+2000), 0); c != Stalled {
			t.Errorf("at %d ms per MiB, the device is not stalled after twice that time", msPerMiB)
		}
	}
}

func TestCatchUpExcusesADiskForALimitedTime(t *testing.T) {
	for _, c := range []struct{ mib, syncedAtMs, untilMs int64 }{{20, 100, 5120}, {1000, 100, 10_100},
		{1000, 30_000, 40_000}} {
		var m Meter
		m.LoadCatchUp(0, c.mib<<20)
		m.Begin(0, stream.ID{}, 1, Synced)
		m.Complete(c.syncedAtMs, stream.ID{}, 1, Synced)
		if !m.Waits(c.untilMs-1).CatchesUp || m.Waits(c.untilMs).CatchesUp {
			t.Errorf("%+v: the excuse ends at another time", c)
		}
	}
}

func TestCatchUpDelaysAStallForALimitedTime(t *testing.T) {
	for mib, stallsAtMs := range map[int64]int64{0: 2000, 20: 7120, 1000: 12_000} {
		var m Meter
		m.LoadCatchUp(0, mib<<20)
		m.Begin(0, stream.ID{}, 1, Synced)
		limits := Thresholds{SlowMs: 200, StallMs: 2000}
		before, _ := limits.Classify(m.Waits(stallsAtMs-1), 0)
		if after, _ := limits.Classify(m.Waits(stallsAtMs), 0); before == Stalled || after != Stalled {
			t.Errorf("behind %d MiB, the disk does not stall after %d ms", mib, stallsAtMs)
		}
	}
}

func TestReportWithoutCatchUpIsValid(t *testing.T) {
	var tags kmsg.Tags
	(&Report{Disks: []Disk{{}}}).AddTo(&tags)
	data, _ := api.Tagged(&tags, tag)
	const laterFields = 1 + 8 // Disk.CatchesUp and Report.Unsecured
	if tags.Set(tag, data[:len(data)-laterFields]); ReportIn(&tags) == nil {
		t.Error("a report of release 0.7.0 is rejected")
	}
}

func choose(condition bool, then, otherwise int64) int64 {
	if condition {
		return then
	}
	return otherwise
}

func TestMeterFollowsTheLastOperationWithoutAllocating(t *testing.T) {
	var m Meter
	end := record.Offset(0)
	allocations := testing.AllocsPerRun(100, func() {
		for range 20 {
			end++
			m.Begin(0, stream.ID{}, end, Synced)
		}
		m.Complete(0, stream.ID{}, end-1, Synced)
	})
	if w := m.Waits(3000); w.OpenMs != 3000 || allocations > 0 {
		t.Errorf("%+v, %v allocations", w, allocations)
	}
}

func TestTaggedFieldsSurviveEncoding(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var tags kmsg.Tags
		report := &Report{LateMs: 1, ReadyMs: 2, Disks: rapid.SliceOfN(rapid.Make[Disk](), 1, 3).Draw(t, "disks"),
			Links: rapid.SliceOfN(rapid.Make[Link](), 1, 3).Draw(t, "links")}
		report.Exposure, report.Metadata = Secured, 3
		for i := range report.Links {
			report.Links[i].KiBPerSecond, report.Links[i].CatchesUp = 0, false
		}
		report.AddTo(&tags)
		if got := ReportIn(&tags); !reflect.DeepEqual(got, report) {
			t.Fatalf("decoded %+v", got)
		}
		dirs, text := []record.UUID{report.Disks[0].ID}, report.Disks[0].Path
		verdict := Verdict{Demoted: &Demotion{3, 7, dirs, text, false, &Demotion{4, 8, dirs, text, true, nil}},
			Compare: true, Overload: &Overload{5, text}, HoldAcks: true}
		verdict.AddTo(&tags)
		if got := VerdictIn(&tags); !reflect.DeepEqual(got, verdict) {
			t.Fatalf("decoded %+v", got)
		}
		tags.Set(tag, rapid.SliceOfN(rapid.Byte(), 0, 9).Draw(t, "truncated"))
		if ReportIn(&tags) != nil || VerdictIn(&tags).Demoted != nil {
			t.Fatal("a truncated field is accepted")
		}
	})
}

func TestLinkIsNormalAfterOneFastProbe(t *testing.T) {
	var m Meter
	now := int64(0)
	probe := func(ms int64) Condition {
		m.Begin(now, stream.ID{}, 0, Synced)
		now += ms
		m.Complete(now, stream.ID{}, 0, Synced)
		c, _ := Thresholds{SlowMs: 200, StallMs: 2000}.Classify(m.LinkWaits(now), 0)
		return c
	}
	probe(6000)
	if got := [...]Condition{probe(900), probe(5), probe(900)}; got != [...]Condition{Slow, Normal, Slow} {
		t.Errorf("the conditions are %v", got)
	}
}

func TestNewWaitDoesNotReviveAnEndedOutage(t *testing.T) {
	var m Meter
	for _, probe := range [][2]int64{{0, 6000}, {6000, 6005}} {
		m.Begin(probe[0], stream.ID{}, 0, Synced)
		m.Complete(probe[1], stream.ID{}, 0, Synced)
	}
	m.Begin(6500, stream.ID{}, 0, Synced)
	if c, _ := (Thresholds{SlowMs: 200, StallMs: 2000}).Classify(m.LinkWaits(6800), 0); c != Normal {
		t.Errorf("the condition is %d", c)
	}
}

func TestDeviceRemembersItsLongWaitDuringAHold(t *testing.T) {
	for beganMs, want := range map[int64]bool{20_000: false, 40_000: true} {
		var m Meter
		for _, wait := range [][2]int64{{0, 3000}, {4000, 4002}} {
			m.Begin(wait[0], stream.ID{}, 0, Synced)
			m.Complete(wait[1], stream.ID{}, 0, Synced)
		}
		m.Begin(beganMs, stream.ID{}, 0, Synced)
		c, _ := Thresholds{SlowMs: 200, StallMs: 2000}.Classify(m.Waits(beganMs+5000), 0)
		if (c == Stalled) != want {
			t.Errorf("a wait of 5 s that begins at %d ms has the condition %d", beganMs, c)
		}
	}
}
