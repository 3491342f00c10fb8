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

// logKept is the number of log lines kept.
const logKept = 20

// logLines holds the nodes' most recent warnings, and the faults applied to the nodes.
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

// nodeLog collects a node's warnings while it is running. It drops those from startup and from a simulated crash, which
// are irrelevant to the test.
type nodeLog struct{ n *node }

func (h nodeLog) WithAttrs([]slog.Attr) slog.Handler { return h }
func (h nodeLog) WithGroup(string) slog.Handler      { return h }

func (h nodeLog) Enabled(_ context.Context, level slog.Level) bool {
	return level >= slog.LevelWarn && h.n.running.Load() != nil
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
