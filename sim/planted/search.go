package main

import (
	"context"
	"fmt"
	"slices"
	"time"
)

// search finds a detecting seed for each bug of a group. It runs each seed with many bugs at once, and bisects them if
// the seed fails. Only a run with a single bug counts.
type search struct {
	// run runs the seeds from first to last with some bugs, and returns the lowest that fails, or nil.
	run       func(active []*verdict, first, last int) (*finding, error)
	functions map[string][]string // that each bug changes
	report    func(*verdict) error

	open     []*verdict
	baseline map[int]*finding // the results of seeds without any bug
}

const (
	// longestStretch is the number of seeds that one process runs once failures have become rare.
	longestStretch = 16
	// tolerated is the number of seeds in which a bug may fail other oracles than its own. It then runs alone, because
	// each of these seeds costs a bisection.
	tolerated = 3
)

// tryRecorded runs a bug with the seed that has detected it before.
func (s *search) tryRecorded(v *verdict, seed int) error {
	return s.bisect([]*verdict{v}, seed, nil)
}

// sweep runs each open bug from its next seed to its limit, and reports the bugs that no seed detects.
func (s *search) sweep(ctx context.Context, patience time.Duration) error {
	end := time.Now().Add(patience)
	for stretch := 1; ctx.Err() == nil && time.Now().Before(end); {
		active := s.nextBugs()
		if len(active) == 0 {
			break
		}
		first := active[0].next
		last := min(first+stretch, active[0].limit) - 1
		found, err := s.run(active, first, last)
		stretch = min(2*stretch, longestStretch)
		if err == nil && found != nil {
			last, stretch, err = found.seed, 1, s.bisect(active, found.seed, found)
		}
		if err != nil {
			return err
		}
		for _, v := range active {
			v.next = max(v.next, last+1)
		}
	}
	for len(s.open) > 0 && ctx.Err() == nil {
		if err := s.finish(s.open[0]); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// nextBugs returns the bug that has run the fewest seeds, and those that can run with it. Only one bug can be active in
// each function.
func (s *search) nextBugs() (active []*verdict) {
	slices.SortStableFunc(s.open, func(a, b *verdict) int { return a.next - b.next })
	var taken []string
	for _, v := range s.open {
		changes, alone := s.functions[v.bug.name], len(v.others) >= tolerated || v.bug.class == harmless
		switch {
		case v.next >= v.limit:
		case alone && len(active) == 0:
			return []*verdict{v}
		case !alone && !slices.ContainsFunc(changes, func(f string) bool { return slices.Contains(taken, f) }):
			active, taken = append(active, v), append(taken, changes...)
		}
	}
	return active
}

// bisect finds the bugs that fail a seed on their own. found is the result with all of them, if that is known.
func (s *search) bisect(active []*verdict, seed int, found *finding) (err error) {
	if found == nil {
		if found, err = s.run(active, seed, seed); found == nil || err != nil {
			return err
		}
	}
	if _, known := s.baseline[seed]; !known {
		if s.baseline[seed], err = s.run(nil, seed, seed); err != nil {
			return err
		}
	}
	switch v := active[0]; {
	case s.baseline[seed] != nil && v.bug.class != harmless:
	case len(active) > 1:
		if err := s.bisect(active[:len(active)/2], seed, nil); err != nil {
			return err
		}
		return s.bisect(active[len(active)/2:], seed, nil)
	case v.bug.detectedBy(found.oracle):
		v.caught = found
		return s.finish(v)
	default:
		v.others = append(v.others, *found)
	}
	return nil
}

func (s *search) finish(v *verdict) error {
	s.open = slices.DeleteFunc(s.open, func(other *verdict) bool { return other == v })
	return s.report(v)
}

// groups divides bugs into those that run with the same binary, profile and oracles.
func groups(bugs []bug) (all [][]*bug) {
	index := map[string]int{}
	for i := range bugs {
		b := &bugs[i]
		key := fmt.Sprintln(b.profile, b.release, b.isolation().name, b.needsShadow())
		if _, known := index[key]; !known {
			index[key], all = len(all), append(all, nil)
		}
		all[index[key]] = append(all[index[key]], b)
	}
	return all
}
