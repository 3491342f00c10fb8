package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"odradek/bench/cell"
)

// Recommendation holds the best measured producer settings for a latency budget.
type Recommendation struct {
	Budget time.Duration `json:"latency_budget_ns"`
	Reason []string      `json:"reason"` // sentences
	// The other fields are empty if no settings meet the budget.
	Cell       string `json:"cell,omitempty"`
	Java       string `json:"java,omitempty"`
	Librdkafka string `json:"librdkafka,omitempty"`
}

const (
	similarSize   = 1.05 // settings whose bytes per record are within this factor count as equally small
	recordFraming = 9    // the typical bytes that a batch adds to each value
)

// Recommend selects the settings that send the fewest bytes per record, among those whose p99 latency is within the
// budget. If several are about equally small, it selects the one with the lowest latency.
func (r *Results) Recommend(budget time.Duration) *Recommendation {
	out := &Recommendation{Budget: budget}
	measured := r.comparableProducers()
	if len(measured) == 0 {
		out.Reason = []string{"No settings can be recommended, because no producer sustained a fixed rate for long " +
			"enough to measure its p99 latency.",
			"Run workloads with mode=client, acks=all and a rate that the broker sustains, or raise --length."}
		return out
	}
	slices.SortStableFunc(measured, func(a, b *Summary) int { return cmp.Compare(a.p99(), b.p99()) })
	within := slices.DeleteFunc(slices.Clone(measured), func(s *Summary) bool { return s.p99() > budget.Seconds()*1e3 })
	if len(within) == 0 {
		out.Reason = []string{"None of the measured settings meets this budget.",
			fmt.Sprintf("The lowest p99 latency was %s ms, for %s.", Digits(measured[0].p99()), measured[0].ID)}
		return out
	}
	smallest := slices.MinFunc(within, func(a, b *Summary) int { return cmp.Compare(a.wire(), b.wire()) }).wire()
	best := within[slices.IndexFunc(within, func(s *Summary) bool { return s.wire() <= smallest*similarSize })]
	out.Reason = []string{
		fmt.Sprintf("At %s records per second, %d of %d measured settings met the budget.", Digits(best.Cell.Rate),
			len(within), len(measured)),
		fmt.Sprintf("These send the least data (within 5%%): %s bytes per %d-byte record, with a p99 latency of %s ms.",
			Digits(best.wire()), best.Cell.Record, Digits(best.p99()))}
	if linger := neededLinger(best.Cell); linger < best.Cell.Linger {
		out.Reason = append(out.Reason, fmt.Sprintf("A batch fills within %v at this rate, so that replaces the "+
			"measured linger time of %v.", linger, best.Cell.Linger))
	}
	out.Cell = best.ID
	out.Java, out.Librdkafka = best.properties()
	return out
}

// p99 returns the p99 produce latency of all runs together, in milliseconds. A median of runs would hide a slow run.
func (s *Summary) p99() float64 { return percentile(s.due, 99) }

func (s *Summary) wire() float64 { return s.Metrics["wire_per_record"].Median }

// comparableProducers returns the largest set of cells that differ only in batch size, linger and codec. It considers
// only durable writes that kept up with their rate.
func (r *Results) comparableProducers() (largest []*Summary) {
	byWorkload := map[cell.Cell][]*Summary{}
	for _, s := range r.Cells {
		c := s.Cell
		if c.Mode != cell.Client || !c.Open() || c.Acks != -1 || c.Relaxed || s.Behind() || s.Unanswered > 0 ||
			len(s.Errors) > 0 || math.IsNaN(s.p99()) {
			continue
		}
		c.Batch, c.Linger, c.Codec = 0, 0, ""
		byWorkload[c] = append(byWorkload[c], s)
		if len(byWorkload[c]) > len(largest) {
			largest = byWorkload[c]
		}
	}
	return largest
}

// neededLinger limits the linger time of a cell to the time in which its batches fill. The measured latency does not
// include the rest, but a batch that stays partial waits for it: at a lower rate, with keys, or whenever librdkafka
// switches to another partition.
func neededLinger(c cell.Cell) time.Duration {
	rate := c.Rate / float64(c.Producers)
	if c.Keys {
		rate /= float64(c.Partitions)
	}
	seconds := float64(c.Batch) / float64(c.Record+recordFraming) / rate
	return min(c.Linger, time.Duration(math.Ceil(seconds*1e3))*time.Millisecond)
}

// properties returns the settings of a cell as client properties.
func (s *Summary) properties() (java, librdkafka string) {
	c := s.Cell
	common := fmt.Sprintf("acks=all\ncompression.type=%s\nlinger.ms=%d\n", c.Codec, neededLinger(c).Milliseconds())
	size := fmt.Sprintf("batch.size=%d\n", c.Batch)
	switch {
	case c.Batch == 0:
		return common + size, common + "batch.num.messages=1\n"
	case c.Codec == "none":
		return common + size, common + size
	}
	// Java appends a record only if its uncompressed size fits behind the compressed records.
	compressed := min(float64(c.Batch)*s.wire()/float64(c.Record+recordFraming)+float64(c.Record), float64(c.Batch))
	return fmt.Sprintf("%s# Java counts compressed bytes. This is about %d bytes before compression.\nbatch.size=%d\n",
		common, c.Batch, int(math.Ceil(compressed/256))*256), common + size
}

// Title returns the heading of the recommendation.
func (r *Recommendation) Title() string {
	return fmt.Sprintf("Producer settings for a p99 latency budget of %v", r.Budget)
}

// String formats the recommendation for a terminal.
func (r *Recommendation) String() string {
	text := r.Title() + " (--latency-budget)\n"
	for _, sentence := range r.Reason {
		text += sentence + "\n"
	}
	if r.Cell != "" {
		text += "\n# Java\n" + r.Java + "\n# librdkafka\n" + r.Librdkafka
	}
	return text
}
