package scenario

import (
	"fmt"

	"odradek/core/contract"
)

const (
	forDisks   Purpose = 0x1100 // of the options
	ForShifter Purpose = 0x1101
)

// DiskOptions say how a world's replicas move between directories, rot, and are scrubbed.
type DiskOptions struct {
	Every   Time  // longest time between two doings of the shifter; 0: there is none
	Rate    int64 // of copies between directories, in bytes a second; 0: no bound
	ScrubMs int64 // 0: as long as by default, so never
	Rots    bool  // the shifter has batches rot, too
	Aims    bool  // blows are aimed at handovers, and at what a follower has not claimed yet
}

func (d *DiskOptions) lines() []string {
	if d.Every == 0 {
		return nil
	}
	return []string{fmt.Sprintf("log directory settings: move-interval<=%s move-throttle=%d "+
		"corruption-scan-interval-ms=%d corrupt-data=%t targeted-faults=%t", d.Every, d.Rate, d.ScrubMs,
		d.Rots, d.Aims)}
}

// drawDisks gives one world of so many its shifter.
func drawDisks(o *Options, oneOf int) {
	rng := Source(o.Seed, forDisks)
	if rng.IntN(oneOf) > 0 {
		return
	}
	d := DiskOptions{Every: Pick(&rng, o.Safety/20, o.Safety/5), Rate: Pick[int64](&rng, 0, 0, 4000, 50_000),
		Rots: rng.IntN(2) == 0 || o.Dirs == 1, Aims: rng.IntN(2) == 0}
	if d.Rate > 0 {
		o.Node = append(o.Node, contract.KeyValue{Key: "replica.alter.log.dirs.io.max.bytes.per.second",
			Value: fmt.Sprint(d.Rate)})
	}
	if d.Rots {
		d.ScrubMs = 2592 // so that it is a whole number of 1E-5 days
		o.Node = append(o.Node, contract.KeyValue{Key: "log.scrub.days", Value: "0.00003"})
	}
	if t := &o.Topics[0]; d.Rots && d.Aims && o.Profile.spec().rotsTails && t.Replicas > 1 {
		t.MinInsync, o.Eligible = t.Replicas, true // see aimAtTail
	}
	o.Disks = d
}
