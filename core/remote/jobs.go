package remote

import (
	"odradek/core/contract"
	"odradek/core/env"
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

	failure      string // of the latest job; empty if it has succeeded
	failingSince int64
	logged       bool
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
func (h *Host) retryDue(p *part) bool {
	wait := p.retry.until - h.NowMs()
	if wait > 0 {
		h.after(p.number, wait)
	}
	return wait <= 0
}

// gateOpen reports whether another job may start. While the store fails, one job at a time probes it.
func (h *Host) gateOpen() bool {
	g := &h.gate
	return g.writers == 0 && h.NowMs() >= g.retry.until || g.writers < maxWriters && g.retry.failures == 0
}

// startFor starts a partition's job, or queues the partition until it may.
func (h *Host) startFor(p *part, job *contract.TierJob) {
	g, kind := &h.gate, job.Kind
	reads := kind == contract.TierLoadState || kind == contract.TierRestore
	copies := kind == contract.TierCopy // the host limits all traffic that passes through the broker
	switch wait := g.pace.Wait(h.NowMs(), h.NodeConfig().Tier.CopyRate); {
	case !reads && !h.Owns(kind == contract.TierPurge || kind == contract.TierAudit):
		if p.problem = h.owner.problem; !p.waiting {
			p.waiting, g.unowned = true, append(g.unowned, p)
		}
	case !h.gateOpen():
		if !p.waiting {
			p.waiting, g.waiting = true, append(g.waiting, p)
		}
	case copies && wait > 0:
		h.after(p.number, wait)
	default:
		job.Stream, job.Epoch = p.rep.ID, p.epoch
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
	r.ranges = int64(len(job.Ranges))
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
	h.count(r, done)
	if done.Failure == contract.TierLocalDamage && len(done.Lost) > 0 {
		h.localDamage(r, done)
	}
	switch {
	case r.foreign:
		return true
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
	if done.Failure == contract.TierUnavailable {
		h.after(timerGate, h.fail(&g.retry))
	} else {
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
	case r.epoch != p.epoch || !p.rep.Leading():
	case done.Failure != contract.TierOK:
		h.fail(&p.retry)
		p.problem = done.Reason
		// A failed deletion or copy must not keep the uploads waiting.
		p.lead.purges = p.lead.purges && r.kind != contract.TierPurge
		if done.Failure == contract.TierMissing && r.kind != contract.TierPurge && !p.rep.Restoring {
			h.suspect(p, done.Lost)
		}
	default:
		p.retry, p.problem = backoff{}, ""
		h.onPartitionJob(p, r, done)
	}
}

// failingLogMs is how long the store fails before the broker logs it. Single failures are normal.
const failingLogMs = 10_000

// noteStore tracks whether the store works.
func (h *Host) noteStore(r *running, done *contract.TierDone) {
	g := &h.gate
	switch {
	case done.Failure == contract.TierUnavailable:
		if g.failure == "" {
			g.failingSince = h.NowMs()
		}
		if g.failure = done.Reason; !g.logged && h.NowMs()-g.failingSince >= failingLogMs {
			g.logged = true
			h.Note(contract.NoteStoreFailing, env.Text("reason", done.Reason), env.Text("meaning",
				"local data stays on disk until the store works again, and consumers of tiered data wait"))
		}
	case done.Failure != contract.TierOK || g.failure == "":
	case r.kind == contract.TierPurge || r.kind == contract.TierFindTime: // these may make no request
	case r.kind == contract.TierCheck && g.retry.failures > 0: // the store may refuse only writes
	default:
		if g.logged {
			h.Note(contract.NoteStoreRecovered, env.Number("seconds", (h.NowMs()-g.failingSince)/1000))
		}
		g.failure, g.logged = "", false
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
