package termlog

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"odradek/node/logevents"
)

func TestScreen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		screen := New(&out)
		log := slog.New(screen.Handler())
		log.Info("odradek starts")
		log.With("node", 1).Info("topic-created", "topic", "a\x1b[2J", "removed", "")
		fmt.Fprintln(screen, "banner")
		for _, path := range []string{"a", "a", "b"} {
			log.Warn("aio-unavailable", "path", path)
		}
		log.Error("it failed", "reason", strings.Repeat("word ", 50))
		text := strings.ReplaceAll(out.String(), time.Now().Format(time.TimeOnly), "HH:MM:SS")
		const start = "banner\nHH:MM:SS topic-created node=1 topic=\"a\\x1b[2J\"\nHH:MM:SS WARN aio-"
		event, _ := logevents.Find("aio-unavailable")
		for part, want := range map[string]int{start: 1, "path=": 2, event.Description[:30]: 1, "word": 50} {
			if strings.Count(text, part) != want {
				t.Errorf("want %q %d times in:\n%s", part, want, text)
			}
		}
		for line := range strings.SplitSeq(text, "\n") {
			if len(line) > width {
				t.Errorf("line is too long: %s", line)
			}
		}
	})
}

func TestSlowStartShowsItsLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		slog.New(New(&out).Handler()).Info("waiting")
		time.Sleep(bannerWait)
		synctest.Wait()
		if !strings.HasSuffix(out.String(), " waiting\n") {
			t.Errorf("got %q", &out)
		}
	})
}
