package share

// These are the header names of a dead-letter record (KIP-1191). The header values are text.
const (
	HeaderPrefix        = "__dlq.errors."
	HeaderTopic         = HeaderPrefix + "topic"
	HeaderPartition     = HeaderPrefix + "partition"
	HeaderOffset        = HeaderPrefix + "offset"
	HeaderGroup         = HeaderPrefix + "group"
	HeaderDeliveryCount = HeaderPrefix + "delivery.count"
	HeaderMessage       = HeaderPrefix + "message"
)

// DeadRange is a range of records that must be written to the dead-letter topic.
type DeadRange struct {
	Range
	Count int16
	Cause Cause
}

// Message returns Kafka's value of HeaderMessage.
func (d *DeadRange) Message() string {
	if d.Cause == Exhausted {
		return "Offset delivery count exceeded the threshold."
	}
	return "Offset rejected by client."
}

// DeadRanges returns the lowest ranges whose stored state is Archiving. It returns at most limit ranges.
func (p *Partition) DeadRanges(limit int) (ranges []DeadRange) {
	for i := 0; p.archiving && i < len(p.spans) && len(ranges) < limit; i++ {
		if s := &p.spans[i]; s.is(Archiving) {
			ranges = append(ranges, DeadRange{s.Range, s.count, s.cause})
		}
	}
	p.archiving = len(ranges) > 0
	return ranges
}

// Archive moves the Archiving records of a range to Archived.
func (p *Partition) Archive(offsets Range) {
	p.updateRange(offsets, func(s *status) {
		if s.is(Archiving) {
			p.queueChange(s, Archived, s.cause)
		}
	})
}
