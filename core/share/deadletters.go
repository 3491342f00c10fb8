package share

// The headers of a dead letter (KIP-1191). Their values are text.
const (
	HeaderPrefix        = "__dlq.errors."
	HeaderTopic         = HeaderPrefix + "topic"
	HeaderPartition     = HeaderPrefix + "partition"
	HeaderOffset        = HeaderPrefix + "offset"
	HeaderGroup         = HeaderPrefix + "group"
	HeaderDeliveryCount = HeaderPrefix + "delivery.count"
	HeaderMessage       = HeaderPrefix + "message"
)

// DeadRange is a range of records that need dead letters.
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

// DeadRanges returns up to limit of the lowest ranges that are stored as Archiving.
func (p *Partition) DeadRanges(limit int) (ranges []DeadRange) {
	for i := 0; p.archiving && i < len(p.spans) && len(ranges) < limit; i++ {
		if s := &p.spans[i]; s.is(Archiving) {
			ranges = append(ranges, DeadRange{s.Range, s.count, s.cause})
		}
	}
	p.archiving = len(ranges) > 0
	return ranges
}

// Archive finishes the Archiving records of a range.
func (p *Partition) Archive(offsets Range) {
	p.change(offsets, func(s *status) {
		if s.is(Archiving) {
			p.propose(s, Archived, s.cause)
		}
	})
}
