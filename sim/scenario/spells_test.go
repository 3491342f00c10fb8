package scenario

import (
	"testing"

	"pgregory.net/rapid"
)

// TestSpells compares After with a tick-by-tick count of the time within fault periods.
func TestSpells(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		length := Time(rapid.IntRange(1, 5).Draw(t, "length"))
		s := FaultPeriods{First: Time(rapid.IntRange(0, 9).Draw(t, "first")), Length: length,
			Every: length + Time(rapid.IntRange(1, 9).Draw(t, "rest"))}
		inPeriod := func(at Time) bool { return at >= s.First && (at-s.First)%s.Every < s.Length }
		now, span := Time(rapid.IntRange(0, 50).Draw(t, "now")), Time(rapid.IntRange(1, 20).Draw(t, "span"))
		got := s.After(now, span)
		elapsed := Time(0)
		for at := now; at < got; at++ {
			if inPeriod(at) {
				elapsed++
			}
		}
		if elapsed != span || !inPeriod(got) {
			t.Errorf("%+v: %d after %d is %d, with %d elapsed in fault periods; within a period: %t", s, span, now, got,
				elapsed, inPeriod(got))
		}
	})
	if got := (FaultPeriods{}).After(7, 5); got != 12 {
		t.Errorf("without fault periods, After(7, 5) = %d, want 12", got)
	}
}
