//go:build !cgo

package torture

import (
	"context"
	"time"

	"odradek/internal/e2e/harness"
)

const haveCgo = false

func run(context.Context, string, string, string, string, time.Duration, time.Duration) error {
	return harness.ErrNoCgo
}

func runRelay([]string) error { return harness.ErrNoCgo }
