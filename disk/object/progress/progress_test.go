package progress

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyAStallEndsARequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, watch := Start(t.Context(), time.Second)
		defer watch.End()
		body := watch.Body(strings.NewReader("0123456789"), 10)
		for range 10 {
			time.Sleep(900 * time.Millisecond)
			if _, err := body.Read(make([]byte, 1)); err != nil || ctx.Err() != nil {
				t.Fatalf("a slow upload failed: %v, %v", err, context.Cause(ctx))
			}
		}
		time.Sleep(1100 * time.Millisecond)
		if err := context.Cause(ctx); !errors.Is(err, ErrStalled) {
			t.Fatalf("a stalled request has the cause %v", err)
		}
	})
}

func TestBody(t *testing.T) {
	_, watch := Start(t.Context(), time.Minute)
	if _, err := io.ReadAll(watch.Body(strings.NewReader("abc"), 4)); err != io.ErrUnexpectedEOF {
		t.Errorf("a short source returned %v", err)
	}
	watch.End()
	if n, err := watch.Body(strings.NewReader("abc"), 3).Read(make([]byte, 3)); n != 0 || err == nil {
		t.Errorf("the source was read after the request ended: %d, %v", n, err)
	}
}
