package demotion

import (
	"fmt"
	"slices"

	"odradek/core/config"
	"odradek/core/image"
	"odradek/core/record"
)

const (
	firstHoldMs   = 30_000 // a demotion ends after this long without bad waits
	longestHoldMs = 16 * 60_000
	relapseMs     = 60 * 60_000 // another demotion within this time doubles the hold
)

// Detector decides which brokers are demoted. Only the active controller has one, and the next one starts empty.
type Detector struct {
	Verdict Verdict

	reports   map[record.NodeID]received
	handovers map[record.NodeID]*handover
	holds     map[record.NodeID]hold
	demoted   []*demoted // oldest first
	overload  *overload  // nil unless demotions for slowness are suspended
}

type received struct {
	*Report     // nil if the broker runs Kafka or an earlier release
	epoch, atMs int64
	fenced      moment // its last heartbeat as a fenced broker
}

// demoted is the state of one demotion.
type demoted struct {
	Demotion
	cause     finding
	sinceMs   int64  // when its latest period of bad waits began
	lastBadMs int64  // when the broker last had a bad wait
	lastBad   string // describes that wait
}

type hold struct{ ms, endedAtMs int64 }

// Change is the result of a review.
type Change struct {
	Ended  *Demotion // the Reason of each one tells why it has ended
	Began  *Demotion // also lists a demotion that now covers more directories
	Undone bool      // a demotion has only moved the waits, so the leaderships must return
}

// Receive records the report in a broker's heartbeat, which may be nil.
func (d *Detector) Receive(nowMs int64, b *image.Broker, r *Report) {
	if d.reports == nil {
		d.reports, d.holds = map[record.NodeID]received{}, map[record.NodeID]hold{}
		d.handovers = map[record.NodeID]*handover{}
	}
	fenced := d.reports[b.ID].fenced
	if b.Fenced {
		fenced = moment{nowMs, true}
	}
	d.reports[b.ID] = received{r, b.Epoch, nowMs, fenced}
	if h := d.handovers[b.ID]; h != nil {
		h.receive(nowMs, r)
	}
}

// review is one call of Detector.Review.
type review struct {
	*Detector
	*survey
	nowMs  int64
	img    *image.Image
	cfg    *config.Node
	change Change
}

// Review updates the verdict.
func (d *Detector) Review(nowMs int64, img *image.Image, cfg *config.Node) Change {
	r := &review{Detector: d, survey: d.takeSurvey(nowMs, img, cfg), nowMs: nowMs, img: img, cfg: cfg}
	d.endHandovers(nowMs, img.Offset())
	for _, k := range d.demoted {
		r.follow(k)
	}
	r.endEach(r.reasonToEnd)
	r.followOverload()
	if cfg.DemotionEnabled && r.coverage == complete {
		r.checkRemedies()
		r.demoteStalled()
		r.demoteSlow()
	}
	d.Verdict = Verdict{Demoted: r.list(),
		Compare: cfg.DemotionEnabled && r.coverage != mixed && len(r.brokers) > 1 &&
			slices.ContainsFunc(r.disks.all, func(m measurement) bool { return r.Suspects(m.Waits) })}
	if d.overload != nil {
		d.Verdict.Overload = new(d.overload.Overload)
	}
	return r.change
}

// list returns a copy of the current demotions.
func (d *Detector) list() (list *Demotion) {
	for _, k := range slices.Backward(d.demoted) {
		list = list.with(k.Demotion)
	}
	return list
}

func (d *Detector) find(id record.NodeID) *demoted {
	if i := slices.IndexFunc(d.demoted, func(k *demoted) bool { return k.Broker == id }); i >= 0 {
		return d.demoted[i]
	}
	return nil
}

// follow restarts the hold after a bad wait, and keeps the reason current.
func (r *review) follow(k *demoted) {
	leftS := (k.lastBadMs+r.holds[k.Broker].ms-r.nowMs)/1000 + 1
	switch bad, shared := r.badWaits(k.Broker); {
	case len(bad) > 0:
		if r.nowMs-k.lastBadMs > r.StallMs {
			k.sinceMs = r.nowMs
		}
		k.lastBadMs, k.lastBad = r.nowMs, describe(bad)
		k.Reason = k.lastBad
	case len(shared) > 0:
		k.Reason = fmt.Sprintf("%s, but so are the other brokers, and the demotion ends in %d s", describe(shared),
			leftS)
	case r.isOnline(k.Broker):
		k.Reason = fmt.Sprintf("its waits are normal again, and must stay so for %d s (last problem: %s)", leftS,
			k.lastBad)
	default:
		k.Reason = fmt.Sprintf("it is offline (last problem: %s)", k.lastBad)
	}
	k.Stalled = r.isStalled(k.Broker)
}

func (r *review) reasonToEnd(k *demoted) string {
	switch b, ok := r.img.Broker(k.Broker); {
	case !ok || b.Epoch != k.Epoch:
		return "the broker has restarted, or is unregistered"
	case !r.cfg.DemotionEnabled:
		return config.DemotionEnableKey + " is false"
	case r.coverage == mixed: // such a leader would keep proposing the follower
		return "a broker runs Apache Kafka or an earlier release"
	case r.nowMs-k.lastBadMs < r.holds[b.ID].ms:
		return ""
	case b.Fenced:
		return "the broker is fenced"
	}
	return "its waits are normal again"
}

// demoteStalled demotes each stalled broker.
func (r *review) demoteStalled() {
	for _, b := range r.brokers {
		if !r.isStalled(b.ID) {
			continue
		}
		found := r.findings(b.ID)
		if worstOf(found).condition == Stalled && r.extends(b, found) && r.secureStalled(b.ID) {
			r.begin(b, found)
		}
	}
}

// demoteSlow demotes one slow broker at a time, so that checkRemedies can judge the result.
func (r *review) demoteSlow() {
	b, found := r.outlier(r.list())
	if b == nil {
		return
	}
	awaitsResult := slices.ContainsFunc(r.demoted, func(k *demoted) bool { return !k.Stalled && k.Broker != b.ID })
	switch {
	case r.overload != nil:
		r.overload.Overload = Overload{b.ID, describe(found)}
	case awaitsResult || !r.extends(b, found):
	default:
		switch r.Secure(r.nowMs, b.ID, r.cfg) {
		case Ready:
			r.begin(b, found)
		case Expired: // the demotion would lose records
			r.suspend(worstOf(found).ms)
		}
	}
}

// extends reports whether findings concern replicas that are not demoted yet.
func (r *review) extends(b *image.Broker, found []finding) bool {
	k := r.find(b.ID)
	return k == nil || !slices.Equal(k.Dirs, affectedDirs(b, found, &k.Demotion))
}

func (r *review) begin(b *image.Broker, found []finding) {
	k := r.find(b.ID)
	if k == nil {
		k = &demoted{Demotion: Demotion{Broker: b.ID, Epoch: b.Epoch, Dirs: affectedDirs(b, found, nil)},
			cause: worstOf(found), sinceMs: r.nowMs}
		r.demoted = append(r.demoted, k)
		r.startHold(b.ID)
	}
	k.Dirs, k.Stalled = affectedDirs(b, found, &k.Demotion), r.isStalled(b.ID)
	k.Reason, k.lastBad, k.lastBadMs = describe(found), describe(found), r.nowMs
	r.change.Began = r.change.Began.with(k.Demotion)
}

// endEach ends the demotions for which there is a reason.
func (r *review) endEach(reason func(*demoted) string) {
	var kept []*demoted
	for _, k := range r.demoted {
		why := reason(k)
		if why == "" {
			kept = append(kept, k)
			continue
		}
		k.Reason = why
		r.change.Ended = r.change.Ended.with(k.Demotion)
		r.endHold(k.Broker)
	}
	r.demoted = kept
}

func (r *review) startHold(id record.NodeID) {
	h := r.holds[id]
	if r.nowMs-h.endedAtMs > relapseMs {
		h.ms = 0
	}
	r.holds[id] = hold{ms: min(max(2*h.ms, firstHoldMs), longestHoldMs)}
}

func (r *review) endHold(id record.NodeID) { r.holds[id] = hold{r.holds[id].ms, r.nowMs} }
