package segment

import "testing"

func TestFreeingPaceRisesAsTheJournalFills(t *testing.T) {
	for _, c := range []struct{ parts, age, logs, want int }{
		{parts: 4, age: 1, logs: 16, want: 0},
		{parts: 4, age: 2, logs: 16, want: 1},
		{parts: 4, age: 3, logs: 16, want: 16}, // the next part needs their slot
		{parts: 4, age: 2, logs: 100, want: 7},
		{parts: 16, age: 8, logs: 100, want: 1},
		{parts: 16, age: 8, logs: 1000, want: 9},
		{parts: 16, age: 14, logs: 1000, want: 63},
	} {
		j := journalWriter{part: 100, partCount: c.parts, slots: make([]int64, c.parts)}
		for range c.logs {
			j.setOldestEntry(&Log{}, j.part-uint64(c.age))
		}
		if got := j.freeingPace(uint64(c.parts / 2)); got != c.want {
			t.Errorf("%+v: %d syncs per round", c, got)
		}
	}
}
