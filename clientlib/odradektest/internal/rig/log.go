package rig

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"
)

// logKept is how many lines are kept.
const logKept = 20

// logLines are the last warnings of the nodes, and what was done to them.
type logLines struct {
	mu   sync.Mutex
	last []string
}

func (l *logLines) add(format string, args ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	line := time.Now().Format("15:04:05.000") + "  " + fmt.Sprintf(format, args...)
	l.last = append(l.last[max(0, len(l.last)+1-logKept):], line)
}

func (l *logLines) lines() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.last)
}

// nodeLog takes the warnings of a node while it serves. What it says of its start, or of a disk
// that was taken from it, concerns no test.
type nodeLog struct{ n *node }

func (h nodeLog) WithAttrs([]slog.Attr) slog.Handler { return h }
func (h nodeLog) WithGroup(string) slog.Handler      { return h }

func (h nodeLog) Enabled(_ context.Context, level slog.Level) bool {
	return level >= slog.LevelWarn && h.n.runs.Load() != nil
}

func (h nodeLog) Handle(_ context.Context, r slog.Record) error {
	words := []string{r.Message}
	r.Attrs(func(a slog.Attr) bool {
		words = append(words, a.String())
		return true
	})
	h.n.c.log.add("node %d  %s", h.n.id, strings.Join(words, " "))
	return nil
}
