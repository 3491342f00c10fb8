package clocks

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
)

// Poll holds the clock that each broker has last reported to the active controller. The zero value is empty.
type Poll struct{ readings map[record.NodeID]reading }

type reading struct {
	atMs     int64 // on the controller's monotonic clock
	hasClock bool  // Apache Kafka and earlier releases report none
	originMs int64 // see originOf
}

func (p *Poll) record(broker record.NodeID, r reading) {
	if p.readings == nil {
		p.readings = map[record.NodeID]reading{}
	}
	p.readings[broker] = r
}

// Compare updates the View of the active controller self, whose own clock counts once. A fenced broker counts only if
// it has reported within sessionMs, because its clock may have been corrected while it was down.
func (p *Poll) Compare(v *View, img *image.Image, self record.NodeID, now contract.Now, sessionMs int64) {
	origins := []int64{originOf(now.Wall, now)}
	var awaited, down, clockless int
	for b := range img.Brokers() {
		r, heard := p.readings[b.ID]
		current := heard && (!b.Fenced || monoMs(now)-r.atMs < sessionMs)
		switch {
		case b.ID == self:
		case current && r.hasClock:
			origins = append(origins, r.originMs)
		case !b.Ours() || heard && !r.hasClock:
			clockless++
		case b.Fenced:
			down++
		default:
			awaited++
		}
	}
	median, supporters := majority(origins)
	// If the only other brokers are down, one of them may be the one with the right clock. In a cluster with brokers
	// that report no clock, waiting for them could stop retention for the rest of a migration.
	expectsClocks := awaited > 0 || down > 0 && clockless == 0
	switch {
	case len(origins) == 1 && !expectsClocks:
		v.adopt(Alone, 0)
	case supporters > 1 && 2*supporters > len(origins)+awaited:
		v.adopt(Agreed, median)
	case len(origins) == 1 || awaited > 0:
		v.adopt(Awaited, 0)
	default:
		v.adopt(Disputed, 0)
	}
	v.Controller, v.ControllerAheadMs = self, v.AheadMs(now)
}

// majority sorts the clocks, and returns their median and the number of clocks that agree with it.
func majority(origins []int64) (median int64, supporters int) {
	slices.Sort(origins)
	median = origins[(len(origins)-1)/2]
	for _, origin := range origins {
		if agree(origin, median) {
			supporters++
		}
	}
	return median, supporters
}
