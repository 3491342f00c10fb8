package mirroring

import (
	"cmp"
	"fmt"
	"slices"

	"odradek/core/record"
)

// Before each copy attempt, the copier fetches the end of the local log from the source again and compares it.

// A comparison covers at least tailBatches batches and tailBytes bytes, if the last compareWindowSize offsets have
// that many.
const (
	tailBatches = 2
	tailBytes   = 16 << 10
)

// tail holds the last local records of a partition during a comparison.
type tail struct {
	digests []digest
	start   record.Offset // the first offset that digests covers
	from    record.Offset // the offset at which the comparison began
	matched bool          // the source has one of the records
}

// beginComparing chooses how much of the tail to compare. The last batch is enough if the source will also validate its
// leader epoch, as after a lost connection.
func (p *partitionCopy) beginComparing() {
	batches, bytes := tailBatches, tailBytes
	if p.endEpoch != record.NoEpoch && !p.sourceID.IsZero() {
		batches, bytes = 1, 0
	}
	p.phase, p.tail.start = comparing, p.next
	previous := record.NoOffset
	for _, d := range slices.Backward(p.tail.digests) {
		if d.base == previous || d.marker {
			continue
		}
		previous, batches, bytes = d.base, batches-1, bytes-int(d.batchBytes)
		if batches <= 0 && bytes <= 0 {
			p.next = max(p.next, d.base)
			break
		}
	}
	p.tail.from = p.next
}

// compareWithTail compares fetched source records with the last local records, and stops the topic if they differ. It
// skips offsets that compaction has removed from either log.
func (c *Copier) compareWithTail(p *partitionCopy, batches []record.Batch) {
	for i := range batches {
		b := &batches[i]
		sourceDigests, _ := appendDigests(nil, b, span{p.next, p.local.end}, c.cfg.Codec)
		for _, d := range sourceDigests {
			at, found := slices.BinarySearchFunc(p.tail.digests, d.offset,
				func(local digest, offset record.Offset) int { return cmp.Compare(local.offset, offset) })
			if found && p.tail.digests[at].sum != d.sum {
				c.stop(p, differsReason(p.partition, d.offset))
				return
			}
			p.tail.matched = p.tail.matched || found && !d.marker
		}
		if b.NextOffset() >= p.local.end {
			c.endComparison(p, b)
			return
		}
		p.setFetchOffset(max(p.next, b.NextOffset()), record.NoEpoch)
	}
}

func differsReason(p partition, offset record.Offset) string {
	return fmt.Sprintf("the record at offset %d of %v differs%s", offset, p, divergedHint)
}

// mayBeRecreated reports whether a source without topic IDs has offsets again that it had deleted. Only a common record
// can then show that it is the same topic, whose new leader has missed the deletion.
func (p *partitionCopy) mayBeRecreated() bool {
	return p.sourceID.IsZero() && p.source.start < p.local.start
}

func (p *partitionCopy) earlierStartReason() string {
	return fmt.Sprintf("the source's log of %v starts at offset %d again, after it had started at %d", p.partition,
		p.source.start, p.local.start)
}

// endComparison decides how to continue after the source's batch that reaches the local log end.
func (c *Copier) endComparison(p *partitionCopy, last *record.Batch) {
	switch {
	case p.tail.matched:
	case p.tail.from > p.tail.start:
		p.tail.from = p.tail.start
		p.setFetchOffset(p.tail.from, record.NoEpoch)
		return
	case p.mayBeRecreated():
		c.stop(p, p.earlierStartReason()+divergedHint)
		return
	case p.sourceID.IsZero() && !p.audit.precedes(p.attempt): // nothing shows yet that it is the same topic
		c.requestAudit(p)
		return
	}
	if last.NextOffset() == p.local.end && last.Count > 0 && p.endEpoch == record.NoEpoch {
		p.endEpoch = max(last.LeaderEpoch, record.NoEpoch)
	}
	p.beginCopying() // later batches are fetched again, so that the source validates the epoch
}
