//go:build !cgo

package history

import (
	"context"

	"odradek/internal/e2e/harness"
)

func run(context.Context, string, string, int, string) error { return harness.ErrNoCgo }
