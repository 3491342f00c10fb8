package evidence

import (
	"cmp"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/record"
)

// Point is the end of a batch of the metadata log. The zero value is the start of an empty log.
type Point struct {
	End   record.Offset
	Epoch record.Epoch
	Time  record.UnixMillis // when the leader appended the batch
}

// After reports whether a log that ends at this point is more recent than one that ends at other.
func (p Point) After(other Point) bool {
	return cmp.Or(cmp.Compare(p.Epoch, other.Epoch), cmp.Compare(p.End, other.End)) > 0
}

// Position describes a node's metadata log. The node sends it to a controller in each Fetch, Vote and BeginQuorumEpoch
// request.
type Position struct {
	Committed, Last Point
	// Receiver is the incarnation of the receiving controller's latest registration in the sender's log. Directory is
	// the Fingerprint in that registration. Both are zero if the log has no such registration.
	Receiver  record.UUID
	Directory int16
	Abstains  bool // the sender does not vote, although it may be in the voter set
	// OtherVoters is set if the sender's voter set has a voter other than the receiver.
	OtherVoters bool
	// VotedAfterLoss is set if the operator has made the sender vote although its disk was lost or restored. It is
	// cleared when the sender has caught up.
	VotedAfterLoss bool
	// Origin is the timestamp of the log's first batch, which identifies the log. It is zero unless the sender knows
	// that batch to be committed. Releases up to 0.5.0 neither send nor read it.
	Origin record.UnixMillis
}

// Append encodes the position.
func (p *Position) Append(dst []byte) []byte {
	for _, at := range []Point{p.Committed, p.Last} {
		dst = appendInts(dst, int64(at.End), int64(at.Epoch), int64(at.Time))
	}
	dst = appendInts(append(dst, p.Receiver[:]...), int64(p.Directory),
		flags(p.Abstains, p.OtherVoters, p.VotedAfterLoss))
	if p.Origin == 0 {
		return dst
	}
	return appendInts(dst, int64(p.Origin))
}

// ParsePosition decodes a position. It returns false if data is empty or malformed.
func ParsePosition(data []byte) (p Position, ok bool) {
	r := reader{rest: data}
	for _, at := range []*Point{&p.Committed, &p.Last} {
		*at = Point{record.Offset(r.int()), record.Epoch(r.int()), record.UnixMillis(r.int())}
	}
	p.Receiver, p.Directory = r.uuid(), int16(r.int())
	r.flags(&p.Abstains, &p.OtherVoters, &p.VotedAfterLoss)
	if r.more() {
		p.Origin = record.UnixMillis(r.int())
	}
	return p, !r.bad
}

// PositionIn returns the position in the tagged fields of a request.
func PositionIn(tags *kmsg.Tags) (Position, bool) { return ParsePosition(tagged(tags)) }
