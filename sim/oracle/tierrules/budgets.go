package tierrules

import "odradek/core/contract"

// The rules in this file bound the cost of work that is safe at any time. They leave its schedule to the broker.

const (
	// maxRepeats is how often in a row a leader may repeat a successful job with the same input.
	maxRepeats = 3
	// checksPerPeriod is how much more often than necessary a broker may read the owner object.
	checksPerPeriod = 4
)

// limitRepeats fails the run if a leader keeps repeating a job that has already succeeded.
func (c *Checker) limitRepeats(j *job) {
	last := &j.part.lead.last[j.Kind]
	if last.id != 0 && last.Pointer == j.Pointer && last.Offset == j.Offset && last.Point == j.Point {
		j.repeats = last.repeats + 1
	}
	c.require(j.repeats <= maxRepeats, j, "a leader does not keep repeating work that has succeeded")
}

func (c *Checker) mayCheck(j *job) {
	o := &c.owner
	j.claimed = c.img.TierStore().Claimed
	last, failedAt := c.last[contract.TierCheck].started, c.deadlines.failedAt
	recovers := o.suspect || failedAt != 0 && last < failedAt+2*c.cfg.BackoffMaxMs
	c.require(!o.checked || recovers || c.now <= c.deadlines.ownedAt ||
		(c.now-last)*checksPerPeriod >= min(c.watchMs(), 1000), j, "an owner does not read the owner object in a loop")
}
