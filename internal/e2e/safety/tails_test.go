//go:build linux

package safety

import (
	"bufio"
	"bytes"
	"crypto/rand"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"odradek/internal/testkit/need"
)

// These tests inject faults while write-behind holds acknowledged records that only the journal has on disk.

const ordersSegment = "orders-0/00000000000000000000.log"

// tailCluster is one node with write-behind and the topic orders.
type tailCluster struct {
	*fillableCluster
	n      *node
	disk   *fillableDisk
	values []string // the acknowledged records
}

func startTailCluster(t *testing.T) *tailCluster {
	c := newFillableCluster(newCluster(t, layout{controllers: []int{1}, brokers: []int{1},
		settings: []string{"log.write.behind.enable=true", "recorder.max.bytes=0"}}))
	c.startAll()
	c.createTopic("orders", 1)
	return &tailCluster{fillableCluster: c, n: c.nodes[1], disk: c.disks[1]}
}

// produceNext produces a record that needs new disk blocks, and is small enough for the journal.
func (c *tailCluster) produceNext() {
	c.values = append(c.values, strings.Repeat(rand.Text(), 2000))
	c.produce("orders", c.values[len(c.values)-1])
}

func (c *tailCluster) segmentHasLastRecord() bool {
	data, err := os.ReadFile(filepath.Join(c.disk.hostPath, "data", ordersSegment))
	c.must("read the segment", err)
	return bytes.Contains(data, []byte(c.values[len(c.values)-1]))
}

// holdWithUnwrittenTail suspends the node while its segment lacks an acknowledged record.
func (c *tailCluster) holdWithUnwrittenTail() {
	eventually(c.t, "a record is only in the journal", func() bool {
		c.produceNext()
		c.must("suspend", c.n.Hold())
		if !c.segmentHasLastRecord() {
			return true
		}
		c.must("resume", c.n.Release())
		return false
	})
}

// TestFailedTailWrite makes the writes to a segment fail with EIO after the journal has acknowledged their records. The
// node must take the log directory offline, and restore the records at its next start.
func TestFailedTailWrite(t *testing.T) {
	t.Parallel()
	strace := need.Tool(t, "strace")
	c := startTailCluster(t)
	c.holdWithUnwrittenTail()
	const writes = "pwrite64,pwritev,pwritev2"
	injector := exec.CommandContext(t.Context(), strace, "-f", "-o", os.DevNull, "-p", strconv.Itoa(c.n.PID()),
		"-P", filepath.Join(c.n.Data, ordersSegment), "-e", "trace="+writes, "-e", "inject="+writes+":error=EIO")
	stderr, _ := injector.StderrPipe()
	c.must("strace", injector.Start())
	t.Cleanup(func() { _ = injector.Wait() })
	if line, _ := bufio.NewReader(stderr).ReadString('\n'); !strings.Contains(line, "attached") {
		t.Fatalf("strace did not attach to the node: %s", line)
	}
	c.must("resume", c.n.Release())
	c.n.awaitExit("input/output error")
	if c.segmentHasLastRecord() {
		t.Fatal("the segment has the last record, so no tail write has failed")
	}
	c.n.startAndAwaitReady()
	c.produceNext()
	c.expectValues("orders", c.values...)
}

// TestFullDiskWithUnwrittenTail lets another program fill the disk before the node has written a tail. The node is then
// killed, and restarted on the disk that is still full.
func TestFullDiskWithUnwrittenTail(t *testing.T) {
	t.Parallel()
	for name, s := range map[string]struct{ hasReserve, resumes bool }{
		"the tail write uses the reserve": {true, true},
		"the replay uses the reserve":     {true, false},
		"both wait for space":             {false, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := startTailCluster(t)
			c.holdWithUnwrittenTail()
			c.disk.fill(0)
			await := func() { c.awaitFull(1) }
			if !s.hasReserve {
				c.must("hide the reserve", os.Rename(filepath.Join(c.disk.hostPath, "data", "odradek-reserve"),
					filepath.Join(c.disk.hostPath, "taken")))
				await = func() { c.n.awaitLog("writes are waiting for disk space") }
			}
			if s.resumes {
				c.must("resume", c.n.Release())
				await()
			}
			c.n.kill()
			c.n.start()
			await()
			if s.hasReserve {
				c.expectValues("orders", c.values...)
			}
			c.disk.removeFiller()
			c.n.awaitReady()
			c.produceNext()
			c.expectValues("orders", c.values...)
		})
	}
}
