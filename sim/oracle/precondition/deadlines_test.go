package precondition

import (
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/sim/clock"
	"odradek/sim/oracle"
)

type foundText struct {
	oracle.Run
	text string
}

func (f *foundText) Broken(_, found string) { f.text += found }

// The brokers of the test cluster send no heartbeats, and have Kafka's session of nine seconds.
func TestDeadlines(t *testing.T) {
	const ms = clock.Millisecond
	for _, c := range []struct {
		interval    string     // of preferred elections, in seconds
		tick, until clock.Time // when timers run
		first, last records    // what the controller has written at the start, and writes at the end
		want        string
	}{
		{"300", 100 * ms, 9000 * ms, nil, records{fence(3)}, ""},
		{"300", 100 * ms, 8000 * ms, nil, records{fence(3)}, "whose session had"},
		{"300", 100 * ms, 9300 * ms, nil, nil, "has not fenced broker 1"},
		{"300", 10000 * ms, 20000 * ms, nil, nil, ""}, // the controller is paused
		{"5", 100 * ms, 5000 * ms, records{change(2, nil, nil)}, nil, ""},
		{"5", 100 * ms, 5300 * ms, records{change(2, nil, nil)}, nil, "has not elected"},
	} {
		found := &foundText{}
		d := NewDeadlines(found, oracle.Node{ID: 9}, map[string]string{
			"leader.imbalance.check.interval.seconds": c.interval}, record.UUID{99})
		step := &oracle.Step{Event: &contract.Event{Kind: contract.EvTimeout}}
		img, err := cluster(t).Replay(c.first, image.At{Offset: 100})
		if err != nil {
			t.Fatal(err)
		}
		for now := clock.Time(0); now <= c.until; now += c.tick {
			d.Observe(step, contract.Instant(clock.Second+now), img)
		}
		if img, err = img.Replay(c.last, image.At{Offset: 101}); err != nil {
			t.Fatal(err)
		}
		d.Observe(step, contract.Instant(clock.Second+c.until), img)
		if !strings.Contains(found.text, c.want) || c.want == "" && found.text != "" {
			t.Errorf("after %s: found %q, want %q", c.until, found.text, c.want)
		}
	}
}
