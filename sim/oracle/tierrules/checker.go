// Package tierrules checks a broker's decisions about the object store: when each kind of job is allowed, when it is
// due, and what the broker reports about it. The rules come from design records 71, 72 and 76, and from the manual.
// Start reading at the table in jobs.go.
package tierrules

import (
	"fmt"
	"slices"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/core/tier/tiermsg"
	"odradek/sim/oracle"
)

// Replica is the state of a log. The zero value means that the broker has no replica.
type Replica struct {
	Here, Offline, Leading, Corrupt, Syncs       bool
	Epoch                                        record.Epoch
	LogStart, LocalStart, Stable, Committed, End record.Offset
	Segments                                     int
	Bytes                                        int64
}

// Process gives access to a broker between two steps.
type Process interface {
	Replica(stream.ID) Replica
	Segments(stream.ID) []stream.Segment
	Config(*image.Image) *config.Node
	Topic(img *image.Image, name string) *config.Topic
	// Newest returns the newest metadata that the cluster has committed.
	Newest() *image.Image
	DeletionsPaused() bool
	// Scarce reports whether a disk has so little free space that the read cache may shrink.
	Scarce() bool
	HasController() bool
	Stopping() bool
	// Disturbed reports whether a fault delays the process, or it is stopping.
	Disturbed() bool
}

// Checker observes one process, from its start. All times are milliseconds on the process's monotonic clock.
type Checker struct {
	run     oracle.Run
	name    string
	process Process
	self    record.NodeID

	now, readyAt int64 // readyAt is 0 until the broker is ready
	wall         record.UnixMillis
	expiryPaused bool
	event        contract.EventKind
	before, img  *image.Image // the metadata before and after the step
	node         *config.Node
	cfg          *config.Tier

	parts   []*partition
	hosted  []record.UUID // the topics of which the process has had a replica or recovered a log
	running map[contract.JobID]*job
	last    jobHistory                  // the jobs that belong to no partition
	cache   map[uint32]*job             // the downloads whose files are in the read cache
	drops   map[record.UUID][]*job      // the successful deletions of each topic's objects
	failing map[failureKey]*failedSince // the jobs whose latest attempt has failed

	lastDownload int64
	storeFails   bool // no job has shown that the store works since one has found it unavailable

	owner       ownership
	coordinator coordination
	outbox      outbox
	deadlines   deadlines
}

// partition is the state of one replica.
type partition struct {
	id        stream.ID
	topic     config.Topic
	name      string
	was, is   Replica // before and after the step
	pointer   tier.Pointer
	settledAt int64         // when the replica has followed the latest change of its topic's configuration
	unsynced  bool          // some replica has yet to sync its log after a change of the topic's settings
	lagging   bool          // some replica is out of sync
	confirmed record.Offset // the replica has found the objects below this offset
	findings  []finding     // one of these is what its audits and sweeps have found
	lead      leadership
}

// leadership is the state of a replica in one leader epoch.
type leadership struct {
	since    int64
	last     jobHistory
	proposed int64 // the sequence of the latest pointer that the leader has sent
	failed   *job  // the latest job, if it has failed
	failures int   // consecutive failures of that kind of job

	auditCauses, audits, scrubJumps int64
	verify, compare                 bool              // the operator waits for an audit or a dry run
	compared                        contract.TierDone // the result of the latest dry run
	rewrites                        int64             // full uploads
	purged                          int64             // the highest sequence that a purge has reached
	surplus                         int64             // the result of Checker.surplus after the latest full upload
	compacted                       bool              // the surplus has changed since

	troubled bool // a job or a request has failed since the leader's latest successful job
	requests requests
	losses   losses
}

// job is a job and its result.
type job struct {
	contract.TierJob
	id             contract.JobID
	part           *partition // nil if the job belongs to no partition
	started, ended int64
	repeats        int     // see limitRepeats
	claimed        bool    // tier.Store.Claimed when a check started
	replica        Replica // the state of its partition when it started
	done           contract.TierDone
}

// jobHistory holds the latest successful job of each kind.
type jobHistory [contract.TierCheckExpiry + 1]job

// New returns the checker of a broker with a tier.url.
func New(run oracle.Run, name string, process Process) *Checker {
	return &Checker{run: run, name: name, process: process, img: image.Empty(), running: map[contract.JobID]*job{},
		cache: map[uint32]*job{}, drops: map[record.UUID][]*job{}, failing: map[failureKey]*failedSince{}}
}

func (c *Checker) require(holds bool, subject any, rule string) {
	if !holds {
		c.run.Broken("O9", fmt.Sprintf("%s: %v breaks the rule that %s", c.name, subject, rule))
	}
}

func (j *job) String() string {
	return fmt.Sprintf("the %v job %d of %v", j.Kind, j.id, j.Stream)
}

func (j *job) dryRun() bool { return j.Review != nil && j.Review.DryRun }

// Observe checks one step.
func (c *Checker) Observe(s *oracle.Step, now int64) {
	c.self, c.now, c.wall, c.event, c.before = s.Node, now, s.Wall, s.Event.Kind, c.img
	c.expiryPaused = s.ExpiryPaused
	if s.Event.Kind == contract.EvOpened && !slices.Contains(c.hosted, s.Event.Stream.Topic) {
		c.hosted = append(c.hosted, s.Event.Stream.Topic)
	}
	if c.node == nil && s.Effects.Publish == nil {
		return
	}
	var request *tiermsg.ManageTierRequest
	switch ev := s.Event; ev.Kind {
	case contract.EvTier:
		c.onDone(ev.Job, ev.Tier)
	case contract.EvAnswered:
		c.onAltered(ev)
	case contract.EvRequest:
		request, _ = ev.Request.Body.(*tiermsg.ManageTierRequest)
	}
	for i, p := range c.parts {
		if p.was.Here && !p.is.Here { // jobs that still run keep the state of the removed replica
			c.parts[i] = &partition{id: p.id, topic: p.topic, name: p.name, pointer: p.pointer,
				findings: []finding{{}}}
		}
		p.was = p.is
	}
	for i := range s.Effects.Replies {
		body := s.Effects.Replies[i].Body
		if resp, ok := body.(*tiermsg.ManageTierResponse); ok && request != nil {
			c.onManaged(request, resp)
		}
		CheckEncoding(c.run, body)
	}
	c.followMetadata(s)
	for i := range s.Effects.Disk {
		if op := &s.Effects.Disk[i]; op.Kind == contract.DiskDelete {
			c.checkLocalDeletion(op)
		}
	}
	for i := range s.Effects.Jobs {
		if x := &s.Effects.Jobs[i]; x.Kind == contract.JobTier {
			c.onStarted(&job{TierJob: *x.Tier, id: x.ID, started: now})
		}
	}
	for i := range s.Effects.Calls {
		call := &s.Effects.Calls[i]
		if req, ok := call.Body.(*tiermsg.AlterTierRequest); ok {
			c.onAlter(call.ID, req)
		}
		CheckEncoding(c.run, call.Body)
	}
	c.checkDeadlines()
	x := &c.coordinator
	x.hindered = x.hindered || c.storeFails || c.owner.blocked || c.outbox.rejected
}

// followMetadata updates the metadata, the configuration and the replicas to their state after a step.
func (c *Checker) followMetadata(s *oracle.Step) {
	if img := s.Effects.Publish; img != nil {
		c.img, c.node = img, c.process.Config(img)
		c.cfg = &c.node.Tier
		c.followPartitions()
		c.followOwner()
		c.followCoordinator()
	}
	for i := range s.Effects.Notes {
		if s.Effects.Notes[i].Kind == contract.NoteReady && c.readyAt == 0 {
			c.readyAt = max(c.now, 1)
			c.beginOwnership(c.before.TierStore().Tokens, len(c.before.TierStore().Tokens) == 0)
			if c.img.Backup().Complete == c.before.Backup().Complete {
				c.coordinator.completeAt = [2]int64{c.completeByWallClock(), c.completeByWallClock()}
			}
		}
	}
	for _, p := range c.parts {
		if p.is = c.process.Replica(p.id); p.is.Leading != p.was.Leading || p.is.Epoch != p.was.Epoch {
			p.lead = leadership{since: c.now}
		}
	}
}

func (c *Checker) followPartitions() {
	for t := range c.img.Topics() {
		for i := range t.Partitions {
			id := stream.ID{Topic: t.ID, Partition: int32(i)}
			p := c.partition(id)
			if p == nil {
				p = &partition{id: id, name: t.Name, findings: []finding{{}}}
				c.parts = append(c.parts, p)
			}
			if slices.Contains(t.Partitions[i].Replicas, c.self) && !slices.Contains(c.hosted, t.ID) {
				c.hosted = append(c.hosted, t.ID)
			}
			c.noteCompaction(p)
			was := p.topic
			p.topic, p.pointer = *c.process.Topic(c.img, t.Name), c.img.TierPointer(t.ID, id.Partition)
			if is := &p.topic; is.Tiering != was.Tiering || is.RetentionMs != was.RetentionMs ||
				is.RetentionSize != was.RetentionSize || is.Compacted != was.Compacted {
				p.settledAt = c.now + tickMs
			}
			if !c.uploads(p) && !p.pointer.InUse() {
				p.lead.verify = false
			}
			p.unsynced = len(t.Partitions[i].Unflushed) > 0
			p.lagging = len(t.Partitions[i].Isr) < len(t.Partitions[i].Replicas)
			if c.img.TierStore().Review != c.before.TierStore().Review {
				p.lead.failed = nil
			}
		}
	}
}

func (c *Checker) partition(id stream.ID) *partition {
	for _, p := range c.parts {
		if p.id == id {
			return p
		}
	}
	return nil
}

// either reports whether a condition holds before or after the step, because a job can start on both sides of a commit.
func (c *Checker) either(holds func(*image.Image) bool) bool { return holds(c.img) || holds(c.before) }

// count returns the number of running jobs of a class, for one partition or, if p is nil, for all.
func (c *Checker) count(of class, p *partition) (n int) {
	for _, j := range c.running { // any order: the result does not depend on it
		if rules[j.Kind].class == of && (p == nil || j.part == p) {
			n++
		}
	}
	return n
}

func (c *Checker) onDone(id contract.JobID, done *contract.TierDone) {
	j := c.running[id]
	if delete(c.running, id); j == nil {
		return
	}
	j.done, j.ended = *done, c.now
	j.done.Batches = nil
	ok := done.Failure == contract.TierOK
	if !ok {
		c.delay(c.cfg.BackoffMaxMs)
		c.owner.suspect, c.deadlines.failedAt = true, c.now
	}
	c.noteOutcome(j)
	c.onOwnerResult(j)
	if ok && j.Kind == contract.TierRead {
		c.cache[j.File], c.lastDownload = j, c.now
	}
	if j.part != nil {
		c.onPartitionResult(j, j.part)
	} else if ok {
		c.onCoordinatorResult(j)
		c.last[j.Kind] = *j
	}
	if rules[j.Kind].class == scrubber {
		c.coordinator.scrubbed = *j
	}
}

func (c *Checker) onPartitionResult(j *job, p *partition) {
	l, done := &p.lead, &j.done
	if done.Failure == contract.TierMissing || done.UnknownKey || len(done.Lost) > 0 || done.Pointer.Damaged > 0 ||
		j.Kind == contract.TierAudit && c.mayBeOutdated(j) {
		l.auditCauses += 2 // one audit may already be running
	}
	if j.Kind == contract.TierConfirm && done.Failure == contract.TierOK && (!j.All || j.Discard != nil) {
		end := done.Offset
		if len(done.Lost) > 0 {
			end = done.Lost[0].From
		}
		if j.Discard == nil || j.Ranges[0].From <= max(p.confirmed, p.is.LocalStart, p.pointer.LogStart) &&
			end > p.confirmed {
			p.confirmed = end
		}
	}
	l.troubled = l.troubled || done.Failure != contract.TierOK
	if j.started < l.since || j.Epoch != p.is.Epoch || !p.is.Leading {
		return
	}
	if l.requests.onResult(j, !c.mayBeOutdated(j)); done.Failure != contract.TierOK {
		if l.failed == nil || l.failed.Kind != j.Kind {
			l.failures = 0
		}
		l.failed, l.failures = j, l.failures+1
		return
	}
	l.troubled = l.troubled && (rules[j.Kind].class != writer || rules[j.Kind].role != leader)
	if l.failed = nil; j.dryRun() {
		l.compare, l.compared = false, j.done
		return
	}
	c.noteFindings(j, p)
	if last := &l.last[j.Kind]; j.Kind == contract.TierScrub && (last.id == 0 || j.Offset != last.done.Offset) {
		l.scrubJumps++
	}
	switch l.last[j.Kind] = *j; {
	case j.Kind == contract.TierAudit:
		l.verify = false
		if j.Review == nil && j.Accepted == nil && j.Pointer.Damaged+j.Pointer.Unknown == 0 && !p.lagging {
			l.audits++
		}
	case j.Kind == contract.TierUpload && j.All:
		l.compacted, l.surplus, l.rewrites = false, c.surplus(p, &done.Pointer), l.rewrites+1
	case j.Kind == contract.TierPurge:
		l.purged = max(l.purged, done.Purged)
	}
}
