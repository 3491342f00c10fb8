// Package poll waits for work that a cluster does in the background.
package poll

import (
	"context"
	"errors"
	"time"

	"odradek/clientlib/proto"
)

const (
	firstPause = 20 * time.Millisecond
	lastPause  = 500 * time.Millisecond
)

// Until calls check, with growing pauses, until it returns an error or an empty status. progress, which may be nil,
// receives every other status.
func Until(ctx context.Context, progress func(string), check func() (status string, err error)) error {
	for pause := firstPause; ; pause = min(2*pause, lastPause) {
		status, err := check()
		if err != nil || status == "" {
			return err
		}
		if progress != nil {
			progress(status)
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// Transient reports whether an error only means that a broker is down or slow.
func Transient(err error) bool {
	return errors.Is(err, proto.ErrUnreachable) || errors.Is(err, proto.ErrTimeout)
}

// Because adds a cause to a status, unless the cause is empty.
func Because(status, cause string) string {
	if cause == "" {
		return status
	}
	return status + ": " + cause
}
