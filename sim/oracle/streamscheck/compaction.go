package streamscheck

import (
	"odradek/core/coordinator"
	"odradek/core/group"
	"odradek/core/prng"
)

// compactions is the number of random forms of the log that one check loads.
const compactions = 8

// CheckCompaction is W3: each compacted form of the group's records loads to the same state as all of them.
func (c *Checker) CheckCompaction(rng *prng.Source) {
	for range compactions {
		log := c.log[:len(c.log)-rng.IntN(2)*rng.IntN(len(c.log)+1)]
		for len(log) > 0 && len(log) < len(c.log) && !c.log[len(log)].firstOfBatch {
			log = log[:len(log)-1]
		}
		if want, got := load(log), load(compact(log, rng)); got != want {
			c.broken("W3", "a compacted form of its first %d records loads to\n%s\nbut all of them load to\n%s",
				len(log), got, want)
		}
	}
}

// compact removes all replaced records and all tombstones from a random prefix, as the cleaner does in the long run.
// After the prefix it removes random replaced records: a coordinator can see that if it loads while the cleaner runs.
func compact(log []logged, rng *prng.Source) (kept []logged) {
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

// load returns the state after a replay, or its error.
func load(log []logged) string {
	s := group.New(group.Defaults())
	for _, l := range log {
		if err := s.Replay(l.offset, coordinator.NoProducer, l.key, l.value); err != nil {
			return "an error: " + err.Error()
		}
	}
	return string(s.AppendStored(nil))
}
