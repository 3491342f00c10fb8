package loglimit

import (
	"log/slog"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func limited() (*slog.Logger, *strings.Builder) {
	out := new(strings.Builder)
	return Wrap(slog.New(slog.NewTextHandler(out, nil)), ByMessage), out
}

func wantCounts(t *testing.T, out *strings.Builder, want map[string]int) {
	t.Helper()
	for text, n := range want {
		if got := strings.Count(out.String(), text); got != n {
			t.Errorf("the log has %q %d times, want %d", text, got, n)
		}
	}
}

func TestCountIsLoggedWhenTheWindowEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log, out := limited()
		for range 2 {
			for i := range 100 {
				log.With("attempt", i).Info("flood")
			}
			log.Info("other")
			time.Sleep(time.Minute) // on the test's fake clock
			synctest.Wait()
		}
		wantCounts(t, out, map[string]int{"msg=flood": 10, "msg=other": 2, "left out": 2,
			`msg="lines of one kind left out" kind=flood lines=95 within=1m0s`: 2})
	})
}

func TestRules(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log, out := limited()
		log = Wrap(log, ByMessage) // must not limit the records a second time
		for i := range 1000 {
			log.InfoContext(With(t.Context(), Rule{}), "audit")
			log.InfoContext(With(t.Context(), ForEvent("resources", strconv.Itoa(i%100))), "resource")
			log.InfoContext(With(t.Context(), ForClient("one", "10.0.0.1")), "single")
			log.InfoContext(With(t.Context(), ForClient("many", strconv.Itoa(i))), "spread")
		}
		Flush(log)
		Flush(log)
		wantCounts(t, out, map[string]int{"msg=audit": 1000, "msg=resource": 500, "msg=single": ClientLines,
			"msg=spread": ClientTotal, "left out": 3, "kind=resources lines=500 ": 1,
			"kind=one lines=990 within=10s host=10.0.0.1\n": 1, "kind=many lines=900 within=10s\n": 1})
	})
}
