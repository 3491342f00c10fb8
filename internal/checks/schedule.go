package main

import (
	"slices"

	"odradek/internal/checks/table"
)

// scheduler decides which checks run concurrently. It is not safe for concurrent use.
type scheduler struct {
	cores   int // the maximum number of concurrent CPU-bound checks
	jobs    int // the maximum number of concurrent checks
	waiting []table.Check
	running []table.Check
}

// next returns the first waiting check that can start now, and marks it as running. It does not skip over a check that
// must run alone, because that check would otherwise starve. While a heavy check runs, each check has a core.
func (s *scheduler) next() (table.Check, bool) {
	if len(s.running) >= s.jobs || s.count(table.Alone) > 0 {
		return table.Check{}, false
	}
	for i, c := range s.waiting {
		if c.Load == table.Alone && len(s.running) > 0 {
			break
		}
		if (c.Load == table.Heavy || s.count(table.Heavy) > 0) && len(s.running) >= s.cores {
			continue
		}
		if c.Load != table.Computes || s.count(table.Computes) < s.cores {
			s.waiting, s.running = slices.Delete(s.waiting, i, i+1), append(s.running, c)
			return c, true
		}
	}
	return table.Check{}, false
}

func (s *scheduler) count(load table.Load) (n int) {
	for _, c := range s.running {
		if c.Load == load {
			n++
		}
	}
	return n
}

func (s *scheduler) finish(name string) {
	s.running = slices.DeleteFunc(s.running, func(c table.Check) bool { return c.Name == name })
}
