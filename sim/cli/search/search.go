package search

import (
	"slices"

	"odradek/sim/scenario"
)

// Each choice draws the options of a few new seeds, and considers them together with the latest unused ones.
const (
	drawsPerChoice = 12
	poolSize       = 96
)

// Search chooses among a range of seeds. It is not safe for concurrent use.
type Search struct {
	*Coverage
	profile scenario.Profile
	seeds   *Range
	pool    []candidate
}

// New returns a search that continues from a coverage.
func New(v *Coverage, p scenario.Profile, seeds *Range) *Search {
	v.decay()
	return &Search{Coverage: v, profile: p, seeds: seeds}
}

// Next returns the seed to run next, or false if the range has no more. Pass the result of the run to Add.
func (s *Search) Next() (seed uint64, ok bool) {
	for range drawsPerChoice {
		if seed, ok := s.seeds.Next(); ok {
			c := describe(new(scenario.Draw(seed, s.profile.Of(seed))))
			c.seed, s.NextSeed = seed, seed+1
			s.pool = append(s.pool, c)
		}
	}
	s.pool = s.pool[max(len(s.pool)-poolSize, 0):]
	if len(s.pool) == 0 {
		return 0, false
	}
	best, highest, markValues := 0, 0.0, s.markValues()
	for i := range s.pool {
		if score := s.score(&s.pool[i], markValues); score > highest {
			best, highest = i, score
		}
	}
	seed = s.pool[best].seed
	s.pool = slices.Delete(s.pool, best, best+1)
	return seed, true
}

// Range hands out consecutive seeds.
type Range struct {
	First, Last uint64
	exhausted   bool
}

// Next returns the next seed, or false after the last.
func (r *Range) Next() (seed uint64, ok bool) {
	if r.exhausted {
		return 0, false
	}
	seed = r.First
	r.First, r.exhausted = seed+1, seed == r.Last
	return seed, true
}
