package share

import (
	"math"
	"slices"

	"odradek/core/errcode"
	"odradek/core/record"
)

// AckType is an acknowledgement type. The values are the same as in Kafka.
type AckType int8

// These are the acknowledgement types. AckTypes is the number of types.
const (
	AckGap AckType = iota
	AckAccept
	AckRelease
	AckReject
	AckRenew
	AckTypes
)

// Ack acknowledges a range of offsets.
type Ack struct {
	Range
	Type AckType
}

// MaxAcks is the largest number of ranges that one request can acknowledge.
const MaxAcks = 1 << 16

// AppendAcks appends an acknowledgement batch of a request to acks. A batch has either one type for all of its offsets,
// or one type per offset. AppendAcks returns false if the batch is malformed, begins below the last offset of the
// previous batch, or exceeds MaxAcks.
func AppendAcks(acks []Ack, first, last int64, types []int8, mayRenew bool) ([]Ack, bool) {
	previous := int64(-1)
	if len(acks) > 0 {
		previous = int64(acks[len(acks)-1].Next) - 1
	}
	if first > last || first < previous || last == math.MaxInt64 || len(types) == 0 ||
		len(types) > 1 && last-first != int64(len(types)-1) {
		return acks, false
	}
	for i, number := range types {
		t, offset := AckType(number), record.Offset(first)+record.Offset(i)
		switch {
		case t < 0 || t >= AckTypes || t == AckRenew && !mayRenew:
			return acks, false
		case i > 0 && number == types[i-1]:
			acks[len(acks)-1].Next++
		case len(acks) == MaxAcks:
			return acks, false
		default:
			acks = append(acks, Ack{Range{offset, offset + 1}, t})
		}
	}
	acks[len(acks)-1].Next = record.Offset(last + 1)
	return acks, true
}

// Error is the result of an acknowledgement. The zero value is success.
type Error struct {
	Code    errcode.Code
	Message string
}

var (
	errNotHeld = Error{errcode.InvalidRecordState, "The member does not hold the record: its lock has expired, " +
		"it was already acknowledged, or the partition leader has changed."}
	errBeyondEnd = Error{errcode.InvalidRequest, "The acknowledged offsets go beyond the acquired records."}
	errNoRenewal = Error{errcode.InvalidRecordState, "Renewing acquisition locks is not enabled for the group."}
)

// Acknowledge applies either all of a member's acknowledgements or none of them. If pending is true, they take effect
// when the next write commits.
func (p *Partition) Acknowledge(member string, acks []Ack, r *Rules, now int64) (pending bool, err Error) {
	for len(acks) > 0 && acks[0].Next <= p.start {
		acks = acks[1:]
	}
	if err = p.check(member, acks, r); err.Code != errcode.None || len(acks) == 0 {
		return false, err
	}
	i := p.split(acks[0].First)
	j := p.split(acks[len(acks)-1].Next)
	// The spans are rebuilt in one pass: splitting them for each Ack would take quadratic time.
	rebuilt := make([]span, 0, 4)
	for _, rest := range p.spans[i:j] {
		for rest.Len() > 0 {
			s, a := rest, acks[0]
			if s.First < a.First {
				s.Next = min(s.Next, a.First)
			} else {
				s.Next = min(s.Next, a.Next)
				p.apply(&s.status, a.Type, r, now)
				pending = pending || a.Type != AckRenew
			}
			if rebuilt, rest.First = append(rebuilt, s), s.Next; s.Next == a.Next {
				acks = acks[1:]
			}
		}
	}
	p.spans = slices.Replace(p.spans, i, j, rebuilt...)
	p.merge(i-1, i+len(rebuilt)+1)
	return pending, Error{}
}

func (p *Partition) check(member string, acks []Ack, r *Rules) Error {
	for n, a := range acks {
		switch {
		case len(p.spans) == 0, n > 0 && a.First < acks[n-1].Next:
			return errNotHeld
		case a.Next > p.end:
			return errBeyondEnd
		}
		for i := p.find(a.First); i < len(p.spans) && p.spans[i].First < a.Next; i++ {
			if s := &p.spans[i]; !s.is(Acquired) || s.member != member {
				return errNotHeld
			}
		}
		if a.Type == AckRenew && !r.Renew {
			return errNoRenewal
		}
	}
	return Error{}
}

func (p *Partition) apply(s *status, t AckType, r *Rules, now int64) {
	switch t {
	case AckGap:
		p.queueChange(s, Archived, Gap)
	case AckAccept:
		p.queueChange(s, Acknowledged, NoCause)
	case AckRelease:
		p.release(s, r)
	case AckReject:
		p.discard(s, Rejected, r)
	case AckRenew:
		p.setDeadline(s, now+r.Lock)
	}
}

func (p *Partition) release(s *status, r *Rules) {
	if s.count >= r.DeliveryLimit {
		p.discard(s, Exhausted, r)
		return
	}
	p.queueChange(s, Available, NoCause)
}

func (p *Partition) discard(s *status, cause Cause, r *Rules) {
	if r.DeadLetters {
		p.queueChange(s, Archiving, cause)
		return
	}
	p.queueChange(s, Archived, cause)
}

// ReleaseMember releases the records of a member whose session has ended.
func (p *Partition) ReleaseMember(member string, r *Rules) {
	for i := range p.spans {
		s := &p.spans[i].status
		if s.state != Acquired || s.member != member {
			continue
		}
		if s.deadline = 0; s.phase == stored { // a rejected write must not restore the lock
			p.release(s, r)
		}
	}
}

// Deadline returns when to call Expire next, or Never.
func (p *Partition) Deadline() int64 { return p.due }

// Expire ends the locks and delays that are due, and returns the number of expired locks.
func (p *Partition) Expire(r *Rules, now int64) (expired int64) {
	if now < p.due {
		return 0
	}
	p.due = Never
	for i := range p.spans {
		switch s := &p.spans[i]; {
		case s.phase != stored:
		case s.deadline > now:
			p.due = min(p.due, s.deadline)
		case s.state == Acquired:
			expired += s.Len()
			p.release(&s.status, r)
		default:
			s.deadline = 0
		}
	}
	p.merge(0, len(p.spans))
	return expired
}
