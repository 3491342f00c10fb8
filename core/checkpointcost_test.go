package core

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/stream"
)

// checkpointCounter is a node that counts the Checkpoints of its partitions.
type checkpointCounter struct {
	testNode
	checkpoints int
	order       []int32 // their partitions
}

func newCheckpointCounter() *checkpointCounter {
	c := &checkpointCounter{testNode: testNode{held: map[string]bool{}, out: &strings.Builder{}}}
	c.watch = func(fx *contract.Effects) {
		for i := range fx.Disk {
			if fx.Disk[i].Kind == contract.DiskCheckpoint && fx.Disk[i].Stream != stream.Metadata {
				c.checkpoints++
				c.order = append(c.order, int32(fx.Disk[i].Stream.Partition))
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

// largeBatch makes the produce command send more data than a pass may skip.
var largeBatch = "n=1000 value=" + strings.Repeat("x", 64)

// beginSlowPass starts a pass over partitions with one new record each, and holds the results of its Checkpoints.
func (c *checkpointCounter) beginSlowPass(partitions int) {
	c.runf("create topic=t partitions=%d", partitions)
	for partition := range partitions {
		c.runf("produce topic=t partition=%d", partition)
	}
	c.held["checkpointed"] = true
	c.runf("timeout after-ms=300")
}

// completeUntil completes the held Checkpoints in order, until the total number of requested ones has reached a limit.
func (c *checkpointCounter) completeUntil(limit int) {
	for len(c.waiting) > 0 && c.checkpoints < limit {
		ev := c.waiting[0]
		c.waiting = c.waiting[1:]
		c.step(ev)
	}
}

func (c *checkpointCounter) expect(t *testing.T, when string, want int) {
	t.Helper()
	if c.checkpoints != want {
		t.Fatalf("%d checkpoints %s, want %d", c.checkpoints, when, want)
	}
}

func TestCheckpointsInProgressFollowTheSchedule(t *testing.T) {
	c := newCheckpointCounter()
	c.beginSlowPass(100)
	c.expect(t, "at the start of the pass", 2)
	c.runf("produce topic=t after-ms=30 %s", largeBatch)
	c.expect(t, "after a tenth of the interval", 10)
	c.expectAfterInterval(t, 64)
	c.completeUntil(1000)
	c.expect(t, "after the pass and the one that became due during it", 101)
}

// Otherwise the data that a recovery must read could double while the pass works through the other partitions.
func TestPassBeginsWithTheLargestPartitions(t *testing.T) {
	c := newCheckpointCounter()
	c.runf("create topic=t partitions=10")
	for _, partition := range []int{7, 9, 9} {
		c.runf("produce topic=t partition=%d %s", partition, largeBatch)
	}
	c.runf("produce topic=t partition=2")
	c.runf("produce topic=t partition=1")
	c.expectAfterInterval(t, 4)
	if want := []int32{9, 7, 1, 2}; !slices.Equal(c.order, want) {
		t.Errorf("the partitions were checkpointed in the order %v, want %v", c.order, want)
	}
}

func TestLongPassStoresRecoveryPointsBeforeItsEnd(t *testing.T) {
	c := newCheckpointCounter()
	c.beginSlowPass(100)
	c.completeUntil(70)
	text := c.stores[contract.Slot{Name: contract.RecoveryPointCheckpoint}]
	if advanced := strings.Count(text, " 1\n"); advanced != 64 {
		t.Errorf("%d recovery points have advanced in the file, want 64", advanced)
	}
}

func TestShutdownIsNotPaced(t *testing.T) {
	c := newCheckpointCounter()
	c.runf("create topic=t partitions=10")
	c.runf("produce topic=t")
	c.expectAfterInterval(t, 1)
	c.runf("produce topic=t")
	c.held["checkpointed"] = true
	c.runf("stop")
	c.expect(t, "during the shutdown", 11)
}

func TestSmallCheckpointsAreSkipped(t *testing.T) {
	for _, tc := range []struct {
		name, topic string
		// One character for each interval: the partition receives a small batch (s), a large one (L) or none (-), and
		// is then checkpointed (x) or not (.).
		appends, want string
	}{
		{"steady trickle", "", "ssssssssssss", "x.........x."},
		{"large batch", "", "ssLs", "x.x."},
		{"producer stops", "", "ss--", "x.x."},
		{"occasional records", "", "s-s-s", "x.x.x"},
		{"without fsync", "flush.messages=10000", "sss", "xxx"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := newCheckpointCounter()
			c.runf("create topic=t %s", tc.topic)
			for i, size := range tc.appends {
				switch size {
				case 's':
					c.runf("produce topic=t")
				case 'L':
					c.runf("produce topic=t %s", largeBatch)
				}
				c.expectAfterInterval(t, strings.Count(tc.want[:i+1], "x"))
			}
		})
	}
}
