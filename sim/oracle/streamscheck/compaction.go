package streamscheck

import (
	"odradek/core/base/prng"
	"odradek/core/coordinator"
	"odradek/core/group"
)

// compactionsPerCheck is the number of randomly compacted versions of the log that one check loads.
const compactionsPerCheck = 8

// CheckCompaction verifies that a coordinator loads the same state from any compacted version of the group's records as
// from the complete log (oracle W3).
func (c *Checker) CheckCompaction(rng *prng.Source) {
	for range compactionsPerCheck {
		log := c.log[:len(c.log)-rng.IntN(2)*rng.IntN(len(c.log)+1)]
		for len(log) > 0 && len(log) < len(c.log) && !c.log[len(log)].firstOfBatch {
			log = log[:len(log)-1]
		}
		if want, got := load(log), load(compact(log, rng)); got != want {
			c.fail("W3", "a compacted form of its first %d records loads to\n%s\nbut all of them load to\n%s",
				len(log), got, want)
		}
	}
}

// compact removes all superseded records and all tombstones from a random prefix of the log, as the cleaner eventually
// does. After the prefix, it removes a random subset of the superseded records. A coordinator can see such a log if it
// loads while the cleaner runs.
func compact(log []logRecord, rng *prng.Source) (kept []logRecord) {
	last := map[string]int{}
	for i, l := range log {
		last[string(l.key)] = i
	}
	clean := rng.IntN(len(log) + 1)
	for i, l := range log {
		replaced := last[string(l.key)] > i
		if i < clean && (replaced || l.value == nil) || replaced && rng.IntN(2) == 0 {
			continue
		}
		kept = append(kept, l)
	}
	return kept
}

// load replays the log into a new coordinator, and returns the resulting state or the error as text.
func load(log []logRecord) string {
	s := group.New(group.Defaults())
	for _, l := range log {
		if err := s.Replay(l.offset, coordinator.NoProducer, l.key, l.value); err != nil {
			return "an error: " + err.Error()
		}
	}
	return string(s.AppendStored(nil))
}
