package restore

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"odradek/clientlib/internal/poll"
)

// DefaultStallTimeout is the default of Options.StallTimeout.
const DefaultStallTimeout = time.Minute

// quietFactor multiplies the timeout while the cluster reports no problem. Progress can then be invisible, as when a
// broker downloads a chunk at a low rate limit, or a follower catches up.
const quietFactor = 10

// state is the result of one poll. The zero value means that the wait is over.
type state struct {
	status string
	done   int64  // grows with the progress
	cause  string // the problem that the cluster reports, if any
	fix    string
}

// stall detects a wait that makes no progress.
type stall struct {
	timeout time.Duration
	done    int64
	since   time.Time // of the last progress
	failing time.Time // since when a problem is reported without progress; zero: none is
}

// check returns an error once a state has lasted too long.
func (s *stall) check(now time.Time, x state) error {
	if x.done > s.done || s.since.IsZero() {
		s.done, s.since, s.failing = x.done, now, time.Time{}
	}
	if x.cause == "" {
		s.failing = time.Time{}
	} else if s.failing.IsZero() {
		s.failing = now
	}
	if now.Sub(s.since)/quietFactor < s.timeout && (x.cause == "" || now.Sub(s.failing) < s.timeout) {
		return nil
	}
	return fmt.Errorf("the restore has made no progress for %v (--stall-timeout): %s; %s",
		now.Sub(s.since).Round(time.Second), poll.Because(x.status, x.cause),
		cmp.Or(x.fix, "check the cluster with odradek cluster health"))
}

// await polls until the wait is over, or makes no progress.
func (r *run) await(ctx context.Context, progress func(string), look func() (state, error)) error {
	s := stall{timeout: cmp.Or(r.StallTimeout, DefaultStallTimeout)}
	return poll.Until(ctx, progress, func() (string, error) {
		x, err := look()
		if err != nil || x.status == "" {
			return "", err
		}
		return poll.Because(x.status, x.cause), s.check(time.Now(), x)
	})
}
