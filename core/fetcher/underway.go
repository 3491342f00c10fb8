package fetcher

// Fetching reports whether a fetcher's fetch is under way: a partition that joins it now is not
// asked for before that is answered.
func (s *Fetchers) Fetching(key Key) bool { return s.fetchers[key] != nil && s.fetchers[key].fetching }
