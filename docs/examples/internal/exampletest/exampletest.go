// Package exampletest runs an example against a node.
package exampletest

import (
	"bytes"
	"context"
	"errors"
	"io"
	"testing"
	"time"

	"odradek/clientlib/proto"
	"odradek/internal/testcluster"
)

// timeout is for a whole example.
const timeout = time.Minute

// Run runs an example against a node of its own, and compares what it prints.
func Run(t *testing.T, run func(ctx context.Context, bootstrap string, out io.Writer) error, want string) {
	t.Helper()
	runOnNode(t, run, want, false)
}

// RunInGroup is Run for an example with a consumer group. It skips the test where the node serves none.
func RunInGroup(t *testing.T, run func(ctx context.Context, bootstrap string, out io.Writer) error, want string) {
	t.Helper()
	runOnNode(t, run, want, true)
}

func runOnNode(t *testing.T, run func(ctx context.Context, bootstrap string, out io.Writer) error, want string, group bool) {
	t.Helper()
	c := testcluster.InProcess(t, testcluster.Config{Settings: []string{"group.initial.rebalance.delay.ms=0"}})
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	var out bytes.Buffer
	err := run(ctx, c.Node(1).Address(), &out)
	if group && errors.Is(err, proto.ErrUnsupported) {
		t.Skip("the node serves no groups: ", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	if out.String() != want {
		t.Errorf("printed\n%s\nwant\n%s", out.String(), want)
	}
}
