package remote

import (
	"cmp"

	"odradek/core/contract"
	"odradek/core/quota"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
)

// maxWriters bounds the jobs of partitions that run at the same time. Reads have their own limit.
const maxWriters = 4

// running is a job whose result has not arrived.
type running struct {
	kind    contract.TierKind
	part    *part // nil for the jobs of the whole broker
	stream  stream.ID
	foreign bool // another component takes the result

	epoch    record.Epoch
	sequence int64 // of the job's pointer
	manifest tier.Name
	all      bool
	point    int64
	offset   record.Offset
	token    record.UUID
	ranges   int64
	purged   int64

	scrub     bool // a job of the scrub
	leftovers bool // of the job's pointer
	review    *contract.Review
	reviewID  uint64 // tier.Store.Review at the start
	dryRun    bool

	download *download
	lookup   *lookup
}

// gate limits the jobs of partitions, and slows them down while the store fails.
type gate struct {
	writers int
	waiting []*part // for a free slot
	unowned []*part // for a check of the owner object
	retry   backoff
	pace    quota.Pace

	failure string // of the latest job; empty if it has succeeded. Operators see troubles instead
}

func (g *gate) enqueue(p *part) {
	if !p.waiting {
		p.waiting, g.waiting = true, append(g.waiting, p)
	}
}

// backoff delays the next attempt after a failure. Times are in milliseconds.
type backoff struct {
	failures int
	until    int64
}

// fail doubles the delay, with a jitter of 20%, and returns it.
func (h *Host) fail(b *backoff) int64 {
	c := &h.Config.Tier
	wait := min(min(c.BackoffMs, 1<<40)<<min(b.failures, 20), max(c.BackoffMaxMs, 1), 1<<40)
	wait = max(wait-int64(h.Random.N(uint64(wait/5+1))), 1)
	b.failures, b.until = b.failures+1, h.NowMs()+wait
	return wait
}

// retryDue reports whether a partition may start a job now. Otherwise its timer is set.
func (h *Host) retryDue(p *part) bool { return h.due(p, &p.retry) }

// due is retryDue for any of a partition's delays.
func (h *Host) due(p *part, b *backoff) bool {
	wait := b.until - h.NowMs()
	if wait > 0 {
		h.wake(p, wait)
	}
	return wait <= 0
}

// wake makes a partition's timer fire within ms.
func (h *Host) wake(p *part, ms int64) {
	if at := h.NowMs() + ms; p.wakeAt <= h.NowMs() || at < p.wakeAt {
		p.wakeAt = at
		h.after(p.number, ms)
	}
}

// mayUse reports whether this broker may write or delete for a partition. Otherwise the next check queues it again.
func (h *Host) mayUse(p *part, deletes bool) bool {
	if h.Owns(deletes) {
		return true
	}
	if !p.unowned {
		p.unowned, h.gate.unowned = true, append(h.gate.unowned, p)
	}
	return false
}

// gateOpen reports whether another job may start. While the store fails, one job at a time probes it.
func (h *Host) gateOpen() bool {
	g := &h.gate
	return g.writers == 0 && h.NowMs() >= g.retry.until || g.writers < maxWriters && g.retry.failures == 0
}

// startFor starts a partition's job, or queues the partition until it may.
func (h *Host) startFor(p *part, job *contract.TierJob) {
	g, kind := &h.gate, job.Kind
	reads := kind == contract.TierLoadState || kind == contract.TierRestore || job.Review != nil && job.Review.DryRun
	copies := kind == contract.TierCopy // the host limits all traffic that passes through the broker
	switch wait := g.pace.Wait(h.NowMs(), h.NodeConfig().Tier.CopyRate); {
	case !reads && !h.mayUse(p, deletes(kind)):
	case !h.gateOpen():
		g.enqueue(p)
	case copies && wait > 0:
		h.wake(p, wait)
	default:
		if job.Stream, job.Epoch = p.rep.ID, p.epoch; kind == contract.TierConfirm {
			job.Epoch, job.Epochs, job.Now = p.rep.Assigned().LeaderEpoch, p.rep.Epochs.Entries(), h.Now.Wall
		}
		g.writers++
		p.job = h.start(job, &running{part: p})
		p.rep.SetUploading(kind == contract.TierUpload)
	}
}

func (h *Host) start(job *contract.TierJob, r *running) contract.JobID {
	id := contract.JobID(h.NewID())
	job.Store, job.Random = h.Committed.TierStore().ID, h.Random.Uint64()
	r.kind, r.stream, r.epoch, r.all, r.point = job.Kind, job.Stream, job.Epoch, job.All, job.Point
	r.sequence, r.manifest, r.offset, r.token = job.Pointer.Sequence, job.Pointer.Manifest, job.Offset, job.Token
	r.ranges, r.purged, r.leftovers = int64(len(job.Ranges)), job.Purged, job.Pointer.Leftovers
	r.review, r.reviewID, r.dryRun = job.Review, h.Committed.TierStore().Review, job.Review != nil && job.Review.DryRun
	h.jobs[id] = r
	h.Effects.Jobs = append(h.Effects.Jobs, contract.Job{Kind: contract.JobTier, ID: id, Stream: job.Stream, Tier: job})
	return id
}

// StartForeign starts a job of another component, for which OnDone returns true.
func (h *Host) StartForeign(job *contract.TierJob) contract.JobID {
	return h.start(job, &running{foreign: true})
}

// OnDone takes the result of a job. It returns true if another component has started the job.
func (h *Host) OnDone(id contract.JobID, done *contract.TierDone) (foreign bool) {
	r := h.jobs[id]
	if delete(h.jobs, id); r == nil || r.kind == contract.TierEvict || !h.active() {
		return false
	}
	h.noteStore(r, done)
	h.noteOutcome(r.part, r, done)
	h.count(r, done)
	if done.Failure == contract.TierLocalDamage && len(done.Lost) > 0 {
		h.localDamage(r, done)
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
	case r.part == nil:
		h.onOwnerJob(r, done)
	default:
		h.endPartitionJob(r, done)
	}
	return false
}

// localDamage reports corruption in a log that still leads. A truncation may have taken the bytes from under the job.
func (h *Host) localDamage(r *running, done *contract.TierDone) {
	id := done.Stream
	if r.part != nil {
		id = r.stream
	}
	if p := h.parts[id]; p != nil && p.rep.Leading() && (r.foreign || p == r.part && p.epoch == r.epoch) {
		h.results.Damaged = append(h.results.Damaged, Damage{id, done.Lost[0]})
	}
}

func (h *Host) endPartitionJob(r *running, done *contract.TierDone) {
	p, g := r.part, &h.gate
	g.writers--
	p.job = 0
	p.rep.SetUploading(false)
	if r.kind == contract.TierCopy {
		g.pace.Spend(h.NowMs(), h.NodeConfig().Tier.CopyRate, done.Bytes)
	}
	if storeIsDown(r, done) {
		h.after(timerGate, h.fail(&g.retry))
	} else if done.Failure != contract.TierUnavailable {
		g.retry = backoff{}
	}
	if p.gone {
		h.afterRemoval(r)
		return
	}
	h.queue(p)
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
		if b := p.lead.ownDelay(r.kind, r.review); b != nil {
			*b = backoff{}
		}
		h.onPartitionJob(p, r, done)
	}
}

func (h *Host) onLeaderFailure(p *part, r *running, done *contract.TierDone) {
	if !deletes(r.kind) || p.lead.consent {
		p.problem = done.Reason
	}
	if h.fail(cmp.Or(p.lead.ownDelay(r.kind, r.review), &p.retry)); p.rep.Restoring {
		return
	}
	if done.Failure == contract.TierMissing && r.kind != contract.TierPurge {
		h.suspect(p, done.Lost)
	}
	if b := h.Committed.Backup(); done.UnknownKey {
		if p.problem = done.Reason + lostKeyAdvice; p.rep.BackedUp && b.Damaged < b.Newest.Number {
			h.ReportDamage(b.Number, false)
		}
	}
}

// storeIsDown reports whether a failure suggests that other jobs would fail too. A bucket may deny only deletions, and
// a point that must not expire is a failure even if the store works.
func storeIsDown(r *running, done *contract.TierDone) bool {
	return done.Failure == contract.TierUnavailable && !done.UnknownKey && !deletes(r.kind) &&
		r.kind != contract.TierCheckExpiry
}

// noteStore tracks whether the store works.
func (h *Host) noteStore(r *running, done *contract.TierDone) {
	switch g := &h.gate; {
	case storeIsDown(r, done):
		g.failure = done.Reason
	case done.Failure != contract.TierOK:
	case deletes(r.kind) || r.kind == contract.TierFindTime: // these may make no request
	case r.kind == contract.TierCheckExpiry: // it succeeds if a request fails after some progress
	case r.kind == contract.TierCheck && g.retry.failures > 0: // the store may reject only writes
	default:
		g.failure = ""
	}
}

// Probe is Failing. While the store fails and no partition tries it, Probe also checks whether it works again.
func (h *Host) Probe() string {
	if g := &h.gate; g.failure != "" && g.writers == 0 && h.NowMs() >= g.retry.until && len(g.waiting) == 0 {
		g.retry, h.owner.wanted, h.owner.changed = backoff{}, true, true
	}
	return h.Failing()
}

// Failing returns why the latest request to the store has failed, or why this broker may not write to it.
func (h *Host) Failing() string {
	if h.gate.failure != "" {
		return h.gate.failure
	}
	return h.owner.problem
}
