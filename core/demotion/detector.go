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

// Detector decides which broker is demoted. Only the active controller has one, and the next one starts empty.
type Detector struct {
	Verdict Verdict

	reports   map[record.NodeID]received
	holds     map[record.NodeID]hold
	lastBadMs int64  // when the demoted broker last had a bad wait
	lastBad   string // describes that wait
}

type received struct {
	*Report     // nil if the broker runs Kafka or an earlier release
	epoch, atMs int64
	fenced      moment // its last heartbeat as a fenced broker
}

type hold struct{ ms, endedAtMs int64 }

// Change is the result of a review. A new outlier ends one demotion and begins another.
type Change struct {
	Ended *Demotion
	Why   string    // why it has ended
	Began *Demotion // also set if a demotion now covers more directories
}

// Receive records the report in a broker's heartbeat, which may be nil.
func (d *Detector) Receive(nowMs int64, b *image.Broker, r *Report) {
	if d.reports == nil {
		d.reports, d.holds = map[record.NodeID]received{}, map[record.NodeID]hold{}
	}
	fenced := d.reports[b.ID].fenced
	if b.Fenced {
		fenced = moment{nowMs, true}
	}
	d.reports[b.ID] = received{r, b.Epoch, nowMs, fenced}
}

// Review updates the verdict.
func (d *Detector) Review(nowMs int64, img *image.Image, cfg *config.Node) (c Change) {
	s := d.survey(nowMs, img, cfg)
	d.followDemoted(nowMs, s)
	if why := d.reasonToEnd(nowMs, img, cfg, s); why != "" {
		c.Ended, c.Why = d.end(nowMs), why
	}
	current := d.Verdict.Demoted
	if cfg.DemotionEnabled && s.coverage == complete {
		if next := s.outlier(current); next != nil && !next.Same(current) {
			if current != nil && !current.Of(next.Broker) {
				c.Ended, c.Why = d.end(nowMs), "another broker is worse"
			}
			d.begin(nowMs, next)
			c.Began = next
		}
	}
	d.Verdict.Compare = cfg.DemotionEnabled && s.coverage != mixed && len(s.brokers) > 1 &&
		slices.ContainsFunc(s.disks, func(m measurement) bool { return s.Suspects(m.Waits) })
	return c
}

// followDemoted restarts the hold after a bad wait, and keeps the reason current.
func (d *Detector) followDemoted(nowMs int64, s *survey) {
	if d.Verdict.Demoted == nil {
		return
	}
	next := *d.Verdict.Demoted
	switch bad := s.badWaits(next.Broker); {
	case len(bad) > 0:
		d.lastBadMs, d.lastBad = nowMs, describe(bad)
		next.Reason = d.lastBad
	case slices.ContainsFunc(s.brokers, func(b *image.Broker) bool { return b.ID == next.Broker }):
		next.Reason = fmt.Sprintf("its waits are normal again, and must stay so for %d s (last problem: %s)",
			(d.lastBadMs+d.holds[next.Broker].ms-nowMs)/1000+1, d.lastBad)
	default:
		next.Reason = fmt.Sprintf("it is offline (last problem: %s)", d.lastBad)
	}
	d.Verdict.Demoted = &next
}

func (d *Detector) reasonToEnd(nowMs int64, img *image.Image, cfg *config.Node, s *survey) string {
	current := d.Verdict.Demoted
	if current == nil {
		return ""
	}
	switch b, ok := img.Broker(current.Broker); {
	case !ok || b.Epoch != current.Epoch:
		return "the broker has restarted, or is unregistered"
	case !cfg.DemotionEnabled:
		return config.DemotionEnableKey + " is false"
	case s.coverage == mixed: // such a leader would keep proposing the demoted follower
		return "a broker runs Apache Kafka or an earlier release"
	case nowMs-d.lastBadMs < d.holds[b.ID].ms:
		return ""
	case b.Fenced:
		return "the broker is fenced"
	}
	return "its waits are normal again"
}

func (d *Detector) begin(nowMs int64, next *Demotion) {
	if d.Verdict.Demoted == nil {
		h := d.holds[next.Broker]
		if nowMs-h.endedAtMs > relapseMs {
			h.ms = 0
		}
		d.holds[next.Broker] = hold{ms: min(max(2*h.ms, firstHoldMs), longestHoldMs)}
	}
	d.Verdict.Demoted, d.lastBadMs, d.lastBad = next, nowMs, next.Reason
}

func (d *Detector) end(nowMs int64) *Demotion {
	ended := d.Verdict.Demoted
	d.holds[ended.Broker] = hold{d.holds[ended.Broker].ms, nowMs}
	d.Verdict.Demoted = nil
	return ended
}
