package runtime

import (
	"testing"
	"time"

	"odradek/internal/base/trouble"
)

func TestBusiestTopicIsThatOfTheLastInterval(t *testing.T) {
	var b busiest
	at := time.Now()
	update := func(needed bool, old, archive Traffic) *trouble.Load {
		at = at.Add(4 * time.Second)
		b.update(at, needed, func() (map[string]Traffic, Traffic) {
			return map[string]Traffic{"old": old, "archive": archive}, Traffic{}
		})
		return b.result.Load()
	}
	update(true, Traffic{BytesIn: 1e9}, Traffic{})
	got := update(true, Traffic{BytesIn: 1e9 + 400}, Traffic{CopiedIn: 40, BytesOut: 400, CopiedOut: 400})
	if want := (trouble.Load{Topic: "archive", In: 10, Out: 200}); got == nil || *got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if got := update(false, Traffic{}, Traffic{}); got != nil {
		t.Errorf("%+v remains after the waits have ended", got)
	}
}
