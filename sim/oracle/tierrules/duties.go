package tierrules

import (
	"fmt"
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/tier"
)

const (
	tickMs   = 50  // the interval at which the duties are evaluated
	marginMs = 300 // allows for the latency of a healthy disk, store and controller
)

// need is work that is pending. The broker must change its state within afterMs, plus one task interval.
type need struct {
	pending bool
	state   int64
	afterMs int64
}

// duty states an outcome that the broker must reach in time, by whichever steps.
type duty struct {
	name  string
	kinds []contract.TierKind
	role  role
	needs dependency
	due   func(*Checker, *partition) need // the partition is nil unless the role is replica or leader
}

// dependency is what the work waits for. Each value includes the previous ones.
type dependency uint8

const (
	onController dependency = iota
	onStore
	onOwnership
)

func kinds(list ...contract.TierKind) []contract.TierKind { return list }

var duties = []duty{
	{"upload a closed segment", kinds(contract.TierUpload), leader, onOwnership, func(c *Checker, p *partition) need {
		b, t := c.backlog(p), &p.topic.Tiering
		return need{c.uploadsAtOnce(p) && (t.LagMs == 0 || c.backsUp(p)) && b.firstEnd > p.is.LocalStart &&
			b.firstEnd <= p.is.Stable, int64(p.pointer.End), 0}
	}},
	{"store the records of an idle partition", nil, leader, onOwnership, func(c *Checker, p *partition) need {
		first, ms := max(p.pointer.End, p.is.LocalStart, p.is.LogStart), c.cfg.SegmentMs
		if c.backsUp(p) {
			ms = min(ms, c.rewriteMs())
		}
		return need{c.uploadsAtOnce(p) && (p.topic.Tiering.LagMs == 0 || c.backsUp(p)) && first < p.is.End &&
			p.is.Stable == p.is.End, int64(first), ms + 2*c.cfg.IntervalMs}
	}},
	{"upload a compacted log again", nil, leader, onOwnership, func(c *Checker, p *partition) need {
		active := c.backlog(p).active
		return need{c.uploadsAtOnce(p) && p.topic.Compacted && !p.pointer.Tiered && p.pointer.Bytes > 0 &&
			c.surplus(p, &p.pointer) != p.lead.surplus && p.is.LocalStart < active && p.pointer.End <= active &&
			active <= p.is.Stable && p.is.Bytes <= segmentsPerUpload*int64(c.cfg.SegmentBytes),
			p.lead.rewrites, c.rewriteMs()}
	}},
	{"expire the first object", kinds(contract.TierExpire), leader, onOwnership, func(c *Checker, p *partition) need {
		cutoff, excess := c.retention(p)
		x := p.pointer.Oldest
		return need{x != tier.Oldest{} &&
			(x.End <= p.storedStart() || x.Time < cutoff || excess > 0 && x.Bytes <= excess), int64(x.End), 0}
	}},
	{"apply retention without the store", nil, leader, onController, func(c *Checker, p *partition) need {
		return need{c.owner.checked && c.now > c.deadlines.pointAt && c.expiresLocally(p), int64(p.is.LogStart), 0}
	}},
	{"trim the first object", kinds(contract.TierTrim), leader, onOwnership, func(c *Checker, p *partition) need {
		last, start := &p.lead.last[contract.TierTrim], p.storedStart()
		return need{last.Offset < start && start < p.pointer.Oldest.End && p.pointer.Borrowed == 0,
			int64(last.Offset), c.rewriteMs()}
	}},
	{"purge superseded objects", kinds(contract.TierPurge), leader, onOwnership, func(c *Checker, p *partition) need {
		last, b := &p.lead.last[contract.TierPurge], c.img.Backup()
		return need{p.pointer.Manifest != tier.Name{} && p.lead.purged < p.pointer.Sequence && !b.Forked() &&
			(b.Number == 0 || b.Oldest != 0 && b.Oldest != last.Point),
			last.Pointer.Sequence + last.Point, 0}
	}},
	{"sweep leftovers", kinds(contract.TierSweep), leader, onOwnership, func(c *Checker, p *partition) need {
		audit, last := &p.lead.last[contract.TierAudit], &p.lead.last[contract.TierSweep]
		return need{p.pointer.Leftovers || audit.id > last.id && audit.done.Audit.Leftovers && p.pointer.InUse() &&
			c.img.Backup().Number == 0, int64(last.id), 2 * c.cfg.TimeoutMs}
	}},
	{"audit the objects", kinds(contract.TierAudit), leader, onOwnership, func(c *Checker, p *partition) need {
		review := c.img.TierStore().Review
		return need{p.pointer.InUse() && (p.lead.verify || review != 0 && review != p.pointer.Review),
			int64(p.lead.last[contract.TierAudit].id), 0}
	}},
	{"scrub the objects", kinds(contract.TierScrub), leader, onOwnership, func(c *Checker, p *partition) need {
		return c.scrubNeed(!p.pointer.Empty() && p.pointer.Bytes > 0)
	}},
	{"copy borrowed objects", kinds(contract.TierCopy), leader, onOwnership, func(c *Checker, p *partition) need {
		return need{p.pointer.Borrowed > 0 && p.pointer.Damaged == 0 && c.cfg.CopyRate == 0, p.pointer.Borrowed, 0}
	}},
	{"delete a local segment", kinds(contract.TierConfirm), replica, onOwnership, func(c *Checker, p *partition) need {
		t, s := &p.topic.Tiering, c.process.Segments(p.id)
		if len(s) == 0 || !p.pointer.Tiered || !t.On || p.is.End < p.pointer.End || c.process.DeletionsPaused() {
			return need{}
		}
		end, state := p.is.End, int64(s[0].Base)
		if p.is.Leading && c.backsUp(p) { // each restore point suspends retention
			state += c.img.Backup().Number
		}
		if len(s) > 1 {
			end = s[1].Base
		}
		return need{s[0].Size > 0 && (end <= p.is.LocalStart || !p.pointer.Empty() &&
			end <= min(p.pointer.End, c.expired(p, t.LocalMs, t.LocalBytes, true))), state, 0}
	}},
	{"shrink the read cache", kinds(contract.TierEvict), anyBroker, onController, func(c *Checker, _ *partition) need {
		return need{c.cacheBytes() > c.cfg.CacheBytes, c.cacheBytes() + c.lastDownload, 6000}
	}},
	{"check the owner", kinds(contract.TierCheck), anyBroker, onStore, func(c *Checker, _ *partition) need {
		o := &c.owner
		watches := c.coordinates(c.img) || !o.first && o.provenMs < c.waitMs(writes)
		return need{c.img.TierStore().Claimed && !o.survey && watches,
			int64(max(c.last[contract.TierCheck].id, c.last[contract.TierOwn].id)), c.watchMs()}
	}},
	{"write the token", kinds(contract.TierOwn), storeCoordinator, onStore, func(c *Checker, _ *partition) need {
		o, newest := &c.owner, c.img.TierStore().Newest()
		return need{!newest.IsZero() && !o.survey && o.checked && o.token != newest,
			int64(c.last[contract.TierOwn].id), 0}
	}},
	{"report a conflict", kinds(contract.TierConflict), anyBroker, onStore, func(c *Checker, _ *partition) need {
		return need{c.owner.unreported && c.owner.conflict && !c.owner.claimed && !c.owner.survey, 0, 0}
	}},
	{"survey the store", kinds(contract.TierSurvey), anyBroker, onStore, func(c *Checker, _ *partition) need {
		return need{c.owner.survey && c.owner.surveyDue, 0, 0}
	}},
	{"delete a topic's objects", kinds(contract.TierDropTopic), anyBroker, onOwnership,
		func(c *Checker, _ *partition) need {
			return need{len(c.droppable()) > 0, int64(c.last[contract.TierDropTopic].id), 2 * c.cfg.TimeoutMs}
		}},
	{"check the newest point", kinds(contract.TierCheckPoint), storeCoordinator, onOwnership,
		func(c *Checker, _ *partition) need {
			b := c.img.Backup()
			if c.coordinator.verify {
				return need{true, int64(c.last[contract.TierCheckPoint].id), 0}
			}
			return c.scrubNeed(b.Newest.Number != 0 && !b.NewestIsDamaged())
		}},
	{"count the keys", kinds(contract.TierCountKeys), storeCoordinator, onOwnership,
		func(c *Checker, _ *partition) need {
			x := &c.coordinator
			return need{len(x.keys) > 0 && !c.img.Borrows() && (x.counts == 0 || x.countedAt < x.verifiedAt),
				int64(x.scrubbed.id), max(c.scrubResumesAt()-x.scrubbed.ended, 0)}
		}},
	{"begin a restore point", nil, storeCoordinator, onOwnership, func(c *Checker, _ *partition) need {
		b, ms := c.img.Backup(), c.cfg.BackupIntervalMs
		if c.coordinator.hindered { // the coordinator probes the store once in each interval
			ms *= 3
		}
		return need{c.cfg.Backup && b.Phase == tier.Idle && c.img.BrokerWithoutBackup() == nil &&
			c.coordinator.begun <= b.Number, b.Number + c.deadlines.failedAt, ms}
	}},
	{"end the cuts", nil, storeCoordinator, onController, func(c *Checker, _ *partition) need {
		return need{c.img.Backup().Phase.Cutting(), c.img.Backup().Number, 3000}
	}},
	{"upload a pack", kinds(contract.TierPack), anyBroker, onOwnership, func(c *Checker, _ *partition) need {
		b := c.img.Backup()
		return need{b.Phase == tier.Packing && slices.Contains(b.Brokers, c.self) &&
			!slices.Contains(b.Reported, c.self), b.Number, 0}
	}},
	{"write the point", kinds(contract.TierWritePoint), storeCoordinator, onStore, func(c *Checker, _ *partition) need {
		return need{c.img.Backup().Phase == tier.Writing, c.img.Backup().Number, 0}
	}},
	{"advance the expiry clock", nil, storeCoordinator, onController, func(c *Checker, _ *partition) need {
		b := c.img.Backup()
		return need{b.Oldest != 0 && b.Oldest < b.Complete.Number, b.Clock, c.cfg.BackupIntervalMs}
	}},
	{"expire restore points", kinds(contract.TierCheckExpiry, contract.TierExpirePoints), storeCoordinator, onOwnership,
		func(c *Checker, _ *partition) need {
			b := c.img.Backup()
			return need{b.Oldest != 0 && b.Oldest < min(c.horizon(), b.Complete.Number) && !c.img.Borrows() &&
				b.Phase == tier.Idle, b.Oldest + int64(c.last[contract.TierExpirePoints].id), c.cfg.BackupIntervalMs}
		}},
}

// uploadsAtOnce reports whether only open transactions can delay the uploads of a log. An upload also waits
// for a compaction, which cannot finish before the log end is committed.
func (c *Checker) uploadsAtOnce(p *partition) bool {
	return c.uploads(p) && p.is.Syncs && !p.unsynced && !p.is.Corrupt &&
		(!p.topic.Compacted || p.is.Committed == p.is.End)
}

// storedStart returns the first offset that the store must keep.
func (p *partition) storedStart() record.Offset {
	if p.pointer.Tiered && !p.pointer.Empty() {
		return p.pointer.LogStart
	}
	return max(p.pointer.LogStart, p.is.LocalStart)
}

func (c *Checker) scrubNeed(hasObjects bool) need {
	last := &c.coordinator.scrubbed
	return need{hasObjects && c.cfg.ScrubRate > 0, int64(last.id),
		max(c.cfg.ScrubMs, c.scrubResumesAt()-last.ended) + c.cfg.IntervalMs}
}

// deadlines tracks how long each need has been pending, and the latest excuses.
type deadlines struct {
	tickedAt  int64
	newest    record.Offset // the cluster's metadata offset at that time
	changedAt int64         // when the metadata last changed
	failedAt  int64         // when a job or a request last failed
	pointAt   int64         // when a restore point last held the logs

	disturbedAt int64 // when a fault last delayed the process, which may have noticed a need only afterwards

	controllerAt, storeAt, ownedAt int64 // the ends of the excuses, by dependency
	pending                        map[needKey]pendingNeed
}

type needKey struct {
	duty int
	part *partition
}

type pendingNeed struct {
	need
	since int64
}

// delay excuses the work that needs the store for some time.
func (c *Checker) delay(ms int64) { c.deadlines.storeAt = max(c.deadlines.storeAt, c.now+ms) }

// checkDeadlines fails the run if a need has been pending for too long without an excuse.
func (c *Checker) checkDeadlines() {
	d := &c.deadlines
	if c.img != c.before {
		d.changedAt = c.now
	}
	if c.img.Backup().Phase != tier.Idle {
		d.pointAt = c.now
	}
	if c.readyAt != 0 && !c.process.HasController() {
		c.onAlterFailed()
	}
	if c.now < d.tickedAt+tickMs || c.readyAt == 0 {
		return
	}
	if c.process.Disturbed() {
		d.disturbedAt = c.now
	}
	if d.disturbedAt == c.now || c.img.Offset() < d.newest || c.outbox.sent != nil && c.outbox.sentAt < d.tickedAt {
		d.controllerAt = max(d.controllerAt, c.now)
	}
	for _, j := range c.running { // any order: the result does not depend on it
		if j.started < d.tickedAt {
			c.delay(0)
		}
	}
	if c.count(writer, nil) >= c.node.Limits.Of(maxWriters) { // the partitions take turns
		c.delay(0)
	}
	earlier := d.pending
	d.tickedAt, d.newest = c.now, c.process.Newest().Offset()
	d.pending = make(map[needKey]pendingNeed, len(earlier))
	for i := range duties {
		r := duties[i].role
		if r == anyBroker || r == storeCoordinator && c.coordinates(c.img) {
			c.checkDuty(needKey{i, nil}, earlier)
		}
		for _, p := range c.parts {
			if (r == replica && p.is.Here || r == leader && p.is.Leading) && !p.is.Offline &&
				c.img.Restoring(p.id.Topic) == nil {
				c.checkDuty(needKey{i, p}, earlier)
			}
		}
	}
}

// Overdue describes a segment that a leader has yet to delete locally, or returns "". A run must not end before that
// deletion, because it has no deadline while restore points keep starting.
func (c *Checker) Overdue() string {
	deletion := slices.IndexFunc(duties, func(d duty) bool { return slices.Contains(d.kinds, contract.TierConfirm) })
	for _, p := range c.parts {
		if _, pending := c.deadlines.pending[needKey{deletion, p}]; pending && p.is.Leading {
			return fmt.Sprintf("%s keeps an uploaded segment of %s beyond its local retention; ", c.name, p.name)
		}
	}
	return ""
}

func (c *Checker) checkDuty(key needKey, earlier map[needKey]pendingNeed) {
	d, duty := &c.deadlines, &duties[key.duty]
	n := duty.due(c, key.part)
	if !n.pending {
		return
	}
	x, known := earlier[key]
	if !known || x.need != n {
		x = pendingNeed{n, c.now}
	}
	subject := "the broker"
	if p := key.part; p != nil {
		x.since, subject = max(x.since, p.lead.since), p.name
	}
	d.pending[key] = x
	due := max(x.since, d.disturbedAt) + n.afterMs
	excusedUntil := slices.Max([]int64{d.controllerAt, d.storeAt, d.ownedAt}[:duty.needs+1])
	if late := c.now - max(due, excusedUntil); late > 2*c.cfg.IntervalMs+marginMs {
		c.run.Stuck("O9", fmt.Sprintf("%s: the duty to %s is overdue by %d ms for %s",
			c.name, duty.name, late, subject))
	}
}
