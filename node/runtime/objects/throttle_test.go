package objects

import (
	"bytes"
	"context"
	"errors"
	"io"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"odradek/disk/object/memstore"
	"odradek/disk/object/progress"
)

// s3LikeStore uploads as the S3 client does: it reads the body for a checksum, and then sends it. Its timeout is
// shorter than most waits for the limit.
type s3LikeStore struct{ *memstore.Store }

func (w s3LikeStore) Put(ctx context.Context, key string, body io.ReaderAt, size int64) error {
	ctx, watch := progress.Start(ctx, time.Millisecond)
	defer watch.End()
	_, checksum := watch.LocalBody(body, size).WriteTo(io.Discard)
	_, send := watch.Body(body, size).WriteTo(io.Discard)
	return errors.Join(checksum, send, context.Cause(ctx), w.Store.Put(ctx, key, body, size))
}

const size, rate = 4 << 20, 256 << 10 // a transfer takes 16 seconds

// transfers returns a function for each way in which one request moves size bytes.
func transfers(t *testing.T, s *Throttle) map[string]func(key string) {
	data := bytes.Repeat([]byte("0123456"), size)[:size]
	get := func(length int64) func(string) {
		return func(key string) {
			s.Store.(s3LikeStore).Set(key, append([]byte("."), data...))
			if got, err := s.Get(t.Context(), key, 1, length, []byte("<")); err != nil || !bytes.Equal(got[1:], data) {
				t.Errorf("downloaded %d other bytes: %v", len(got), err)
			}
		}
	}
	return map[string]func(string){"get": get(size), "get to the end": get(-1), "get beyond the end": get(2 * size),
		"put": func(key string) {
			if err := s.Put(t.Context(), key, bytes.NewReader(data), size); err != nil {
				t.Error(err)
			}
		}}
}

func wantSeconds(t *testing.T, what string, seconds float64, run func()) {
	t.Helper()
	start := time.Now()
	if run(); time.Since(start).Seconds() < seconds-0.3 || time.Since(start).Seconds() > seconds+0.3 {
		t.Errorf("%s took %v, want %v seconds", what, time.Since(start), seconds)
	}
}

func TestLimitsApplyWithinAndAcrossRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := Limit(s3LikeStore{memstore.New()})
		for name, transfer := range transfers(t, s) {
			s.SetRates(0, 0)
			wantSeconds(t, name+" without a limit", 0, func() { transfer("a.segment") })
			if s.SetRates(1, rate); name == "put" {
				s.SetRates(rate, 1)
			}
			time.Sleep(time.Hour) // idle time must not allow a later burst
			wantSeconds(t, name, 16, func() { transfer("a.segment") })
			wantSeconds(t, name+" three times at once", 48, func() {
				var running sync.WaitGroup
				for _, key := range []string{"a.pack", "a.manifest", "point"} {
					running.Go(func() { transfer(key) })
				}
				wantSeconds(t, name+" of owner and conflict", 0, func() { transfer("p/owner"); transfer("p/conflict") })
				running.Wait()
			})
			wantSeconds(t, name+" with a limit that is raised", 10, func() {
				time.AfterFunc(8*time.Second, func() { s.SetRates(4*rate, 4*rate) })
				transfer("a.segment")
			})
			wantSeconds(t, name+" with a limit that is removed", 1, func() {
				s.SetRates(1, 1)
				time.AfterFunc(time.Second, func() { s.SetRates(0, 0) })
				transfer("a.segment")
			})
		}
	})
}

func TestListingsCountAndCancellationEndsAWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := memstore.New()
		store.Set("key", nil)
		s := Limit(store)
		s.SetRates(1, 1)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_, _, first := s.List(ctx, "", "", false)
		if _, _, second := s.List(ctx, "", "", false); first != nil || !errors.Is(second, context.DeadlineExceeded) {
			t.Errorf("the listings returned %v and %v", first, second)
		}
	})
}
