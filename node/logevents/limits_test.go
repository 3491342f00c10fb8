package logevents

import (
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"odradek/net/loglimit"
)

// linesOf logs an event 200 times and returns the number of lines, including summaries.
func linesOf(t *testing.T, msg string, fields func(i int) []any) (lines int) {
	synctest.Test(t, func(*testing.T) {
		var out strings.Builder
		log := Limit(slog.New(slog.NewTextHandler(&out, nil)))
		for i := range 200 {
			log.Info(msg, fields(i)...)
		}
		loglimit.Flush(log)
		lines = strings.Count(out.String(), "\n")
	})
	return lines
}

func TestEveryEventIsLimitedUnlessItIsAChange(t *testing.T) {
	for _, msg := range slices.Concat(stateChanges, widespreadEvents) {
		if _, ok := Find(msg); !ok {
			t.Errorf("limits.go names %q, which is not an event", msg)
		}
	}
	for _, e := range events {
		want := 6
		if slices.Contains(stateChanges, e.Msg) {
			want = 200
		}
		if got := linesOf(t, e.Msg, func(i int) []any { return []any{"reason", i} }); got != want {
			t.Errorf("%q: %d lines, want %d", e.Msg, got, want)
		}
	}
}

func TestLimitsByResourceAndHost(t *testing.T) {
	for _, c := range []struct {
		msg, field string
		want       int
	}{
		{"damaged", "partition", 200},
		{"fetch-refused", "partition", 6},
		{"login refused at admin.listener", "host", loglimit.ClientTotal + 1},
	} {
		if got := linesOf(t, c.msg, func(i int) []any { return []any{c.field, i} }); got != c.want {
			t.Errorf("%q for 200 values of %s: %d lines, want %d", c.msg, c.field, got, c.want)
		}
	}
}
