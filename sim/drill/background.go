package drill

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// If a broker's periodic work stops, no request fails. To detect that, the drill gives each background job something to
// do and waits for the result.

const (
	// longestPeriod is the longest job interval for which the drill waits in a multi-node cluster, where waiting is
	// expensive because heartbeats must be simulated.
	longestPeriod = 16 * second
	// longestPeriodSingleNode is the longest job interval for which the drill waits on a single node.
	longestPeriodSingleNode = 300 * second

	oldRecords    = 5
	oldBatchBytes = 71
	oldTimestamp  = scenario.WallBase - 30*24*3_600_000
)

// backgroundJob is periodic work that a broker does without a request.
type backgroundJob struct {
	periodMs int64 // how often the job runs, or 0 if it is disabled
	// prepare gives the job work. The function that it returns describes what is not done yet, or returns "".
	prepare func() (missing func() string)
}

// checkBackgroundWork checks a random half of the jobs whose interval is short enough to wait for.
func checkBackgroundWork(d *Drill) {
	c, longest := d.config(), longestPeriod
	if d.w.Alone() {
		longest = longestPeriodSingleNode
	}
	for _, j := range []backgroundJob{
		{c.RetentionCheckMs, d.prepareRetention},
		{c.Cleaner.BackoffMs, d.prepareCompaction},
		{d.slowestCheckpointMs(), d.prepareCheckpoint},
		{int64(c.Groups.MinSessionMs), d.prepareSilentMember},
		{int64(c.Groups.ConsumerSessionMs), d.prepareSilentConsumer},
		{abandonedTxnTimeoutMs, d.prepareAbandonedTransaction},
		{snapshotPeriodMs, d.prepareSnapshots},
		{deleteDelayMs, d.preparePurge},
		{c.ScrubMs, d.prepareScrub},
		{flushMs, d.prepareFlush},
	} {
		if period := Time(j.periodMs) * millisecond; period > 0 && period <= longest && d.rng.IntN(2) == 0 {
			d.awaitStable()
			d.runJob(period, j.prepare())
		}
	}
}

// runJob waits until missing returns "", and fails the run if that takes too long. It allows two periods, because the
// job may have started just before it received its work.
func (d *Drill) runJob(period Time, missing func() string) {
	if missing == nil {
		return
	}
	for until := d.w.Now + 2*period + responseBound + 2*d.followerDelay(); missing() != ""; d.sleep(period / 8) {
		if d.w.Now > until {
			d.fail("deadline", "a job that runs every %s has not done its work: %s", period, missing())
		}
	}
}

// fillSegments creates a topic in which each of oldRecords old records with the same key has a segment of its own.
func (d *Drill) fillSegments() *topic {
	t := d.createTopic(1, d.replicationFactor())
	d.alterTopic(t.name, "internal.segment.bytes", "100")
	for i := range oldRecords {
		value := fmt.Sprint("v", i)
		req := produceRequest(t.name, 0, record.PlainSpec(0), oldTimestamp, []byte("k"), value)
		d.do(step{to: d.leader(t.name, 0), req: req})
		t.values[0] = append(t.values[0], value)
	}
	return t
}

// eachReplica calls check for each in-sync replica of a topic's partition 0, and returns the first problem that check
// reports, or "".
func (d *Drill) eachReplica(t *topic, check func(n *cluster.Node, id stream.ID) string) string {
	described, _ := d.image().Topic(t.name)
	for _, id := range described.Partitions[0].Isr {
		if text := check(d.node(id), stream.ID{Topic: described.ID}); text != "" {
			return text
		}
	}
	return ""
}

// deletionsPaused reports whether a second cluster has stopped retention and compaction until an operator resumes them.
func (d *Drill) deletionsPaused() bool {
	return slices.ContainsFunc(d.brokers(), (*cluster.Node).PausedForSecondCluster)
}

func (d *Drill) prepareRetention() func() string {
	if d.deletionsPaused() {
		return nil
	}
	t, start := d.fillSegments(), oldRecords
	if d.rng.IntN(2) == 0 {
		d.alterTopic(t.name, "retention.ms", "1")
	} else {
		if d.image().CommitsBounds() { // The age of the records counts from their arrival, so none expires.
			d.alterTopic(t.name, "retention.ms", "86400000")
		}
		start -= 2 // the log keeps at least retention.bytes
		d.alterTopic(t.name, "retention.bytes", "100")
	}
	return func() string {
		return d.eachReplica(t, func(n *cluster.Node, id stream.ID) string {
			s, _ := n.P.Core.Look(id)
			if int(s.LogStart) > start {
				d.expectEqual("log start offset after retention on "+n.Name, s.LogStart, start)
			}
			if int(s.LogStart) < start {
				return fmt.Sprintf("the log of %s starts at offset %d on %s, expected %d",
					t.name, s.LogStart, n.Name, start)
			}
			return ""
		})
	}
}

// prepareCompaction enables compaction for a topic, after which only the last record of the closed segments may remain.
func (d *Drill) prepareCompaction() func() string {
	blocked := slices.ContainsFunc(d.brokers(), (*cluster.Node).CleanerBlocked)
	if !d.config().Cleaner.Enabled || blocked || d.deletionsPaused() {
		return nil
	}
	t := d.fillSegments()
	if d.w.Alone() { // waiting is cheap on a single node, which sends no heartbeats
		checkCompactionLag(d, t)
	}
	d.alterTopic(t.name, "min.compaction.lag.ms", "0")
	d.alterTopic(t.name, "cleanup.policy", "compact")
	return func() string {
		values := valuesOf(call[*kmsg.FetchResponse](d, d.leader(t.name, 0), fetchRequest(t.name, 0, 0)))
		if len(values) == 0 || values[0] != t.values[0][oldRecords-2] {
			return fmt.Sprintf("the compacted topic %s begins with the values %v of one key", t.name, values)
		}
		return ""
	}
}

// slowestCheckpointMs returns the longest high watermark checkpoint interval of any broker. The intervals can differ
// during a rolling configuration change.
func (d *Drill) slowestCheckpointMs() (ms int64) {
	for _, n := range d.brokers() {
		ms = max(ms, n.Cfg.HighWatermarkMs)
	}
	return ms
}

func (d *Drill) prepareCheckpoint() func() string {
	t := d.fillSegments()
	line := fmt.Sprintf("\n%s 0 %d\n", t.name, oldRecords)
	return func() string {
		return d.eachReplica(t, func(n *cluster.Node, _ stream.ID) string {
			for dir := range n.P.Dirs {
				text, _ := n.Disk.DurableData(n.Disk.Root(dir) + "replication-offset-checkpoint")
				if strings.Contains(string(text), line) {
					return ""
				}
			}
			return fmt.Sprintf("%s has not stored the high watermark %d of %s", n.Name, oldRecords, t.name)
		})
	}
}

// prepareSilentMember adds a member to a classic group, and sends no heartbeats for it. The member must be removed when
// its session expires.
func (d *Drill) prepareSilentMember() func() string {
	m := d.newMember()
	if m == nil {
		return nil
	}
	session := d.config().Groups.MinSessionMs
	join := func() *kmsg.JoinGroupRequest {
		req := m.join(d.mainTopic.name, "range")
		req.SessionTimeoutMillis = session
		return req
	}
	m.id = d.do(step{to: m.to, req: join(), want: errcode.MemberIDRequired,
		why: "no member ID"}).(*kmsg.JoinGroupResponse).MemberID
	d.do(step{to: m.to, req: join(), allowedWait: Time(d.config().Groups.InitialDelayMs) * millisecond})
	return expiryCheck("the silent member of "+m.group, func() bool {
		req := &kmsg.DescribeGroupsRequest{Groups: []string{m.group}}
		return len(call[*kmsg.DescribeGroupsResponse](d, m.to, req).Groups[0].Members) == 0
	})
}

// prepareSilentConsumer is prepareSilentMember for the consumer protocol.
func (d *Drill) prepareSilentConsumer() func() string {
	m := d.newMember()
	if m == nil || !d.hasConsumerProtocol() {
		return nil
	}
	d.do(step{to: m.to, req: m.consumerHeartbeat(d.mainTopic.name, "member", 0)})
	return expiryCheck("the silent member of "+m.group, func() bool {
		listed := call[*kmsg.ListGroupsResponse](d, m.to, &kmsg.ListGroupsRequest{Version: 4}).Groups
		return !slices.ContainsFunc(listed, func(g kmsg.ListGroupsResponseGroup) bool {
			return g.Group == m.group && g.GroupState != "Empty"
		})
	})
}

// abandonedTxnTimeoutMs is the timeout of a transaction that the drill never ends.
const abandonedTxnTimeoutMs = 400

func (d *Drill) prepareAbandonedTransaction() func() string {
	if d.w.Opt.Groups.WallSpeed != 0 { // transactions time out by the wall clock
		return nil
	}
	p := d.newTxnProducer(d.newName(), abandonedTxnTimeoutMs)
	if p == nil {
		return nil
	}
	partition, offset := d.begin(p)
	hasEnded := func() bool {
		ended := d.lastStable(partition) > int64(offset)
		if ended {
			d.awaitMarker(partition, offset, 0)
		}
		return ended
	}
	return expiryCheck("the open transaction of "+*p.transactionalID, hasEnded)
}

// expiryCheck returns a function that describes a member or transaction until it has expired. The reference model
// checks that it does not expire early.
func expiryCheck(what string, ended func() bool) func() string {
	return func() string {
		if !ended() {
			return what + " has not expired"
		}
		return ""
	}
}

// expireDuringFailure verifies that a member or transaction that its client has abandoned still expires after the
// coordinator has failed over.
func (d *Drill) expireDuringFailure() {
	g := &d.config().Groups
	j := scenario.Pick(&d.rng, backgroundJob{int64(g.MinSessionMs), d.prepareSilentMember},
		backgroundJob{int64(g.ConsumerSessionMs), d.prepareSilentConsumer},
		backgroundJob{abandonedTxnTimeoutMs, d.prepareAbandonedTransaction})
	missing := j.prepare()
	d.failSoon()
	d.awaitStable()
	d.runJob(Time(j.periodMs)*millisecond, missing)
}
