package restore

import (
	"context"
	"errors"
	"time"

	"odradek/disk/object"
)

// retryingStore retries failed reads. A restore makes thousands of requests, and object stores reject a few requests in
// normal operation.
type retryingStore struct{ object.Store }

const (
	maxAttempts  = 4
	firstBackoff = 100 * time.Millisecond
)

func retry(ctx context.Context, request func() error) error {
	for attempt, pause := 1, firstBackoff; ; attempt, pause = attempt+1, 3*pause {
		err := request()
		if err == nil || errors.Is(err, object.ErrNotFound) || attempt == maxAttempts {
			return err
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return err
		}
	}
}

func (r retryingStore) Get(ctx context.Context, key string, offset, length int64, dst []byte) (data []byte, err error) {
	err = retry(ctx, func() (err error) {
		data, err = r.Store.Get(ctx, key, offset, length, dst)
		return err
	})
	return data, err
}

func (r retryingStore) List(ctx context.Context, prefix, after string,
	dirs bool) (page []object.Info, more bool, err error) {
	err = retry(ctx, func() (err error) {
		page, more, err = r.Store.List(ctx, prefix, after, dirs)
		return err
	})
	return page, more, err
}
