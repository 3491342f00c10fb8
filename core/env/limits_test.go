package env

import (
	"testing"

	"odradek/core/base/limit"
	"odradek/core/contract"
)

func TestEachLimitIsLoggedOncePerMinute(t *testing.T) {
	e := &Env{Effects: new(contract.Effects)}
	for _, c := range []struct {
		seconds contract.Instant
		name    string
		total   int
	}{{0, "a", 1}, {1, "b", 2}, {59, "a", 2}, {60, "a", 3}, {60, "b", 3}} {
		e.Now.Mono = c.seconds * 1e9
		if e.NoteLimit(limit.Reached{Name: c.name}); len(e.Effects.Notes) != c.total {
			t.Errorf("%+v: the log has %d events", c, len(e.Effects.Notes))
		}
	}
}
