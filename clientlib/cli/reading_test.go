package cli

import (
	"bufio"
	"errors"
	"testing"
)

var errShown = errors.New("it was shown")

type showing struct{}

func (showing) Write([]byte) (int, error) { return 0, errShown }

// Who follows a busy topic may never have to wait for records. This reading has no consumer to ask.
func TestWhatIsPrintedIsShownBeforeMoreIsAskedFor(t *testing.T) {
	r := &reading{out: bufio.NewWriter(showing{})}
	if _, err := r.out.WriteString("a record\n"); err != nil {
		t.Fatal(err)
	}
	if _, err := r.poll(t.Context()); !errors.Is(err, errShown) {
		t.Fatal(err)
	}
}
