package lag

import (
	"testing"
	"time"

	"odradek/clientlib"
)

// TestSecondsWithoutReading checks that the age of the oldest unconsumed record is interpolated from the sampled end
// offsets.
func TestSecondsWithoutReading(t *testing.T) {
	start := time.Unix(1000, 0)
	tp := clientlib.TopicPartition{Topic: "t"}
	h := history{}
	now := start
	for i := range 5 { // 10 records in 15 seconds
		now = start.Add(time.Duration(i) * 15 * time.Second)
		h.add(now, []clientlib.ListedOffset{{TopicPartition: tp, Offset: int64(100 + 10*i)}})
	}
	for offset, want := range map[int64]Partition{
		140: {Lag: 0, Seconds: 0},
		150: {Lag: 0, Seconds: 0}, // committed after the last sample
		130: {Lag: 10, Seconds: 15},
		125: {Lag: 15, Seconds: 22.5},
		100: {Lag: 40, Seconds: 60},
		10:  {Lag: 130, Seconds: 60, Longer: true},
	} {
		got := h.lag(now, &clientlib.CommitOffset{TopicPartition: tp, Offset: offset})
		if got.Lag != want.Lag || got.Seconds != want.Seconds || got.Longer != want.Longer || got.End != 140 {
			t.Errorf("offset %d: %+v, want %+v", offset, got, want)
		}
	}
	later := now.Add(Every)
	if got := h.lag(later, &clientlib.CommitOffset{TopicPartition: tp}); got.Lag != -1 || got.Seconds != -1 {
		t.Errorf("lag without a current end offset: %+v", got)
	}
	h.add(later, []clientlib.ListedOffset{{TopicPartition: tp, Offset: 3}})
	if len(h[tp]) != 1 {
		t.Errorf("a truncated log kept its history: %v", h[tp])
	}
	for range 2 * maxSamples {
		later = later.Add(Every)
		h.add(later, []clientlib.ListedOffset{{TopicPartition: tp, Offset: 3}})
	}
	if len(h[tp]) != maxSamples {
		t.Errorf("%d samples are kept", len(h[tp]))
	}
	if h.add(later.Add(maxSamples*Every+1), nil); len(h) != 0 {
		t.Error("a partition that is no longer sampled was kept")
	}
}
