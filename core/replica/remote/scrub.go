package remote

import (
	"cmp"
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/tier/tiermsg"
)

// The scrubber reads and verifies the objects in the store, one job at a time. Each leader reads its segment objects.
// The coordinator reads the packs of the newest restore point and the key IDs of all objects. Only work that an
// operator has requested may exceed the scrub rate.

// scrubState is the state of a broker's scrub.
type scrubState struct {
	changed, busy bool
	retry         backoff
	nextAt        int64             // the earliest time of the next job that is not urgent
	parts         []*partitionState // the partitions that are being scrubbed

	leads   bool // this broker is the store coordinator
	point   pointScrub
	pointAt int64 // when to read the packs next

	configured []uint64 // this broker's keys
	counting   bool
	cursor     string
	counts     []contract.KeyUse // the object counts by key, in the running count
	keys       []contract.KeyUse // the result of the latest complete count
	countedAt  int64
	countAt    int64 // when the next count is due, or 0
}

// scrubPass is a leader's progress in scrubbing its objects. A pass begins at a random offset and wraps around, so that
// the end of a long log is scrubbed even if the leader changes often.
type scrubPass struct {
	dueAt          int64
	active, urgent bool
	at, stop       record.Offset
	stopAfterWrap  record.Offset // where to stop after wrapping around
}

// pointScrub is the state of a check of the newest restore point.
type pointScrub struct {
	wanted, reads, urgent bool
	from                  int64
}

// beginPass starts to read a partition's objects.
func (h *Host) beginPass(p *partitionState, urgent bool) {
	x, pointer, s := &p.lead.scrub, &p.rep.Pointer, &h.scrubs
	*x = scrubPass{dueAt: h.NowMs() + h.Config.Tier.ScrubMs}
	if pointer.Empty() || pointer.Bytes == 0 {
		return
	}
	p.lead.audit = true // the audit reads the manifest and its pages
	x.active, x.urgent, x.at, x.stop = true, urgent, pointer.LogStart, pointer.End
	if !urgent {
		x.at += record.Offset(h.Random.N(uint64(x.stop - x.at)))
		x.stopAfterWrap = x.at
	}
	if s.changed = true; !slices.Contains(s.parts, p) {
		s.parts = append(s.parts, p)
	}
}

// scrubIfDue starts or continues the scrub of a partition. It is called for each leader at least once in each interval.
func (h *Host) scrubIfDue(p *partitionState) {
	if x, c := &p.lead.scrub, &h.Config.Tier; c.ScrubRate > 0 && !x.active && h.NowMs() >= x.dueAt {
		h.beginPass(p, false)
	} else if x.active {
		h.scrubs.changed = true
	}
}

// verifyPoint makes the coordinator check the newest point and count the keys.
func (h *Host) verifyPoint(reads bool) {
	s := &h.scrubs
	s.point, s.changed, s.retry = pointScrub{wanted: true, reads: reads, urgent: true}, true, backoff{}
	s.countAt = h.NowMs() + 1
}

func (h *Host) runScrubs() {
	s := &h.scrubs
	if !s.changed || s.busy || h.Committed.TierStore().ID.IsZero() {
		return
	}
	s.changed = false
	h.scheduleCoordinator()
	job, p, urgent := h.nextScrub()
	if job == nil {
		return
	}
	at := s.retry.until
	if !urgent {
		at = max(at, s.nextAt)
	}
	if wait := at - h.NowMs(); wait > 0 {
		h.after(timerScrub, wait)
	} else if s.busy = h.Owns(false); s.busy {
		h.startJob(job, &runningJob{part: p, scrub: true})
	}
}

// scheduleCoordinator begins the coordinator's work that is due. It checks the newest point at once, because the store
// or the keys may have changed while no broker was running.
func (h *Host) scheduleCoordinator() {
	s, c, now := &h.scrubs, &h.Config.Tier, h.NowMs()
	switch leads := h.Coordinator() == h.Self; {
	case !leads:
		s.leads, s.point, s.counting, s.keys = false, pointScrub{}, false, nil
		h.Resolve(contract.TierCountKeys)
	case !s.leads:
		s.leads, s.point.wanted, s.countAt = true, true, now+1
		s.pointAt = now + int64(h.Random.N(uint64(c.ScrubMs)))
	case c.ScrubRate > 0 && now >= s.pointAt && !s.point.wanted:
		s.point, s.pointAt = pointScrub{wanted: true, reads: true}, now+c.ScrubMs
	}
	if b := h.Committed.Backup(); b.Newest.Number == 0 || b.NewestIsDamaged() || !s.leads {
		s.point = pointScrub{}
		h.Resolve(contract.TierCheckPoint)
	}
	if h.Committed.Borrows() { // the count would miss the objects in the source backup
		s.counting, s.keys, s.countAt = false, nil, now+1
		h.Resolve(contract.TierCountKeys)
	} else if s.leads && !s.counting && s.countAt != 0 && now+1 >= s.countAt && len(s.configured) > 0 {
		s.counting, s.cursor, s.counts, s.countAt = true, "", nil, 0
	}
}

// nextScrub returns the most urgent job. p is nil for a job of the coordinator.
func (h *Host) nextScrub() (job *contract.TierJob, p *partitionState, urgent bool) {
	s := &h.scrubs
	s.parts = slices.DeleteFunc(s.parts, func(p *partitionState) bool { return !p.lead.scrub.active })
	// A replica whose log directory has failed keeps its pass. An audit repairs one suspect object at a time.
	ready := func(p *partitionState) bool {
		return p.rep.Leading() && !p.lead.audit && !p.lead.repaired && !h.needsReview(p)
	}
	i := slices.IndexFunc(s.parts, func(p *partitionState) bool { return p.lead.scrub.urgent && ready(p) })
	if urgent = i >= 0; !urgent {
		i = slices.IndexFunc(s.parts, ready)
	}
	switch x := &s.point; {
	case x.wanted && (x.urgent || !x.reads || !urgent):
		return &contract.TierJob{Kind: contract.TierCheckPoint, Point: h.Committed.Backup().Newest.Number, All: x.reads,
			Purged: x.from}, nil, x.urgent || !x.reads
	case s.counting && !urgent:
		return &contract.TierJob{Kind: contract.TierCountKeys, Cursor: s.cursor}, nil, true
	case i < 0:
		return nil, nil, false
	}
	p = s.parts[i]
	return &contract.TierJob{Kind: contract.TierScrub, Stream: p.rep.ID, Pointer: p.rep.Pointer, Epoch: p.epoch,
		Offset: p.lead.scrub.at}, p, urgent
}

func (h *Host) onScrubbed(r *runningJob, done *contract.TierDone) {
	s, p := &h.scrubs, r.part
	s.busy, s.changed = false, true
	s.nextAt = h.NowMs() + done.Bytes*1000/max(h.Config.Tier.ScrubRate, 1)
	lost := done.Failure == contract.TierMissing || done.UnknownKey
	if p != nil && (p.epoch != r.epoch || !p.lead.scrub.active) {
		h.resolve(p, r.kind)
		return
	}
	if done.Failure != contract.TierOK && !lost {
		if h.increaseBackoff(&s.retry); p != nil {
			p.problem = done.Reason
		}
		return
	}
	switch s.retry = (backoff{}); {
	case r.kind == contract.TierCountKeys:
		h.onCounted(done)
	case p != nil:
		h.advancePass(p, r, done)
	case lost && r.point == h.Committed.Backup().Newest.Number:
		h.ReportDamage(r.point, true)
		s.point.wanted = s.point.urgent // until the metadata image shows the damage
		h.increaseBackoff(&s.retry)
	case lost || r.all != s.point.reads || r.purged != s.point.from: // the point or the request has changed
	case done.Purged == 0:
		s.point = pointScrub{}
	default:
		s.point.from = done.Purged
	}
}

func (h *Host) advancePass(p *partitionState, r *runningJob, done *contract.TierDone) {
	x := &p.lead.scrub
	switch {
	case r.offset != x.at: // another pass has begun
		return
	case done.Failure == contract.TierOK:
		x.at = done.Offset
	case r.manifest != p.rep.Pointer.Manifest:
		return
	default:
		if h.requestAudit(p, done.Lost); len(done.Lost) > 0 {
			x.at = done.Lost[0].To
		} else {
			h.increaseBackoff(&h.scrubs.retry)
		}
	}
	if x.at >= min(x.stop, p.rep.Pointer.End) {
		x.at, x.stop, x.stopAfterWrap = p.rep.Pointer.LogStart, x.stopAfterWrap, 0
		x.active = x.at < x.stop
		x.urgent = x.urgent && x.active
	}
}

// onCounted adds a job's result to the object counts by key. While several keys are in use, it schedules the next count
// so that counting averages about one request per second.
func (h *Host) onCounted(done *contract.TierDone) {
	s := &h.scrubs
	if !s.counting {
		return
	}
	for _, k := range done.Keys {
		if i := slices.IndexFunc(s.counts, func(x contract.KeyUse) bool { return x.ID == k.ID }); i >= 0 {
			s.counts[i].Objects += k.Objects
		} else {
			s.counts = append(s.counts, k)
		}
	}
	if s.cursor = done.Cursor; s.cursor != "" {
		return
	}
	s.counting, s.keys, s.countedAt = false, s.counts, h.NowMs()
	var objects int64
	for _, k := range s.keys {
		objects += k.Objects
	}
	if s.countAt == 0 && (len(s.keys) > 1 || len(s.configured) > 1) {
		s.countAt = h.NowMs() + max(h.Config.Tier.IntervalMs, 1000*objects)
	}
}

// keyUses returns the configured keys in order, followed by any other keys that objects are encrypted with.
func (h *Host) keyUses() (list []tiermsg.KeyUse) {
	s := &h.scrubs
	if s.keys == nil {
		return nil
	}
	for _, id := range s.configured {
		list = append(list, tiermsg.KeyUse{ID: id, Configured: true})
	}
	byID := func(a, b contract.KeyUse) int { return cmp.Compare(a.ID, b.ID) }
	for _, k := range slices.SortedFunc(slices.Values(s.keys), byID) {
		if i := slices.Index(s.configured, k.ID); i >= 0 {
			list[i].Objects = k.Objects
		} else {
			list = append(list, tiermsg.KeyUse{ID: k.ID, Objects: k.Objects})
		}
	}
	return list
}
