package loglimit

import (
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"
)

// counter holds the current rate-limiting window for each kind of log record.
type counter struct {
	log *slog.Logger // logger without rate limiting, for the summaries

	mu      sync.Mutex
	windows map[string]*window
}

// window counts the records of one kind, from the first until its timer fires.
type window struct {
	rule       Rule
	timer      *time.Timer
	total      int
	written    map[string]int // by subject
	suppressed map[string]int // by client address; "" counts the rest
}

// admit counts a record and reports whether to write it.
func (c *counter) admit(rule Rule) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	w := c.windows[rule.Kind]
	if w == nil {
		w = &window{rule: rule, written: map[string]int{}, suppressed: map[string]int{}}
		w.timer = time.AfterFunc(rule.Window, func() {
			c.mu.Lock()
			defer c.mu.Unlock()
			c.end(w)
		})
		c.windows[rule.Kind] = w
	}
	exhausted := w.written[rule.Subject] >= rule.Lines
	switch {
	case exhausted && rule.Client:
		w.suppressed[rule.Subject]++
	case exhausted || rule.Total > 0 && w.total >= rule.Total:
		w.suppressed[""]++
	default:
		w.written[rule.Subject]++
		w.total++
		return true
	}
	return false
}

// end closes a window and logs its counts. The caller holds mu, so a flush cannot return before they are logged.
func (c *counter) end(w *window) {
	if c.windows[w.rule.Kind] != w {
		return // a flush has already closed this window
	}
	delete(c.windows, w.rule.Kind)
	w.timer.Stop()
	for _, host := range slices.Sorted(maps.Keys(w.suppressed)) {
		args := []any{"kind", w.rule.Kind, "lines", w.suppressed[host], "within", w.rule.Window.String()}
		if host != "" {
			args = append(args, "host", host)
		}
		if w.rule.Client {
			c.log.Warn("more lines like those before were left out", args...)
		} else {
			c.log.Info("lines of one kind left out", args...)
		}
	}
}

func (c *counter) flush() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, kind := range slices.Sorted(maps.Keys(c.windows)) {
		c.end(c.windows[kind])
	}
}
