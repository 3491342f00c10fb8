package cli

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"odradek/clientlib/proto"
	"odradek/core/record"
)

func TestFromKeepsItsMeaning(t *testing.T) {
	now := time.Date(2026, 1, 31, 12, 0, 0, 0, time.Local)
	at := func(ago time.Duration) proto.Start { return proto.AtTime(record.UnixMillis(now.Add(-ago).UnixMilli())) }
	for want, texts := range map[proto.Start][]string{
		proto.Earliest():             {"earliest", "Beginning"},
		proto.At(42):                 {"42", "+42"},
		proto.At(1769860800000):      {"1769860800000"}, // it becomes a time only if no partition has that offset
		proto.Latest(10):             {"-10", "10 ago"},
		proto.AtTime(5):              {"@5", "1970-01-01T00:00:00.005Z"},
		at(90 * time.Minute):         {"-90m", "-1h30m", "1.5 hours ago", "2026-01-31 10:30", "-PT90M", "10:30", "90m"},
		at(14 * 24 * time.Hour):      {"-2w", "-14 Days"},
		at(12 * time.Hour):           {"2026-01-31"},
		at(-1500 * time.Millisecond): {"2026-01-31T12:00:01.5"},
	} {
		for _, text := range texts {
			if got, _, err := parseFrom(text, now); got != want || err != nil {
				t.Errorf("--from %s: got %v, %v; want %v", text, got, err, want)
			}
		}
	}
}

func TestEveryClientDurationAndSizeTakesAUnit(t *testing.T) {
	for _, s := range settings {
		withUnit, plain := "2Ki", "2048"
		if strings.HasSuffix(s.key, ".ms") {
			withUnit, plain = "1m30s", "90000"
		} else if !strings.Contains(s.doc, "in bytes") {
			continue
		}
		got, err := parseSettings([]givenSetting{{s.key + "=" + withUnit, flagSource}})
		want, _ := parseSettings([]givenSetting{{s.key + "=" + plain, flagSource}})
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s=%s differs from %s: %v", s.key, withUnit, plain, err)
		}
	}
}
