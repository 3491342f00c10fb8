package quantity

import (
	"strings"
	"testing"
	"time"
)

func TestParseDuration(t *testing.T) {
	for want, texts := range map[time.Duration][]string{
		0: {"0", "0s", "PT0S", "-0"},
		90 * time.Minute: {"90m", "1h30m", "1.5h", "1h 30min", "90 minutes", "PT1H30M", "pt90m", "+90m", "1.5H",
			`"90m"`, "5400000ms", "5.4e3s"},
		-36 * time.Hour:         {"-36h", "-1d12h", "-1.5d", "-P1DT12H"},
		14 * day:                {"2w", "2 weeks", "14D", "P14D", "P2W", "P14DT"},
		1100 * time.Millisecond: {"1.1s", "PT1.1S", "1.1 seconds", "1s100000µs"},
		1<<63 - 1:               {"9223372036854775807ns"},
	} {
		for _, text := range texts {
			if got, err := ParseDuration(text); got != want || err != nil {
				t.Errorf("%s: got %v, %v; want %v", text, got, err, want)
			}
		}
	}
	for want, texts := range map[string][]string{
		"with a unit":       {"", "5", "-", "P", "PT", "P1M", "P1Y", "1y", "1h30", "h", "1h-5m", "1,5h", "infs", "1mb"},
		"minutes or months": {"6M", "-6M", "1h30M", "1M30s", "1.5 M"},
		"too long":          {"106752d", "1e30s", "P99999999999999999999D"},
	} {
		for _, text := range texts {
			if got, err := ParseDuration(text); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: got %v, %v; want an error with %q", text, got, err, want)
			}
		}
	}
}

func TestParseTime(t *testing.T) {
	zone := time.FixedZone("", 2*3600)
	now := time.Date(2026, 1, 31, 12, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		want  string
		form  Form
		texts []string
	}{
		{"2026-01-31T11:00:00Z", Absolute, []string{"2026-01-31T11:00:00Z", "2026-01-31t11:00z", "2026-01-31 11:00 UTC",
			"2026-01-31T12:00:00+01:00", "2026-01-31T12:00:00.000+01", "2026-01-31 12:00:00 +0100", "@1769857200000",
			"1769857200000", ` "2026-01-31T11:00Z" `}},
		{"1970-01-01T00:00:00.005Z", Absolute, []string{"@5"}},
		{"2026-01-31T11:00:00Z", Relative, []string{"-1h", "1h", "1h ago", "-60 minutes ago", "-PT1H"}},
		{"2026-01-31T12:00:00Z", Relative, []string{"now", "-0s"}},
		{"2026-01-31T11:00:00Z", Unzoned, []string{"2026-01-31T13:00", "2026-01-31 13:00:00",
			"2026-01-31 13:00:00,000"}},
		{"2026-01-30T22:00:00Z", Unzoned, []string{"2026-01-31"}},
		{"2026-01-31T11:00:00.5Z", TimeOfDay, []string{"13:00:00.5", "13:00:00,500"}},
		{"2026-01-30T12:30:00Z", TimeOfDay, []string{"14:30"}},
	} {
		for _, text := range c.texts {
			at, form, err := ParseTime(text, now, zone)
			if got := at.UTC().Format(time.RFC3339Nano); got != c.want || form != c.form || err != nil {
				t.Errorf("%s: got %s in form %d, %v; want %s in form %d", text, got, form, err, c.want, c.form)
			}
			if _, _, err := ParseTime(text, now, nil); (err != nil) != c.form.NeedsZone() {
				t.Errorf("%s without a default zone: the error is %v", text, err)
			}
		}
	}
	for want, texts := range map[string][]string{
		"expected a time": {"", "yesterday", "01/02/2026", "2026-02-30", "25:00", "-5", "@-5",
			"2026-01-31 12:00 CET"},
		"Unix seconds":      {"1769857200", "0", "20260131"},
		"in the past":       {"+1h"},
		"minutes or months": {"-6M", "6M ago"},
		"too long":          {"-999999d"},
	} {
		for _, text := range texts {
			if got, _, err := ParseTime(text, now, zone); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: got %v, %v; want an error with %q", text, got, err, want)
			}
		}
	}
}

func TestProperty(t *testing.T) {
	for _, c := range [][3]string{
		{"retention.ms", "1h30m", "5400000"}, {"retention.ms", "P7D", "604800000"}, {"retention.ms", "1.1s", "1100"},
		{"retention.ms", "999999w", "604799395200000"}, {"retention.ms", "500us", "500us"},
		{"retention.ms", "1e3", "1e3"},
		{"log.retention.hours", "7d", "168"}, {"log.retention.hours", "90m", "90m"}, {"log.scrub.days", "2w", "14"},
		{"offsets.retention.minutes", "1d", "1440"}, {"quota.window.size.seconds", "1m", "60"},
		{"segment.bytes", "1Gi", "1073741824"}, {"segment.bytes", "512Mi", "536870912"}, {"batch.size", "1Ki", "1024"},
		{"retention.bytes", "9223372036854775807", "9223372036854775807"}, {"retention.bytes", "", ""},
		{"leader.replication.throttled.rate", "10Mi/s", "10485760"}, {"group.max.size", "1k", "1k"},
		{"log.cleaner.io.max.bytes.per.second", "1MB", "1048576"}, {"log.dirs", "7d", "7d"},
	} {
		if got, err := Property(c[0], c[1]); got != c[2] || err != nil {
			t.Errorf("%s=%s: got %s, %v; want %s", c[0], c[1], got, err, c[2])
		}
	}
}
