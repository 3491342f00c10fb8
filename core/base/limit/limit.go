// Package limit scales down the size limits of the broker for tests, and decides at its choice points. A simulated
// cluster has a few partitions and a few kilobytes of data, so with production limits no job would ever need a second
// step, request or buffer.
package limit

// Scale is how many times the limits are halved, plus an optional variant. The zero value keeps the production limits
// and takes no choice.
type Scale uint32

// variantUnit is the place value of the variant in a Scale.
const variantUnit = 32

// Variant returns a Scale that halves only a random half of the limits, and enables a random half of the choice
// points. The number selects both sets, and must be from 1 to 2^26-1.
func (s Scale) Variant(number int) Scale { return s%variantUnit + Scale(number)*variantUnit }

// Of returns a scaled limit, which is at least 1.
func (s Scale) Of(limit int) int {
	if s == 0 {
		return limit
	}
	return int(s.scaled(int64(limit), 1))
}

// minBytes leaves space for the header of a record batch.
const minBytes = 256

// Bytes returns a scaled limit on a number of bytes.
func (s Scale) Bytes(limit int64) int64 {
	if s == 0 {
		return max(limit, minBytes)
	}
	return s.scaled(limit, minBytes)
}

func (s Scale) scaled(limit, least int64) int64 {
	if s < variantUnit || s.mix(uint64(limit), 0)%2 == 0 {
		limit >>= s % variantUnit
	}
	return max(limit, least)
}

// Choice is a choice point: a job boundary at which the broker may take a correct but unusual path, like FoundationDB's
// BUGGIFY.
type Choice uint8

// These are the choice points.
const (
	ShortStep       Choice = iota + 1 // a step handles one item of each long job
	EarlyCheckpoint                   // a log directory starts a checkpoint after an append
	EarlySnapshot                     // a node writes a metadata snapshot
	NewFetchSession                   // a follower abandons its fetch session
	SkipJournal                       // a group commit syncs its logs instead of the journal
	NextJournalPart                   // the journal leaves a part that still has space
)

// Chooses reports whether to take the unusual path. An enabled choice point takes it for a quarter of the values of at,
// which can be any number that differs between the calls.
func (s Scale) Chooses(c Choice, at int64) bool { return s >= variantUnit && s.chosen(c, at) }

func (s Scale) chosen(c Choice, at int64) bool {
	return s.mix(0, c)%2 == 0 && s.mix(uint64(at)+1, c)%4 == 0
}

// mix is a hash function of the variant and its arguments.
func (s Scale) mix(n uint64, c Choice) uint64 {
	const odd = 0x9e3779b97f4a7c15
	h := (uint64(s/variantUnit)<<8 | uint64(c)) * odd
	h = (h ^ h>>32 ^ n) * odd
	return (h ^ h>>32) * odd >> 32
}
