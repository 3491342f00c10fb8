package health

import (
	"sync"
	"time"
)

// Memory tracks when each problem first appeared, across repeated health checks. It is safe for concurrent use.
type Memory struct {
	mu    sync.Mutex
	at    time.Time // the time of the last check
	since map[string]time.Time
}

// maxCheckGap is the longest gap between checks for which a new problem's start time is still meaningful.
const maxCheckGap = time.Minute

// Note sets Since on the problems of a report. It leaves Since unset for problems found by the first check, whose start
// time is unknown.
func (m *Memory) Note(r *Report) {
	m.mu.Lock()
	defer m.mu.Unlock()
	first, now := r.At.Sub(m.at) > maxCheckGap, make(map[string]time.Time, len(r.Troubles))
	for i := range r.Troubles {
		t := &r.Troubles[i]
		since, known := m.since[t.Key]
		if !known && !first {
			since = r.At
		}
		now[t.Key] = since
		if t.Since.IsZero() {
			t.Since = since
		}
	}
	m.at, m.since = r.At, now
}
