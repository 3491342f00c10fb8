package demotion

import (
	"fmt"
	"slices"

	"odradek/core/record"
)

// A broker that is slow because of its clients looks like a broken one. The difference shows after a demotion: the
// waits follow the leaderships. The controller then undoes the demotion, and tries no other one while the load lasts.

// allBrokers is the key of the suspension in Detector.holds. It has a hold like a demotion.
const allBrokers = record.NoNode

// overload is the state of a suspension.
type overload struct {
	Overload
	lastBadMs int64
	waitMs    int32 // that the load has caused
}

// stallMarginMs is added to the threshold of a stall, because the load can reach a device that has not shown its speed.
func (o *overload) stallMarginMs() int64 {
	if o == nil {
		return 0
	}
	return min(2*int64(o.waitMs), firstHoldMs)
}

// checkRemedies undoes the demotions if a demoted broker has recovered, and another one waits in its place.
func (r *review) checkRemedies() {
	for _, k := range r.demoted {
		if heir, ms := r.heirOf(k); heir != record.NoNode {
			why := fmt.Sprintf("the waits have moved from broker %d to broker %d, so their cause is load", k.Broker,
				heir)
			r.endEach(func(k *demoted) string {
				if k.Stalled {
					return ""
				}
				return why
			})
			r.change.Undone = true
			r.suspend(ms)
			return
		}
	}
}

// heirOf returns a broker that has taken over the waits of a demoted one, and its wait. It returns NoNode otherwise.
func (r *review) heirOf(k *demoted) (record.NodeID, int32) {
	kind := &r.links
	if k.cause.disk != nil {
		kind = &r.disks
	}
	relievedMs := kind.waitOf(k.Broker, func(w Waits) int32 { return w.RecentMs })
	for _, b := range r.brokers {
		ms := kind.waitOf(b.ID, func(w Waits) int32 { return min(w.MedianMs, w.RecentMs) })
		// Before the demotion, all other waits were below a quarter of its cause.
		hasRisen := ms != never && int64(ms) >= min(int64(k.cause.ms)/(outlierFactor-1), r.SlowMs)
		other := r.find(b.ID)
		beganLater := other == nil || other.sinceMs > k.sinceMs+ThresholdsOf(r.cfg).StallMs
		bothWork := !k.Stalled && !r.isStalled(b.ID)
		hasMoved := hasRisen && ms/outlierFactor >= max(relievedMs, 1)
		if hasMoved && beganLater && bothWork {
			return b.ID, ms
		}
	}
	return record.NoNode, 0
}

func (r *review) suspend(waitMs int32) {
	if r.overload == nil {
		r.overload = &overload{Overload: Overload{Broker: record.NoNode}}
		r.startHold(allBrokers)
	}
	r.overload.lastBadMs, r.overload.waitMs = r.nowMs, max(r.overload.waitMs, waitMs)
}

// followOverload ends the suspension once no broker has been slow for its hold.
func (r *review) followOverload() {
	if r.overload == nil {
		return
	}
	r.overload.Overload = Overload{Broker: record.NoNode}
	isSlow := func(m measurement) bool {
		c, _ := r.Classify(m.Waits, 0)
		return c == Slow
	}
	if slices.ContainsFunc(r.disks.all, isSlow) || slices.ContainsFunc(r.links.all, isSlow) {
		r.overload.lastBadMs = r.nowMs
	}
	if r.nowMs-r.overload.lastBadMs >= r.holds[allBrokers].ms || !r.cfg.DemotionEnabled {
		r.overload = nil
		r.endHold(allBrokers)
	}
}
