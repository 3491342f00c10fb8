package restore

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"odradek/internal/base/poll"
)

// DefaultStallTimeout is the default of Options.StallTimeout.
const DefaultStallTimeout = time.Minute

// noErrorTimeoutFactor multiplies the timeout while the cluster reports no problem. The restore may then be making
// progress that no poll shows, for example while a broker downloads a chunk at a low rate limit or a follower catches
// up.
const noErrorTimeoutFactor = 10

// pollResult is the result of one poll. The zero value means that the wait is over.
type pollResult struct {
	status string
	done   int64  // increases as the restore makes progress
	cause  string // the problem that the cluster reports, if any
	fix    string
}

// stallDetector detects a wait that makes no progress.
type stallDetector struct {
	timeout time.Duration
	done    int64
	since   time.Time // the time of the last progress
	failing time.Time // when a problem without progress began; zero if there is none
}

// check returns an error if the restore has made no progress for too long.
func (s *stallDetector) check(now time.Time, x pollResult) error {
	if x.done > s.done || s.since.IsZero() {
		s.done, s.since, s.failing = x.done, now, time.Time{}
	}
	if x.cause == "" {
		s.failing = time.Time{}
	} else if s.failing.IsZero() {
		s.failing = now
	}
	if now.Sub(s.since)/noErrorTimeoutFactor < s.timeout && (x.cause == "" || now.Sub(s.failing) < s.timeout) {
		return nil
	}
	return fmt.Errorf("the restore has made no progress for %v (--stall-timeout): %s; %s",
		now.Sub(s.since).Round(time.Second), poll.Because(x.status, x.cause),
		cmp.Or(x.fix, "check the cluster with odradek cluster health"))
}

// await polls until the wait is over, or until the restore stalls.
func (r *restoreRun) await(ctx context.Context, progress func(string), look func() (pollResult, error)) error {
	s := stallDetector{timeout: cmp.Or(r.StallTimeout, DefaultStallTimeout)}
	return poll.Until(ctx, progress, func() (string, error) {
		x, err := look()
		if err != nil || x.status == "" {
			return "", err
		}
		return poll.Because(x.status, x.cause), s.check(time.Now(), x)
	})
}
