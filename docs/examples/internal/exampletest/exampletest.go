// Package exampletest runs an example against a node.
package exampletest

import (
	"bytes"
	"context"
	"io"
	"testing"
	"time"

	"odradek/internal/testkit/testcluster"
)

// timeout is for a whole example.
const timeout = time.Minute

// Run runs an example against a node of its own, and compares what it prints.
func Run(t *testing.T, run func(ctx context.Context, bootstrap string, out io.Writer) error, want string) {
	t.Helper()
	c := testcluster.InProcess(t, testcluster.Config{Settings: []string{"group.initial.rebalance.delay.ms=0"}})
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	var out bytes.Buffer
	if err := run(ctx, c.Node(1).Address(), &out); err != nil {
		t.Fatal(err)
	}
	if out.String() != want {
		t.Errorf("printed\n%s\nwant\n%s", out.String(), want)
	}
}
