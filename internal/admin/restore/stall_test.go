package restore

import (
	"strings"
	"testing"
	"time"
)

func TestEveryWaitWithoutProgressEnds(t *testing.T) {
	const never = 0
	for name, c := range map[string]struct {
		at   func(second int64) pollResult
		ends int64
	}{
		"an error":             {func(int64) pollResult { return pollResult{cause: "denied"} }, 60},
		"no error":             {func(int64) pollResult { return pollResult{} }, 600},
		"errors with progress": {func(s int64) pollResult { return pollResult{done: s / 50, cause: "denied"} }, never},
		"slow progress":        {func(s int64) pollResult { return pollResult{done: s / 500} }, never},
		"progress that stops": {func(s int64) pollResult { return pollResult{done: min(s, 100), cause: "denied"} },
			160},
		"progress that repeats": {func(s int64) pollResult { return pollResult{done: s % 2, cause: "denied"} }, 61},
		"an error that comes and goes": {func(s int64) pollResult {
			return pollResult{cause: strings.Repeat("denied", int(s%2))}
		}, 600},
	} {
		s, ended := stallDetector{timeout: time.Minute}, int64(never)
		for second := int64(0); second < 5000 && ended == never; second++ {
			if s.check(time.Unix(second, 0), c.at(second)) != nil {
				ended = second
			}
		}
		if ended != c.ends {
			t.Errorf("%s: the wait ends after %d seconds, want %d", name, ended, c.ends)
		}
	}
}
