package core

import (
	"fmt"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/stream"
)

// checkpointCounter is a node that counts the Checkpoints of its partitions.
type checkpointCounter struct {
	testNode
	checkpoints int
}

func newCheckpointCounter() *checkpointCounter {
	c := &checkpointCounter{testNode: testNode{held: map[string]bool{}, out: &strings.Builder{}}}
	c.watch = func(fx *contract.Effects) {
		for i := range fx.Disk {
			if fx.Disk[i].Kind == contract.DiskCheckpoint && fx.Disk[i].Stream != stream.Metadata {
				c.checkpoints++
			}
		}
	}
	c.runf("boot log.flush.offset.checkpoint.interval.ms=300")
	return c
}

func (c *checkpointCounter) runf(format string, args ...any) {
	c.command(strings.Fields(fmt.Sprintf(format, args...)))
}

// expectAfterInterval checks the total number of Checkpoints after one more interval.
func (c *checkpointCounter) expectAfterInterval(t *testing.T, want int) {
	t.Helper()
	c.runf("timeout after-ms=300")
	c.runf("timeout after-ms=1")
	if c.checkpoints != want {
		t.Fatalf("%d checkpoints, want %d", c.checkpoints, want)
	}
}

func TestRecoveryPointAdvancesWithoutFsync(t *testing.T) {
	c := newCheckpointCounter()
	c.runf("create topic=r flush.messages=10000")
	c.runf("produce topic=r n=2")
	c.expectAfterInterval(t, 1)
	if text := c.stores[contract.Slot{Name: contract.RecoveryPointCheckpoint}]; !strings.Contains(text, "\nr 0 2\n") {
		t.Errorf("the recovery points are %q", text)
	}
	c.expectAfterInterval(t, 1)
}

func TestOneRecordDoesNotRewriteManyProducers(t *testing.T) {
	c := newCheckpointCounter()
	c.runf("create topic=t")
	for id := range 50 {
		c.runf("produce topic=t pid=%d", id+1)
	}
	c.expectAfterInterval(t, 1)
	c.runf("produce topic=t")
	c.expectAfterInterval(t, 1)
	c.runf("produce topic=t n=50")
	c.expectAfterInterval(t, 2)
}

func TestCheckpointsInProgressAreLimited(t *testing.T) {
	c := newCheckpointCounter()
	c.runf("create topic=t partitions=100")
	for partition := range 100 {
		c.runf("produce topic=t partition=%d", partition)
	}
	c.held["checkpointed"] = true
	c.expectAfterInterval(t, 64)
	for len(c.waiting) > 0 {
		ev := c.waiting[0]
		c.waiting = c.waiting[1:]
		c.step(ev)
	}
	c.expectAfterInterval(t, 100)
}
