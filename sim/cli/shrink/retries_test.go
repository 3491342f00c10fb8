package shrink

import (
	"regexp"
	"testing"

	"odradek/sim"
	"odradek/sim/scenario"
)

// The patterns must match the real trace.
func TestStoryShowsRejectionsAndRetries(t *testing.T) {
	want := regexp.MustCompile(`rejects c\d's batch for t\d-\d \(sequence \d+\) with KAFKA_STORAGE_ERROR.*\n` +
		`retries c\d's batch .*\nacknowledges the retry of .* at offset \d+`)
	for seed := range uint64(50) {
		o := scenario.Draw(seed, scenario.Profile{Name: scenario.Brief, Rate: scenario.Usual})
		if o.Faults[scenario.DiskFull] == 0 {
			continue
		}
		story, text := &Story{Options: o}, ""
		sim.Run(sim.Config{Options: o, Trace: story.hear})
		for _, l := range story.attempts.lines("") {
			text += l.Text + "\n"
		}
		if want.MatchString(text) {
			return
		}
	}
	t.Error("no story has a rejection, a retry and its acknowledgement")
}
