package scenario

import (
	"testing"

	"pgregory.net/rapid"
)

// TestSpells counts, moment by moment, how much time of spells goes by.
func TestSpells(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		length := Time(rapid.IntRange(1, 5).Draw(t, "length"))
		s := Spells{First: Time(rapid.IntRange(0, 9).Draw(t, "first")), Length: length, Every: length + Time(rapid.IntRange(1, 9).Draw(t, "rest"))}
		falls := func(at Time) bool { return at >= s.First && (at-s.First)%s.Every < s.Length }
		now, span := Time(rapid.IntRange(0, 50).Draw(t, "now")), Time(rapid.IntRange(1, 20).Draw(t, "span"))
		got := s.After(now, span)
		gone := Time(0)
		for at := now; at < got; at++ {
			if falls(at) {
				gone++
			}
		}
		if gone != span || !falls(got) {
			t.Errorf("%+v: %d after %d is %d, after %d of spells; in one: %t", s, span, now, got, gone, falls(got))
		}
	})
	if got := (Spells{}).After(7, 5); got != 12 {
		t.Errorf("without spells 5 after 7 is %d", got)
	}
}
