package core

import (
	"bytes"
	"fmt"
	"testing"
)

// A voter that has crashed before its first recovery point has no stored high watermark. Its metadata records still
// prove that the start of its log is committed.
func TestVoterWithoutHighWatermarkKeepsItsLog(t *testing.T) {
	v := newVoters(t, 1)
	v.run(5000)
	v.create(v.leader(-1), "original")
	v.run(500)
	for i := range v.nodes {
		v.kill(i)
	}
	survivor := v.nodes[2]
	survivor.log = survivor.log[:survivor.synced]
	clear(survivor.history)
	want := survivor.bytes()

	for i, n := range v.nodes[:2] {
		n.log, n.synced, n.state, n.exists, n.refuse = nil, 0, nil, false, true
		clear(n.history)
		v.start(i)
	}
	v.run(5000)
	for i := range 10 {
		v.create(v.leader(-1), fmt.Sprint("second-", i))
		v.run(100)
	}
	for i := range 2 { // Restart them, because the processes that founded the second cluster would halt.
		v.kill(i)
		v.start(i)
	}
	v.run(5000)
	v.start(2)
	if v.run(10_000); !bytes.Equal(survivor.bytes(), want) {
		t.Error("the voter has replaced its log with that of a second cluster")
	}
}
