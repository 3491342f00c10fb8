package fetcher

import "slices"

// Fetchers that wait for the throttle form a queue and fetch one at a time. Otherwise all of them would fetch as soon
// as the throttle opens, and acknowledgements would wait behind all of their responses.
//
// Invariant: every fetcher in the queue has a timer or is due, so the queue cannot stall.

// Hold queues a fetcher and suspends it until its timer fires. The caller sets the timer.
func (s *Fetchers) Hold(f *Fetcher) (timer uint64) {
	if !slices.Contains(s.throttleQueue, f) {
		s.throttleQueue = append(s.throttleQueue, f)
	}
	f.delayed = true
	s.ensureTimer(f)
	return f.timer
}

// Before returns the number of fetchers that are ahead of f in the queue.
func (s *Fetchers) Before(f *Fetcher) int {
	if i := slices.Index(s.throttleQueue, f); i >= 0 {
		return i
	}
	return len(s.throttleQueue)
}

func (s *Fetchers) leaveQueue(f *Fetcher) {
	s.throttleQueue = slices.DeleteFunc(s.throttleQueue, func(other *Fetcher) bool { return other == f })
}
