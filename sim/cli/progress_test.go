package cli

import (
	"bytes"
	"testing"
	"time"

	"odradek/sim/cli/shrink"
)

// TestProgress checks that, without a terminal, shrinking prints one line immediately and then one every ten seconds.
func TestProgress(t *testing.T) {
	var out bytes.Buffer
	p := newProgress(&out)
	for _, at := range []struct{ faults, batches, left int }{{45, 70, 60}, {22, 70, 59}, {9, 70, 51}, {9, 70, 50}, {2, 12, 45}, {2, 3, 31}} {
		p.update(shrink.Size{Faults: at.faults, Clients: 2, Batches: at.batches}, time.Duration(at.left)*time.Second)
	}
	p.end()
	const want = `shrinking the failing run: faults 45, clients 2, batches 70, at most 60 s remaining
shrinking the failing run: faults 45 → 9, clients 2, batches 70, at most 50 s remaining
shrinking the failing run: faults 45 → 2, clients 2, batches 70 → 3, at most 31 s remaining
`
	if out.String() != want {
		t.Errorf("unexpected output:\n%s", out.String())
	}
}
