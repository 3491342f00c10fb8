package safety

import (
	"context"
	"crypto/rand"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

var thinType = flag.String("failed-fsync-fs", "ext4", "file system of the failed-fsync tests: ext4 or xfs")

// thinDisk is a file system at $D/disk on a thin-provisioned loop device. When the backing pool has no space,
// write-back of new blocks fails, and the kernel marks the unwritten pages as clean in the page cache.
type thinDisk struct{ *privateMounts }

func newThinDisk(t *testing.T, fs string) thinDisk {
	d := thinDisk{newPrivateMounts(t, "mkfs."+fs, "fstrim", "fallocate")}
	d.needDevice("/dev/loop-control")
	// A smaller file system would not have enough free space for write-behind.
	size, mkfs := 320, "mkfs.ext4 -q -b 4096 -E lazy_itable_init=0,lazy_journal_init=0"
	if fs == "xfs" {
		size, mkfs = 360, "mkfs.xfs -q"
	}
	d.sh(fmt.Sprintf(`cd $D; mkdir pool disk; mount -t tmpfs -o size=%dM pool pool; truncate -s %[2]dM pool/image
		%s pool/image; fallocate -l %[2]dM pool/image`, size+1, size, mkfs))
	if out, err := d.command("mount -o loop $D/pool/image $D/disk").CombinedOutput(); err != nil {
		t.Skipf("cannot mount %s: %s", fs, out)
	}
	t.Cleanup(d.logKernelErrors)
	d.sh("fstrim $D/disk") // trim now, because a later fstrim skips preallocated blocks
	return d
}

// logKernelErrors shows what the kernel has logged about loop devices if the test has failed, because an I/O error
// does not say whether the device or the file system caused it.
func (d thinDisk) logKernelErrors() {
	if d.t.Failed() {
		out, _ := d.command("findmnt -no SOURCE $D/disk; dmesg | grep loop | tail -n 40").CombinedOutput()
		d.t.Logf("the device and the kernel log:\n%s", out)
	}
}

func (d thinDisk) exhaustPool() {
	d.sh("cd $D; sync -f disk; fstrim disk; cat /dev/zero > pool/filler 2>/dev/null || true")
}

func (d thinDisk) freePool() { d.sh("rm $D/pool/filler") }

// remount flushes dirty pages and drops the page cache, as a reboot would.
func (d thinDisk) remount() { d.sh("umount $D/disk; mount -o loop $D/pool/image $D/disk") }

// remountIfUnusable remounts a file system that rejects writes or reads, and reports whether it did. ext4 rejects
// writes if the fault has also hit a new block of its own metadata. It can reject reads with EIO once the kernel has
// evicted a page whose write-back failed, which memory reclaim may do at any time.
func (d thinDisk) remountIfUnusable() bool {
	const probe = "cd $D/disk; touch probe; rm probe; find data -type f -exec cat {} + > /dev/null"
	out, err := d.command(probe).CombinedOutput()
	if err != nil {
		d.t.Logf("remounting the file system: %s", out)
		d.remount()
	}
	return err != nil
}

// evictPages removes the clean pages of the node's files from the page cache, as memory reclaim does.
func (d thinDisk) evictPages() {
	d.sh(`find $D/disk/data -type f -exec dd if={} iflag=nocache count=0 status=none \;`)
}

// startNode starts a node, and reports whether it became ready only after a remount.
func (d thinDisk) startNode(n *node) (remounted bool) {
	n.start()
	err := n.Await(d.t.Context(), hangTimeout, n.Ready)
	if err == nil && !strings.Contains(n.log(), "input/output error") {
		return false
	}
	n.kill()
	if !d.remountIfUnusable() {
		d.t.Fatalf("the node cannot use a working file system: %v\n%s", err, n.log())
	}
	n.startAndAwaitReady()
	return true
}

// produceOnce sends one value to each of the first partitions of a topic in one request, without
// retries.
func (c *cluster) produceOnce(topic string, partitions int32, value string) error {
	client := c.client(kgo.DisableIdempotentWrite(), kgo.RecordRetries(0), kgo.ManualFlushing(),
		kgo.ProducerBatchCompression(kgo.NoCompression()))
	defer client.Close()
	ctx, cancel := context.WithTimeout(c.t.Context(), hangTimeout)
	defer cancel()
	first := kgo.AbortingFirstErrPromise(client)
	for p := range partitions {
		client.Produce(ctx, &kgo.Record{Topic: topic, Partition: p, Value: []byte(value)}, first.Promise())
	}
	if err := client.Flush(ctx); err != nil {
		return err
	}
	return first.Err()
}

func (n *node) startAndAwaitReady() {
	n.t.Helper()
	n.start()
	n.awaitReady()
}

var (
	largeValue = strings.Repeat(rand.Text(), 4000)
	hugeValue  = largeValue + largeValue // too large for the journal
)

// failedFsync is one way to make an fsync fail.
type failedFsync struct {
	name, fs       string
	partitions     int32
	isSecondLogDir bool // if set, the node survives the failure and shuts down gracefully
	triggerFailure func(c *cluster)
}

// TestRestartAfterFailedFsync makes an fsync fail, and restarts the node without dropping the page cache. A run that
// needs a remount must keep all records too, but it has not tested the page cache, so it is repeated on a new disk.
func TestRestartAfterFailedFsync(t *testing.T) {
	t.Parallel()
	var tested, gaveUp atomic.Bool
	t.Cleanup(func() {
		if gaveUp.Load() && !tested.Load() {
			t.Error("every case needed a remount, so none has tested a restart with the page cache")
		}
	})
	fs := *thinType
	for _, f := range []failedFsync{
		{"segment", fs, 1, false, func(c *cluster) { _ = c.produceOnce("orders", 1, hugeValue) }},
		{"segment on XFS", "xfs", 1, false, func(c *cluster) { _ = c.produceOnce("orders", 1, hugeValue) }},
		{"one small append", fs, 1, false, func(c *cluster) { _ = c.produceOnce("orders", 1, largeValue) }},
		{"second log directory", fs, 1, true, func(c *cluster) { _ = c.produceOnce("orders", 1, largeValue) }},
		{"journal", fs, 20, false, func(c *cluster) { _ = c.produceOnce("orders", 20, largeValue) }},
		{"metadata log", fs, 1, false, func(c *cluster) {
			c.nodes[1].cli("topic", "create", "wide", "--timeout", "1s", "-c",
				"leader.replication.throttled.replicas="+strings.Repeat("0:1,", 5000)+"0:1")
		}},
	} {
		t.Run(f.name, func(t *testing.T) {
			t.Parallel()
			const attempts = 5
			for range attempts {
				var remounted bool
				f.run(t, func(disk thinDisk, n *node) {
					remounted = disk.remountIfUnusable()
					remounted = disk.startNode(n) || remounted
				})
				if !remounted {
					tested.Store(true)
					return
				}
			}
			gaveUp.Store(true)
			t.Skipf("all %d runs needed a remount, so none has tested a restart with the page cache", attempts)
		})
	}
}

// TestEvictionAfterFailedFsync evicts the unwritten pages before the restart. Depending on the kernel and the file
// system, they then read as zeros, or fail with EIO until a remount.
func TestEvictionAfterFailedFsync(t *testing.T) {
	t.Parallel()
	f := failedFsync{fs: *thinType, partitions: 1,
		triggerFailure: func(c *cluster) { _ = c.produceOnce("orders", 1, hugeValue) }}
	f.run(t, func(disk thinDisk, n *node) {
		disk.remountIfUnusable()
		disk.evictPages()
		if strings.Contains(os.Getenv("GOFLAGS"), "-tags=portable") {
			disk.remountIfUnusable() // This build cannot tell an unwritten page from a bad sector.
		}
		disk.startNode(n)
	})
}

// run checks that every record that the node acknowledged before or after the failure is on disk.
func (f failedFsync) run(t *testing.T, restart func(thinDisk, *node)) {
	disk := newThinDisk(t, f.fs)
	c := newCluster(t, layout{controllers: []int{1}, brokers: []int{1}})
	n := c.nodes[1]
	defer n.kill()
	n.Prefix = disk.commandPrefix
	if n.set("log.dirs=" + disk.dir + "/disk/data"); f.isSecondLogDir {
		n.set("log.dirs="+n.Data+","+disk.dir+"/disk/data", "cordoned.log.dirs="+n.Data)
	}
	n.set("recorder.path=" + t.TempDir())
	n.startAndAwaitReady()
	n.mustCLI("topic", "create", "orders", "-p", fmt.Sprint(f.partitions))
	for range 3 {
		eventually(t, "a record is acknowledged", func() bool {
			return c.produceOnce("orders", f.partitions, "x") == nil
		})
	}
	c.produce("orders", "before")
	disk.exhaustPool()
	f.triggerFailure(c)
	// If the journal's direct write meets the fault before any fsync does, the node waits as on a full disk.
	gaveUp := false
	eventually(t, "the node meets the fault", func() bool {
		gaveUp = strings.Contains(n.log(), "given up")
		return gaveUp || f.partitions > 1 && strings.Contains(n.log(), "writes are waiting for disk space")
	})
	disk.freePool()
	switch {
	case !gaveUp:
		n.kill()
	case f.isSecondLogDir:
		n.stop()
	default:
		n.awaitExit("")
	}
	restart(disk, n)
	c.createTopic("later", 1)
	c.produce("orders", "after", "last")
	c.produce("later", "a")
	n.kill()
	disk.remount()
	n.startAndAwaitReady()
	got := slices.DeleteFunc(c.consume("orders"), func(v string) bool { return strings.HasPrefix(v, largeValue) })
	got = slices.DeleteFunc(got, func(v string) bool { return v == "x" })
	if !slices.Equal(got, []string{"before", "after", "last"}) || strings.Contains(n.log(), "damaged") {
		t.Errorf("orders holds %q", got)
	}
	c.expectValues("later", "a")
}
