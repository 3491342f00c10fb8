package availability

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"runtime"
	"time"

	"odradek/internal/e2e/harness"
	"odradek/internal/testkit/testcluster"
	"odradek/internal/testkit/testcluster/slowdisk"
)

// option prepares a node before it starts.
type option func(*cluster, *node) error

// injection starts a fault, which lasts until the context ends.
type injection func(ctx context.Context, c *cluster, sick *node) error

// victim selects the nodes that a fault affects.
type victim int

const (
	standbyController victim = iota
	activeController
	allNodes // no broker may be demoted
)

type fault struct {
	name, summary string
	nodes         int
	victim        victim
	options       []option
	inject        injection
	target        time.Duration // the longest acceptable outage
}

const (
	forever   = time.Hour
	slowDelay = 500 * time.Millisecond // of a slow sync or round trip

	stallTarget = 5 * time.Second
	slowTarget  = 15 * time.Second
)

var faults = []fault{
	{name: "hung-disk", summary: "Syncs hang on one node",
		nodes: 3, options: []option{withHangingDisk}, inject: delayDisk(forever), target: stallTarget},
	{name: "hung-controller", summary: "Syncs hang on the active controller", victim: activeController,
		nodes: 3, options: []option{withHangingDisk}, inject: delayDisk(forever), target: stallTarget},
	{name: "second-directory", summary: "Syncs hang in a directory with all replicas, but not the metadata log",
		nodes: 3, options: []option{withHangingDisk, withSecondDirectory}, inject: delayDisk(forever),
		target: stallTarget},
	{name: "no-fsync", summary: "Writes hang, and block the event loop, because the topics do not use fsync",
		nodes: 3, options: []option{withoutFsync}, inject: delayDisk(forever), target: stallTarget},
	{name: "racks", summary: "Syncs hang on one of five brokers in three racks",
		nodes: 5, options: []option{withHangingDisk, withRack}, inject: delayDisk(forever), target: stallTarget},
	{name: "frozen", summary: "fsfreeze blocks the file system of the log directory (needs root)",
		nodes: 3, options: []option{withVolume, withRecorderElsewhere}, inject: freeze, target: stallTarget},
	{name: "frozen-recorder", summary: "It also blocks the flight recorder, and then the Go runtime (needs root)",
		nodes: 3, options: []option{withVolume}, inject: freezeAndCollect, target: stallTarget},
	{name: "unreachable", summary: "One inter-broker listener passes no data",
		nodes: 3, options: []option{withLink}, inject: delayLink(forever), target: stallTarget},
	{name: "slow-disk", summary: "Syncs take 500 ms on one node",
		nodes: 3, options: []option{withSlowDisk}, inject: delayDisk(slowDelay), target: slowTarget},
	{name: "slow-link", summary: "Round trips to one inter-broker listener take 500 ms",
		nodes: 3, options: []option{withLink}, inject: delayLink(slowDelay / 2), target: slowTarget},
	{name: "all-disks-slow", summary: "Syncs take 500 ms on all nodes; no broker may be demoted", victim: allNodes,
		nodes: 3, options: []option{withSlowDisk}, inject: delayAllDisks},
	{name: "cpu-overload", summary: "32 busy processes run per core; no broker may be demoted", victim: allNodes,
		nodes: 3, inject: overload},
}

func (c *cluster) attachDisk(n *node, ofOdradek, ofKafka slowdisk.Scope) error {
	scope := ofOdradek
	if c.kafka {
		scope = ofKafka
	}
	disk, err := slowdisk.NewFaulty(scope)
	if err != nil {
		return harness.Missingf("%v", err)
	}
	n.disk = disk
	c.onClose(disk.Close)
	return nil
}

func withSlowDisk(c *cluster, n *node) error { return c.attachDisk(n, slowdisk.Syncs, slowdisk.Syncs) }

// withHangingDisk blocks Kafka's writes too. Kafka does not sync its records, so a hung disk stops it only once the
// kernel blocks its writes.
func withHangingDisk(c *cluster, n *node) error {
	return c.attachDisk(n, slowdisk.Syncs, slowdisk.AllWrites)
}

func withoutFsync(c *cluster, n *node) error {
	n.Path = testcluster.Inline
	n.Settings = append(n.Settings, "log.flush.interval.messages=9223372036854775807")
	return c.attachDisk(n, slowdisk.PositionedWrites, slowdisk.AllWrites)
}

func withSecondDirectory(_ *cluster, n *node) error {
	n.LogDirs = append(n.LogDirs, filepath.Join(n.Data, "disk2"))
	return nil
}

func withRack(_ *cluster, n *node) error {
	n.Settings = append(n.Settings, fmt.Sprint("broker.rack=rack", n.ID%3))
	return nil
}

func withRecorderElsewhere(_ *cluster, n *node) error {
	n.Settings = append(n.Settings, "recorder.path="+n.Data+".recording")
	return nil
}

func delayDisk(delay time.Duration) injection {
	return func(ctx context.Context, _ *cluster, sick *node) error {
		dir, err := filepath.EvalSymlinks(sick.lastDirectory())
		if err == nil {
			sick.disk.Delay(ctx, dir, delay)
		}
		return err
	}
}

func delayAllDisks(ctx context.Context, c *cluster, _ *node) error {
	for _, n := range c.nodes {
		if err := delayDisk(slowDelay)(ctx, c, n); err != nil {
			return err
		}
	}
	return nil
}

// freezeAndCollect starts a garbage collection while the recorder is in a page fault. That stops all goroutines
// before the watchdog has acted.
func freezeAndCollect(ctx context.Context, c *cluster, sick *node) error {
	err := freeze(ctx, c, sick)
	time.AfterFunc(time.Second/4, func() { _, _, _ = sick.Get(ctx, "/debug/pprof/heap?gc=1") }) // it may hang
	return err
}

func overload(ctx context.Context, _ *cluster, _ *node) error {
	for range 32 * runtime.NumCPU() {
		if err := new(testcluster.Broker).Run(exec.CommandContext(ctx, "sh", "-c", "while :; do :; done")); err != nil {
			return err
		}
	}
	return nil
}
