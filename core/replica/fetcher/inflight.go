package fetcher

// Fetching reports whether a fetcher has a fetch in flight. A partition that is added now is not fetched until that
// response arrives.
func (s *Fetchers) Fetching(key Key) bool { return s.fetchers[key] != nil && s.fetchers[key].fetching }
