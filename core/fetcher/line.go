package fetcher

import "slices"

// Fetchers that wait for the throttle stand in a line, and go one after another. Else all would fetch
// in the moment in which it opens, and acknowledgements would wait behind all their answers at once.
//
// Invariant: who is in the line waits for its timer, or is due. So nobody waits behind one that does
// not come.

// Hold has a fetcher wait for its timer, and for its turn. The caller sets the timer.
func (s *Fetchers) Hold(f *Fetcher) (timer uint64) {
	if !slices.Contains(s.line, f) {
		s.line = append(s.line, f)
	}
	f.delayed = true
	s.time(f)
	return f.timer
}

// Before returns how many fetchers have their turn before this one.
func (s *Fetchers) Before(f *Fetcher) int {
	if i := slices.Index(s.line, f); i >= 0 {
		return i
	}
	return len(s.line)
}

func (s *Fetchers) leaveLine(f *Fetcher) {
	s.line = slices.DeleteFunc(s.line, func(other *Fetcher) bool { return other == f })
}
