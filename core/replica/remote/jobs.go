package remote

import (
	"cmp"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/security/quota"
	"odradek/core/stream"
	"odradek/core/tier"
)

// maxWriters limits the number of concurrent partition jobs. Reads have a separate limit.
const maxWriters = 4

// runningJob describes a job that is in progress. Most fields are copied from its contract.TierJob.
type runningJob struct {
	kind    contract.TierKind
	part    *partitionState // nil if the job belongs to no partition
	stream  stream.ID
	store   record.UUID
	foreign bool // another component handles the result

	epoch    record.Epoch
	sequence int64 // the Sequence of the job's pointer
	manifest tier.Name
	all      bool
	discard  *contract.Discard
	point    int64
	offset   record.Offset
	token    record.UUID
	ranges   int64
	purged   int64

	scrub     bool // the scrubber started the job
	leftovers bool // the Leftovers flag of the job's pointer
	review    *contract.Review
	reviewID  uint64 // tier.Store.Review when the job started
	dryRun    bool

	forRetention bool // local retention has started the job
	acceptsLoss  bool // the job has Accepted ranges

	download *download
	lookup   *lookup
}

// jobLimiter limits the number of concurrent partition jobs, and delays them while the store is failing.
type jobLimiter struct {
	writers            int
	waiting            []*partitionState // the partitions that wait for a free slot
	awaitingOwnerCheck []*partitionState // the partitions that wait for a check of the owner object
	retry              backoff
	pace               quota.Pace

	failure string // the latest job's error, or empty; Host.storeFailures is reported to operators
}

func (g *jobLimiter) enqueue(p *partitionState) {
	if !p.waiting {
		p.waiting, g.waiting = true, append(g.waiting, p)
	}
}

// backoff delays the next attempt after a failure. The field until is the time of that attempt, in milliseconds.
type backoff struct {
	failures int
	until    int64
}

// increaseBackoff doubles the delay, with a jitter of 20%, and returns it.
func (h *Host) increaseBackoff(b *backoff) int64 {
	c := &h.Config.Tier
	wait := min(min(c.BackoffMs, 1<<40)<<min(b.failures, 20), max(c.BackoffMaxMs, 1), 1<<40)
	wait = max(wait-int64(h.Random.N(uint64(wait/5+1))), 1)
	b.failures, b.until = b.failures+1, h.NowMs()+wait
	return wait
}

// retryDue reports whether a partition may start a job now. If not, it sets the partition's timer.
func (h *Host) retryDue(p *partitionState) bool { return h.backoffElapsed(p, &p.retry) }

// backoffElapsed reports whether one of a partition's backoffs has elapsed. If not, it sets the partition's timer.
func (h *Host) backoffElapsed(p *partitionState, b *backoff) bool {
	wait := b.until - h.NowMs()
	if wait > 0 {
		h.wakePartition(p, wait)
	}
	return wait <= 0
}

// wakePartition sets a partition's timer to fire within ms milliseconds, unless it already fires earlier.
func (h *Host) wakePartition(p *partitionState, ms int64) {
	if at := h.NowMs() + ms; p.wakeAt <= h.NowMs() || at < p.wakeAt {
		p.wakeAt = at
		h.after(p.number, ms)
	}
}

// mayModifyStore reports whether this broker may write or delete objects of a partition. If not, the partition is
// queued again after the next successful check of the store's owner.
func (h *Host) mayModifyStore(p *partitionState, forDeletion bool) bool {
	if h.Owns(forDeletion) {
		return true
	}
	if !p.awaitingOwnerCheck {
		p.awaitingOwnerCheck, h.gate.awaitingOwnerCheck = true, append(h.gate.awaitingOwnerCheck, p)
	}
	return false
}

// canStartJob reports whether another job may start. While the store is failing, only one job runs at a time.
func (h *Host) canStartJob() bool {
	g := &h.gate
	return g.writers == 0 && h.NowMs() >= g.retry.until ||
		g.writers < h.Config.Limits.Of(maxWriters) && g.retry.failures == 0
}

// startPartitionJob starts a partition's job. If the job cannot start now, the partition is queued for later.
func (h *Host) startPartitionJob(p *partitionState, job *contract.TierJob) {
	g, kind := &h.gate, job.Kind
	readOnly := kind == contract.TierLoadState || kind == contract.TierRestore || job.Review != nil && job.Review.DryRun
	readOnly = readOnly || job.Discard != nil && !job.All
	// All other transfers pass through the broker and are throttled by the runtime.
	isServerSideCopy := kind == contract.TierCopy
	switch wait := g.pace.Wait(h.NowMs(), h.NodeConfig().Tier.CopyRate); {
	case !readOnly && !h.mayModifyStore(p, isDeletion(kind)):
	case !h.canStartJob():
		g.enqueue(p)
	case isServerSideCopy && wait > 0:
		h.wakePartition(p, wait)
	default:
		if job.Stream, job.Epoch = p.rep.ID, p.epoch; kind == contract.TierConfirm {
			job.Epoch, job.Epochs, job.Now = p.rep.Assigned().LeaderEpoch, p.rep.Epochs.Entries(), h.Now.Wall
		}
		if p.removal != notRemoved { // the replica has no current assignment
			job.Epoch = p.epoch
		}
		g.writers++
		p.job = h.startJob(job, &runningJob{part: p})
		p.rep.SetUploading(kind == contract.TierUpload)
		if kind == contract.TierUpload {
			p.uploadedFrom = job.Pointer.Sequence
		}
	}
}

func (h *Host) startJob(job *contract.TierJob, r *runningJob) contract.JobID {
	id := contract.JobID(h.NewID())
	job.Store, job.Random = h.Committed.TierStore().ID, h.Random.Uint64()
	r.kind, r.stream, r.epoch, r.all, r.point = job.Kind, job.Stream, job.Epoch, job.All, job.Point
	r.sequence, r.manifest, r.offset, r.token = job.Pointer.Sequence, job.Pointer.Manifest, job.Offset, job.Token
	r.ranges, r.purged, r.leftovers = int64(len(job.Ranges)), job.Purged, job.Pointer.Leftovers
	r.review, r.reviewID, r.dryRun = job.Review, h.Committed.TierStore().Review, job.Review != nil && job.Review.DryRun
	h.jobs[id], r.discard, r.acceptsLoss = r, job.Discard, job.Accepted != nil
	r.store = job.Store
	h.Effects.Jobs = append(h.Effects.Jobs, contract.Job{Kind: contract.JobTier, ID: id, Stream: job.Stream, Tier: job})
	return id
}

// StartForeign starts a job on behalf of another component. OnDone returns true for such a job.
func (h *Host) StartForeign(job *contract.TierJob) contract.JobID {
	return h.startJob(job, &runningJob{foreign: true})
}

// OnDone handles the result of a job. It returns true if another component started the job and must handle the result.
func (h *Host) OnDone(id contract.JobID, done *contract.TierDone) (foreign bool) {
	r := h.jobs[id]
	if delete(h.jobs, id); r == nil || r.kind == contract.TierEvict || !h.active() {
		return false
	}
	h.updateStoreHealth(r, done)
	h.noteOutcome(r.part, r, done)
	h.updateCounters(r, done)
	if done.Failure == contract.TierLocalDamage && len(done.Lost) > 0 {
		h.reportLocalCorruption(r, done)
	}
	switch {
	case r.foreign:
		return true
	case r.scrub:
		h.onScrubbed(r, done)
	case r.download != nil:
		h.onDownloaded(r, done)
	case r.lookup != nil:
		h.onLookedUp(r, done)
	case r.kind == contract.TierDropTopic:
		h.onDropped(r, done)
	case r.part == nil && r.store != h.storeID: // see followStoreID
	case r.part == nil:
		h.onOwnerJob(r, done)
	default:
		h.endPartitionJob(r, done)
	}
	return false
}

// reportLocalCorruption reports corruption in a local log, but only if this broker is still its leader. Otherwise a
// truncation may have removed the data while the job was reading it.
func (h *Host) reportLocalCorruption(r *runningJob, done *contract.TierDone) {
	id := done.Stream
	if r.part != nil {
		id = r.stream
	}
	if p := h.parts[id]; p != nil && p.rep.Leading() && (r.foreign || p == r.part && p.epoch == r.epoch) {
		h.results.Damaged = append(h.results.Damaged, Damage{id, done.Lost[0]})
	}
}

// endPartitionJob releases the slot of a partition's job, updates the backoffs and dispatches the result.
func (h *Host) endPartitionJob(r *runningJob, done *contract.TierDone) {
	p, g := r.part, &h.gate
	g.writers--
	p.job = 0
	p.rep.SetUploading(false)
	if r.kind == contract.TierCopy {
		g.pace.Spend(h.NowMs(), h.NodeConfig().Tier.CopyRate, done.Bytes)
	}
	if storeIsDown(r, done) {
		h.after(timerGate, h.increaseBackoff(&g.retry))
	} else if done.Failure != contract.TierUnavailable {
		g.retry = backoff{}
	}
	if p.gone {
		if r.sequence > 0 {
			h.cleanUpIfDeleted(r.stream.Topic)
		}
		return
	}
	h.queue(p)
	if p.removal != notRemoved {
		h.onDiscardChecked(p, r, done)
		return
	}
	defer h.replica.CatchUpCleaning(p.rep)
	switch {
	case r.kind == contract.TierLoadState && !r.all:
		h.onRestartLoaded(p, r, done)
	case r.kind == contract.TierConfirm:
		h.onConfirmed(p, r, done)
	case r.epoch != p.epoch || !p.rep.Leading():
		h.resolve(p, r.kind)
	case done.Failure != contract.TierOK:
		h.onLeaderFailure(p, r, done)
	default:
		p.retry, p.problem = backoff{}, ""
		if b := p.lead.separateBackoff(r.kind, r.review); b != nil {
			*b = backoff{}
		}
		h.onPartitionJob(p, r, done)
	}
}

// onLeaderFailure delays the retry of a leader's failed job. It requests an audit if an object is missing.
func (h *Host) onLeaderFailure(p *partitionState, r *runningJob, done *contract.TierDone) {
	if !isDeletion(r.kind) || p.lead.deleteUnknown {
		p.problem = done.Reason
	}
	if h.increaseBackoff(cmp.Or(p.lead.separateBackoff(r.kind, r.review), &p.retry)); p.rep.Restoring {
		return
	}
	if done.Failure == contract.TierMissing && r.kind != contract.TierPurge {
		h.requestAudit(p, done.Lost)
	}
	if b := h.Committed.Backup(); done.UnknownKey {
		if p.problem = done.Reason + lostKeyAdvice; p.rep.BackedUp && b.Damaged < b.Newest.Number {
			h.ReportDamage(b.Number, false)
		}
	}
}

// storeIsDown reports whether a failure suggests that other jobs would fail too. Deletions are excluded, because a
// bucket may deny only those. Expiry checks are excluded, because they also fail if a restore point must be kept. The
// uploads of a restarting replica are excluded, because it can retry them indefinitely, with its own backoff.
func storeIsDown(r *runningJob, done *contract.TierDone) bool {
	return done.Failure == contract.TierUnavailable && !done.UnknownKey && !isDeletion(r.kind) &&
		r.kind != contract.TierCheckExpiry && (r.discard == nil || !r.all)
}

// updateStoreHealth records whether the store is available, based on the result of a job.
func (h *Host) updateStoreHealth(r *runningJob, done *contract.TierDone) {
	switch g := &h.gate; {
	case storeIsDown(r, done):
		g.failure = done.Reason
	case done.Failure != contract.TierOK:
	case isDeletion(r.kind) || r.kind == contract.TierFindTime: // these jobs can succeed without any request
	case r.kind == contract.TierCheckExpiry: // this job can succeed although a request failed
	case r.kind == contract.TierCheck && g.retry.failures > 0: // the store may reject only writes
	default:
		g.failure = ""
	}
}

// Probe returns the same result as Failing. If the store is failing and no partition job is testing it, Probe also
// starts a check of whether the store has recovered.
func (h *Host) Probe() string {
	if g := &h.gate; g.failure != "" && g.writers == 0 && h.NowMs() >= g.retry.until && len(g.waiting) == 0 {
		g.retry = backoff{}
		h.owner.requestCheck()
	}
	return h.Failing()
}

// Failing returns why the latest request to the store failed, or why this broker may not write to the store. It returns
// "" if there is no problem.
func (h *Host) Failing() string {
	if h.gate.failure != "" {
		return h.gate.failure
	}
	return h.owner.problem
}
