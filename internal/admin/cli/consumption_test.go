package cli

import (
	"bufio"
	"errors"
	"testing"
)

var errFlushed = errors.New("output was flushed")

type failingWriter struct{}

func (failingWriter) Write([]byte) (int, error) { return 0, errFlushed }

// On a busy topic, poll may never have to wait, so it must flush before it polls. The test has no consumer, and would
// panic if poll used one.
func TestPollFlushesOutputFirst(t *testing.T) {
	r := &consumption{out: bufio.NewWriter(failingWriter{})}
	if _, err := r.out.WriteString("a record\n"); err != nil {
		t.Fatal(err)
	}
	if _, err := r.poll(t.Context()); !errors.Is(err, errFlushed) {
		t.Fatal(err)
	}
}
