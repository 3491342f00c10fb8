package cli

import (
	"testing"
	"time"
)

// TestDatetimeIsUTC checks that --to-datetime is interpreted as by Kafka's tool, regardless of the local time zone.
func TestDatetimeIsUTC(t *testing.T) {
	original := time.Local
	time.Local = time.FixedZone("IST", 5*3600+1800)
	defer func() { time.Local = original }()
	noon := time.Date(2026, 1, 31, 12, 0, 0, 0, time.UTC)
	for text, zoned := range map[string]bool{"2026-01-31T12:00": false, "2026-01-31T12:00:00.000": false,
		"2026-01-31 12:00:00":  false, // any order: independent
		"2026-01-31T12:00:00Z": true, "2026-01-31T17:30:00+05:30": true, "2026-01-31T13:00:00.000+01": true} {
		if at, gotZoned, err := parseDatetime(text); err != nil || !at.Equal(noon) || gotZoned != zoned {
			t.Errorf("%s parsed as %v, zoned %t, error %v", text, at, gotZoned, err)
		}
	}
	if _, _, err := parseDatetime("noon"); err == nil {
		t.Error("parseDatetime accepted \"noon\"")
	}
}
