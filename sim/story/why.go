package story

import (
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"

	"odradek/core/errcode"
	"odradek/core/record"
)

// Chain is a happening, its cause, the cause of that, and so on.
type Chain []*Happening

// chainMost ends a chain whatever its links are.
const chainMost = 16

// Why goes back from a happening as far as the recordings say anything.
func (s *Story) Why(h *Happening) (chain Chain) {
	for ; h != nil && len(chain) < chainMost && !slices.Contains(chain, h); h = s.causeOf(h) {
		if h.Kind != Decided || h.cause == nil { // that a broker is fenced says it all
			chain = append(chain, h)
		}
	}
	return chain
}

// latest is the last happening that fits, of those that began from since to until.
func (s *Story) latest(since, until time.Time, fits func(*Happening) bool) *Happening {
	end := sort.Search(len(s.Happenings), func(i int) bool { return s.Happenings[i].At.After(until) })
	for _, h := range slices.Backward(s.Happenings[:end]) {
		if h.At.Before(since) {
			break
		}
		if fits(h) {
			return h
		}
	}
	return nil
}

// sharesPartition reports whether two happenings name the same partition.
func (h *Happening) sharesPartition(other *Happening) bool {
	return h.Topic == other.Topic && slices.ContainsFunc(h.Partitions, func(p int32) bool {
		return slices.Contains(other.Partitions, p)
	})
}

// before is the last happening of some kinds that h's partition has seen.
func (s *Story) before(h *Happening, kinds ...Kind) *Happening {
	return s.latest(time.Time{}, h.At.Add(sameTime/10), func(other *Happening) bool {
		return other != h && slices.Contains(kinds, other.Kind) && other.sharesPartition(h)
	})
}

// atNode is the last happening of some kinds at a node.
func (s *Story) atNode(id record.NodeID, since, until time.Time, kinds ...Kind) *Happening {
	return s.latest(since, until, func(h *Happening) bool { return h.Node == id && slices.Contains(kinds, h.Kind) })
}

// recently is how far back a trouble may have begun whose length is not known.
const recently = time.Minute

func (s *Story) causeOf(h *Happening) *Happening {
	switch h.Kind {
	case Leads, OutOfSync, InSync:
		return s.causeOfChange(h)
	case Refused:
		return s.causeOfRefusal(h)
	case Slow:
		return s.causeOfWait(h)
	case Missing:
		if h.Member == belowStart {
			return s.before(h, Deleted)
		}
		return s.causeOfLoss(h)
	case Cut:
		return s.before(h, Leads)
	case Fenced, Lags:
		return s.trouble(h.Other, h, recently)
	case Unanswered:
		return s.absence(h.Other, h)
	case CannotCopy:
		return s.atNode(h.Node, time.Time{}, h.At, DiskFull)
	case Started:
		ended := s.atNode(h.Node, time.Time{}, h.At.Add(-1), Ended, Stopping, Started)
		if ended != nil && ended.Kind != Started {
			return ended
		}
	case Rejected:
		return s.latest(time.Time{}, h.At, func(o *Happening) bool {
			return o.Group == h.Group && (o.Kind == Removed && o.Member == h.Member ||
				o.Kind == Rebalances && h.Code != errcode.UnknownMemberID)
		})
	case DiskSlow:
		return s.pause(h.Node, h.At, h.Until)
	case Decided:
		if h.Code == byFullBroker {
			return s.atNode(h.Other, time.Time{}, h.At.Add(sameTime), DiskFull)
		}
		if h.cause == nil && h.Other >= 0 {
			return s.atNode(h.Other, h.At.Add(-recently), h.At, Started, Stopping, DiskFailed)
		}
	}
	return h.cause
}

func (s *Story) causeOfChange(h *Happening) *Happening {
	if d := h.cause; d != nil && d.Code != byLeader {
		return d
	}
	lags := s.latest(h.At.Add(-recently), h.At, func(o *Happening) bool {
		return o.Kind == Lags && o.Other == h.Other && o.sharesPartition(h)
	})
	switch {
	case h.Kind == OutOfSync && lags != nil:
		return lags
	case h.Kind == InSync || h.cause != nil:
		return h.cause
	}
	return s.trouble(h.Other, h, recently) // the controller's recording is not there
}

func (s *Story) causeOfRefusal(h *Happening) *Happening {
	switch h.Code {
	case errcode.NotEnoughReplicas, errcode.NotEnoughReplicasAppend:
		return s.before(h, OutOfSync)
	case errcode.NotLeaderOrFollower, errcode.FencedLeaderEpoch:
		if changed := s.before(h, Leads); changed != nil {
			return changed
		}
		return s.atNode(h.Node, h.At.Add(-recently), h.At, Unanswered, Started)
	case errcode.KafkaStorageError:
		return s.atNode(h.Node, time.Time{}, h.At, DiskFull, DiskFailed)
	case errcode.RequestTimedOut:
		return s.causeOfWait(h)
	case errcode.OutOfOrderSequenceNumber, errcode.UnknownProducerID:
		return s.causeOfLoss(h)
	}
	return nil
}

// causeOfLoss is why records are gone that a client had seen.
func (s *Story) causeOfLoss(h *Happening) *Happening {
	if lost := s.before(h, Lost, Cut); lost != nil {
		return lost
	}
	return s.atNode(h.Node, h.At.Add(-10*recently), h.At, Started)
}

func (s *Story) causeOfWait(h *Happening) *Happening {
	since := h.At.Add(-h.worst)
	if paused := s.pause(h.Node, since, h.Until); paused != nil {
		return paused
	}
	if h.Other >= 0 {
		return s.trouble(h.Other, h, h.worst+time.Second)
	}
	return s.during(h.Node, since, h.Until, DiskSlow)
}

// during is a happening of a kind at a node that overlaps a time.
func (s *Story) during(id record.NodeID, since, until time.Time, kind Kind) *Happening {
	if h := s.atNode(id, time.Time{}, until, kind); h != nil && h.Until.After(since) {
		return h
	}
	return nil
}

func (s *Story) pause(id record.NodeID, since, until time.Time) *Happening {
	return s.during(id, since, until, StoodStill)
}

// away is why a node did nothing in the time before h; nil: it ran.
func (s *Story) away(id record.NodeID, h *Happening, lasted time.Duration) *Happening {
	since, until := h.At.Add(-lasted), h.At.Add(sameTime)
	life := s.atNode(id, time.Time{}, until, Ended, Stopping, Started)
	if life != nil && (life.Kind != Started || life.At.After(since) && s.causeOf(life) != nil) {
		return life
	}
	if paused := s.pause(id, since, until); paused != nil && paused.Until.After(h.At.Add(-time.Second)) {
		return paused
	}
	if !s.covers(id, h.At) {
		return conclusion(h, fmt.Sprintf("the files contain no recording of node %d for that time; add that node's "+
			"recording to trace the cause further", id), "")
	}
	return nil
}

// trouble is why a node did not do its part, as h's node saw it.
func (s *Story) trouble(id record.NodeID, h *Happening, lasted time.Duration) *Happening {
	if id < 0 {
		return nil
	}
	if away := s.away(id, h, lasted); away != nil {
		return away
	}
	since := h.At.Add(-lasted)
	if copies := s.during(id, since, h.At, CannotCopy); copies != nil && h.Kind != Fenced {
		return copies
	}
	if failed := s.atNode(id, since, h.At, DiskFailed); failed != nil {
		return failed
	}
	if silence := s.silence(id, h, func(other record.NodeID) bool { return other == h.Node }); silence != nil {
		return silence
	}
	if slow := s.during(id, since, h.Until, DiskSlow); slow != nil {
		return slow
	}
	// Between these two no call may have been under way, or none for long enough.
	return s.silence(id, h, func(record.NodeID) bool { return true })
}

// silence is a time without answers between a node and some other, in which h lies.
func (s *Story) silence(id record.NodeID, h *Happening, with func(record.NodeID) bool) *Happening {
	return s.latest(time.Time{}, h.Until, func(o *Happening) bool {
		between := o.Node == id && with(o.Other) || o.Other == id && with(o.Node)
		return o.Kind == Unanswered && between && (o.lasts || o.Until.After(h.At.Add(-time.Second)))
	})
}

// absence is why a node did not answer.
func (s *Story) absence(id record.NodeID, h *Happening) *Happening {
	given := *h // when the call was given up
	given.At = h.At.Add(h.worst)
	if away := s.away(id, &given, h.worst+time.Second); away != nil {
		return away
	}
	if paused := s.pause(h.Node, h.At, given.At); paused != nil {
		return paused
	}
	// A node takes connections of brokers only when it is ready.
	if life := s.atNode(id, time.Time{}, given.At.Add(-sameTime), Started, Ready); life == nil || life.Kind == Started {
		if life = s.atNode(id, time.Time{}, given.At, Started); life != nil {
			return life
		}
	}
	return conclusion(h, fmt.Sprintf("the network between node %d and node %d failed", h.Node, id),
		"the recordings show that both nodes were running at that time")
}

// covers reports whether a node's recording has a time.
func (s *Story) covers(id record.NodeID, at time.Time) bool {
	n := s.NodeOf(id)
	return n != nil && slices.ContainsFunc(n.Runs, func(r *Run) bool { return !at.Before(r.From) && !at.After(r.To) })
}

// conclusion is the end of a chain that no node has seen.
func conclusion(of *Happening, text, because string) *Happening {
	return &Happening{At: of.At, Until: of.At, Node: record.NoNode, Other: record.NoNode, Text: text, Because: because}
}

// BlamesNetwork reports whether a chain ends between two nodes that both ran.
func (c Chain) BlamesNetwork() bool { return strings.HasPrefix(c[len(c)-1].Text, "the network ") }

// Chapter names the part of the manual that is about the end of a chain; "": none is.
func (c Chain) Chapter() string {
	for _, h := range slices.Backward(c) {
		switch h.Kind {
		case Lost:
			return "docs/concepts/guarantees.md#durability"
		case DiskFull:
			return "docs/operations/troubleshooting.md#disk-full"
		case DiskFailed:
			return "docs/operations/troubleshooting.md#disk-failure"
		case Fenced:
			return "docs/operations/troubleshooting.md#broker-down"
		}
	}
	return ""
}
