package shrink

import "testing"

// TestSeconds checks that durations are converted to seconds, except for client settings and values that would round to
// 0.000.
func TestSeconds(t *testing.T) {
	for text, want := range map[string]string{
		"fetch #3 is not answered 2237990663ns after its time": "fetch #3 is not answered 2.238 s after its time",
		"faults disk full/416666666ns, late by (1500ms), 2s":   "faults disk full/0.417 s, late by (1.500 s), 2.000 s",
		"timeout=400ms delay=50µs..1ms, in 50µs, 3 sends":      "timeout=400ms delay=50µs..1ms, in 50µs, 3 sends",
	} {
		if got := Seconds(text); got != want {
			t.Errorf("%q becomes %q", text, got)
		}
	}
}
