package quantity

import (
	"math"
	"strconv"
	"strings"
	"testing"
	"time"
)

// The tests in this file state what each command accepted when it had a parser of its own.

var releasedNumbers = []string{"0", "1", "007", "90", "1.5", ".25", "2.", "1e3", "-1", "+2", "0.001", "1 000", "4096"}

func TestReleasedUnitsKeepTheirMeaning(t *testing.T) {
	for key, factors := range map[string]map[string]float64{
		"retention.ms": {"w week weeks": 604_800_000, "d day days": 86_400_000, "h hour hours": 3_600_000,
			"m min minute minutes": 60_000, "s second seconds": 1000, "ms millisecond milliseconds": 1},
		"retention.bytes": {"t tb tib": 1 << 40, "g gb gib": 1 << 30, "m mb mib": 1 << 20, "k kb kib": 1 << 10,
			"b byte bytes": 1},
	} {
		for names, factor := range factors {
			for _, name := range strings.Fields(names + " " + strings.ToUpper(names)) {
				for _, number := range releasedNumbers {
					n, _ := strconv.ParseFloat(withoutSpaces(number), 64)
					if name != "M" || key != "retention.ms" {
						checkReleased(t, key, number+name, n*factor)
						checkReleased(t, key, " "+number+" "+name, n*factor)
					}
				}
			}
		}
	}
}

func checkReleased(t *testing.T, key, text string, want float64) {
	t.Helper()
	if rate, err := ParseRate(text + "/s"); key == "retention.bytes" && want >= 0 && want < 1<<50 &&
		(rate != int64(want) || err != nil) {
		t.Errorf("rate %s: got %d, %v; want %.0f", text, rate, err, want)
	}
	if want != math.Trunc(want) {
		return
	}
	if got, err := Property(key, text); got != strconv.FormatInt(int64(want), 10) || err != nil {
		t.Errorf("%s=%s: got %s, %v; want %.0f", key, text, got, err, want)
	}
	if d, err := ParseDuration(text); key == "retention.ms" && (d.Milliseconds() != int64(want) || err != nil) {
		t.Errorf("duration %s: got %v, %v; want %.0f ms", text, d, err, want)
	}
}

func TestReleasedTimeLayoutsKeepTheirMeaning(t *testing.T) {
	at := time.Date(2026, 3, 4, 5, 6, 7, 891_000_000, time.FixedZone("", -5*3600))
	for _, layout := range []string{time.RFC3339, time.RFC3339Nano, "2006-01-02T15:04:05.000Z07", time.DateOnly,
		"2006-01-02T15:04:05", "2006-01-02T15:04:05.000", time.DateTime, "2006-01-02 15:04:05.000", "2006-01-02T15:04",
		"2006-01-02 15:04"} {
		for _, zone := range []*time.Location{time.UTC, time.FixedZone("", 9*3600)} {
			text := at.Format(layout)
			want, _ := time.ParseInLocation(layout, text, zone)
			if got, _, err := ParseTime(text, at, zone); !got.Equal(want) || err != nil {
				t.Errorf("%s: got %v, %v; want %v", text, got, err, want)
			}
		}
	}
}

// FuzzGoDurationsKeepTheirMeaning also checks that no input makes a parser panic.
func FuzzGoDurationsKeepTheirMeaning(f *testing.F) {
	for _, text := range []string{"0", "1h2m3.5s", "-1.5us", "+3µs", "1m1h", "2562047h", "P1DT2H", "12:30", "1Gi"} {
		f.Add(text)
	}
	now := time.UnixMilli(MinBareMillis)
	f.Fuzz(func(t *testing.T, text string) {
		_, _ = ParseSize(text)
		_, _ = Property("retention.ms", text)
		got, err := ParseDuration(text)
		at, _, timeErr := ParseTime("-"+text, now, time.UTC)
		want, goErr := time.ParseDuration(text)
		if goErr == nil && (got != want || err != nil) {
			t.Errorf("%s: got %v, %v; want %v", text, got, err, want)
		}
		if goErr == nil && strings.Trim(text, "+-0") != "" && (!at.Equal(now.Add(-want)) || timeErr != nil) {
			t.Errorf("-%s: got %v, %v; want %v before %v", text, at, timeErr, want, now)
		}
	})
}
