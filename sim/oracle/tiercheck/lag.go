package tiercheck

import (
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/sim/mark"
	"odradek/sim/oracle"
)

// Lag specifies how long a leader must delay the upload of a closed segment. The upload may start when the segment is
// Ms milliseconds old, or when Bytes bytes follow it in the log. A negative limit is never reached. The zero value
// means no delay.
type Lag struct{ Ms, Bytes int64 }

// checkLag verifies that no upload starts before its lag has passed (oracle O7).
func (c *Checker) checkLag(s *oracle.Step) {
	for i := 0; c.Lag != (Lag{}) && i < len(s.Effects.Jobs); i++ {
		job := &s.Effects.Jobs[i]
		if job.Kind != contract.JobTier || job.Tier.Kind != contract.TierUpload {
			continue
		}
		// If leaders have diverged, the model does not describe the segments of every leader.
		if l := c.byID[job.Tier.Stream]; l != nil && !c.exempt(l.Forked(), mark.ExemptForkedLog) {
			for _, r := range job.Tier.Ranges {
				c.checkDue(l, r, s.Wall)
			}
		}
	}
}

func (c *Checker) checkDue(l *Log, r contract.OffsetRange, now record.UnixMillis) {
	var after int64
	for _, b := range l.All {
		if b.BaseOffset >= r.To {
			after += int64(b.Size)
		} else if b.MaxTimestamp > now {
			return // as in Kafka, a segment with a timestamp in the future does not wait
		}
	}
	c.run.Reach(mark.TierLagged)
	for _, b := range l.Committed[l.IndexOf(r.From):l.IndexOf(r.To)] {
		age := int64(now - b.MaxTimestamp)
		if (c.Lag.Ms < 0 || age < c.Lag.Ms) && (c.Lag.Bytes < 0 || after < c.Lag.Bytes) {
			c.fail("O7", l, "the upload of offsets %d to %d starts although they are %d ms old and have %d bytes "+
				"after them; the lag is %+v", r.From, r.To, age, after, c.Lag)
		}
	}
}
