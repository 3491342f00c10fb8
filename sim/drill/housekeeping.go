package drill

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/stream"
	"odradek/sim/cluster"
	"odradek/sim/oracle"
	"odradek/sim/requests"
)

// snapshotPeriodMs is the longest metadata.log.max.snapshot.interval.ms for which the drill waits.
const snapshotPeriodMs = 500

// prepareSnapshots changes the metadata twice. Each node must then have a snapshot of all of it, and must have deleted
// the metadata files that exceed its retention.
func (d *Drill) prepareSnapshots() func() string {
	d.alterTopic(d.mainTopic.name, "segment.jitter.ms", "1")
	d.alterTopic(d.mainTopic.name, "segment.jitter.ms", "0")
	end := int64(d.image().Offset()) + 1
	return func() string {
		for _, n := range d.availableNodes() {
			if text := metadataFilesProblem(n, end); text != "" {
				return n.Name + " " + text
			}
		}
		return ""
	}
}

func metadataFilesProblem(n *cluster.Node, end int64) string {
	dir := n.Disk.Root(0) + stream.MetadataName + "-0/"
	names, _ := n.Disk.Names(strings.TrimSuffix(dir, "/"))
	var snapshots []int64
	var bytes int64
	for _, name := range names {
		var offset, epoch int64
		if _, err := fmt.Sscanf(name, "%d-%d.checkpoint", &offset, &epoch); err == nil && offset > 0 &&
			strings.HasSuffix(name, ".checkpoint") {
			data, _ := n.Disk.Peek(dir + name)
			snapshots, bytes = append(snapshots, offset), bytes+int64(len(data))
		}
	}
	segments := oracle.LogFiles(dir, names)
	switch limits := &n.Cfg.Metadata; {
	case limits.SnapshotMs > 0 && limits.SnapshotMs <= snapshotPeriodMs &&
		(len(snapshots) == 0 || slices.Max(snapshots) < end):
		return fmt.Sprintf("has metadata snapshots at the offsets %v, but none at %d", snapshots, end)
	case len(snapshots) == 0 || limits.RetentionBytes < 0:
	case n.W.Opt.Limits > 0: // a transfer in several requests delays the deletion
	case len(snapshots) > 1 && bytes > limits.RetentionBytes && slices.Max(snapshots) >= end:
		return fmt.Sprintf("keeps the metadata snapshots %v with %d bytes, although metadata.max.retention.bytes is %d",
			snapshots, bytes, limits.RetentionBytes)
	case limits.RetentionBytes != 1 || slices.Max(snapshots) < end:
	case len(segments) > 1 && int64(oracle.BaseOffset(segments[1])) < snapshots[0]:
		return fmt.Sprintf("keeps the metadata segment %s, which its only snapshot has replaced", segments[0])
	}
	return ""
}

// awaitRebalance waits until the controller has given every partition its preferred leader by itself. It returns
// false if the controller is not configured to do that soon.
func (d *Drill) awaitRebalance() bool {
	period := Time(0)
	for _, n := range d.w.Voters() {
		if !n.Cfg.Replication.Rebalance {
			return false
		}
		period = max(period, Time(n.Cfg.Replication.RebalanceSeconds)*second)
	}
	if period > longestPeriod {
		return false
	}
	d.runJob(period, func() string {
		for t := range d.image().Topics() {
			for i, p := range t.Partitions {
				if p.Leader != p.Replicas[0] {
					return fmt.Sprintf("broker %d leads %s-%d, which has the replicas %v",
						p.Leader, t.Name, i, p.Replicas)
				}
			}
		}
		return ""
	})
	d.leadersChanged()
	return true
}

// deleteDelayMs is the file.delete.delay.ms of the topic in preparePurge.
const deleteDelayMs = 300

// preparePurge deletes records. The brokers must remove their segment files after file.delete.delay.ms.
func (d *Drill) preparePurge() func() string {
	if Time(d.config().RetentionCheckMs)*millisecond > longestPeriod {
		return nil
	}
	t := d.fillSegments()
	d.alterTopic(t.name, "file.delete.delay.ms", fmt.Sprint(deleteDelayMs))
	d.do(step{to: d.leader(t.name, 0), req: requests.DeleteRecords(t.name, 0, oldRecords-1, timeoutMs),
		allowedWait: 2 * d.followerDelay()})
	d.sleep(Time(d.config().RetentionCheckMs) * millisecond)
	return func() string {
		return d.eachReplica(t, func(n *cluster.Node, _ stream.ID) string {
			names, _ := n.Disk.Names(n.Disk.FolderOf(t.name + "-0"))
			isFirst := func(name string) bool { return strings.HasPrefix(name, firstSegment+".log") }
			if slices.ContainsFunc(names, isFirst) {
				return fmt.Sprintf("%s keeps the deleted records of %s in the files %v", n.Name, t.name, names)
			}
			return ""
		})
	}
}

const firstSegment = "00000000000000000000"

// prepareScrub creates closed segments, which each replica must read within log.scrub.days.
func (d *Drill) prepareScrub() func() string {
	if d.w.Opt.Groups.WallSpeed != 0 { // the schedule follows the wall clock
		return nil
	}
	before := map[*cluster.Node]int64{}
	for _, n := range d.brokers() {
		before[n] = n.P.Core.Upkeep().ScrubbedBytes
	}
	t := d.fillSegments()
	return func() string {
		return d.eachReplica(t, func(n *cluster.Node, _ stream.ID) string {
			if read := n.P.Core.Upkeep().ScrubbedBytes - before[n]; read < (oldRecords-1)*oldBatchBytes {
				return fmt.Sprintf("%s has scrubbed only %d bytes", n.Name, read)
			}
			return ""
		})
	}
}
