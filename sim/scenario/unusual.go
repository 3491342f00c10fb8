package scenario

import (
	"fmt"
	"math"

	"odradek/core/base/prng"
	"odradek/core/record"
)

// These are the PRNG streams for unusual values and for the start from older metadata.
const (
	forUnusual Purpose = 0x9800
	// ForOlderMetadata decides whether a run ends with older metadata. The next stream is for its operator.
	ForOlderMetadata Purpose = 0x9820
)

// generateUnusualValues makes the workloads of a quarter of the runs use values that are far from the usual ones.
func generateUnusualValues(o *Options) {
	rng := Source(o.Seed, forUnusual)
	if o.Unusual = rng.IntN(4) == 0 && o.Profile.generated() && o.Profile.Name != HalfDead; !o.Unusual {
		return
	}
	switch o.Profile.Name { // Only these profiles have the coordinators that most probes need.
	case Groups, Share:
		o.Probers = true
	case Txns: // its runs with probers are slow
		o.Probers = !o.Txns.OnlyEnds && rng.IntN(2) == 0
	}
	if len(o.Nodes) == 1 && o.Life.MetadataEnd > 0 {
		o.Life.LogStart = Pick[record.Offset](&rng, 1<<31, 1<<32, 1<<53, 1<<62) - record.Offset(Between(&rng, 1, 12))
		o.Life.CleanupPolicy, o.Probers = Pick(&rng, "delete", "compact", "compact,delete"), true
	}
	if o.Probers && len(o.Groups.Teams) == 0 { // The members of a team may need to change their protocol.
		o.set("group.consumer.migration.policy", Pick(&rng, "bidirectional", "upgrade", "downgrade", "disabled"))
	}
	if len(o.Nodes) > 1 && len(o.Clients) > 1 && rng.IntN(2) == 0 {
		// A leader restores the order of a producer's first batches only if they start at sequence 0.
		c := o.lastClient()
		c.FirstSequence, c.InFlight = math.MaxInt32-int32(rng.IntN(20)), 1
	}
}

func (o *Options) unusualLines() []string {
	if !o.Unusual {
		return nil
	}
	return []string{fmt.Sprintf("unusual values log-start=%d", o.Life.LogStart)}
}

// TimestampError returns how far a producer's timestamp is from the true time. In runs with unusual values, a third of
// the records are up to 20 s old or ahead, so that timestamps are out of order within batches and across segments.
func (o *Options) TimestampError(rng *prng.Source) record.UnixMillis {
	if !o.Unusual || rng.IntN(3) > 0 {
		return 0
	}
	return record.UnixMillis(Between(rng, -20_000, 20_000))
}

// EndsWithOlderMetadata reports whether the stopped cluster starts again with an earlier copy of one node's metadata.
func (o *Options) EndsWithOlderMetadata() bool {
	rng := Source(o.Seed, ForOlderMetadata)
	hasStore := o.Tier.Enabled || o.Mirror.Enabled || o.Profile.Name == Iceberg
	isDynamic := o.Voters.First > 0 || o.FirstBoot != ""
	if hasStore || isDynamic || len(o.Topics) == 0 || o.Profile.Name == HalfDead {
		return false
	}
	skipsIDs := o.Life.NextProducer <= math.MaxInt64/2 // no real cluster gets beyond that
	return o.Profile.generated() && skipsIDs && (rng.IntN(5) == 0 || o.Race == RotAtStart)
}

// ProbeFactor returns how many times more requests than usual the probers send. A rare combination of values needs
// many requests against the same state, so half of the runs with unusual values have more.
func (o *Options) ProbeFactor() uint64 {
	if rng := Source(o.Seed, forUnusual+1); o.Unusual && rng.IntN(2) == 0 {
		return 6
	}
	return 1
}
