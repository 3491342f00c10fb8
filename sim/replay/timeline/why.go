package timeline

import (
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"

	"odradek/core/errcode"
	"odradek/core/record"
)

// Chain is an event, followed by its cause, the cause of that, and so on.
type Chain []*Happening

// maxChainLength limits the length of a chain.
const maxChainLength = 16

// Why traces the causes of an event as far back as the recordings allow.
func (s *Story) Why(h *Happening) (chain Chain) {
	for ; h != nil && len(chain) < maxChainLength && !slices.Contains(chain, h); h = s.causeOf(h) {
		if h.Kind != Decided || h.cause == nil { // Skip a decision whose cause, a fenced broker, already explains it.
			chain = append(chain, h)
		}
	}
	return chain
}

// latest returns the last matching event that started between since and until.
func (s *Story) latest(since, until time.Time, matches func(*Happening) bool) *Happening {
	end := sort.Search(len(s.Happenings), func(i int) bool { return s.Happenings[i].At.After(until) })
	for _, h := range slices.Backward(s.Happenings[:end]) {
		if h.At.Before(since) {
			break
		}
		if matches(h) {
			return h
		}
	}
	return nil
}

// sharesPartition reports whether two events concern the same partition.
func (h *Happening) sharesPartition(other *Happening) bool {
	return h.Topic == other.Topic && slices.ContainsFunc(h.Partitions, func(p int32) bool {
		return slices.Contains(other.Partitions, p)
	})
}

// previousEvent returns the last earlier event of the given kinds for h's partition.
func (s *Story) previousEvent(h *Happening, kinds ...Kind) *Happening {
	return s.latest(time.Time{}, h.At.Add(clockTolerance/10), func(other *Happening) bool {
		return other != h && slices.Contains(kinds, other.Kind) && other.sharesPartition(h)
	})
}

// atNode returns the last event of the given kinds at a node.
func (s *Story) atNode(id record.NodeID, since, until time.Time, kinds ...Kind) *Happening {
	return s.latest(since, until, func(h *Happening) bool { return h.Node == id && slices.Contains(kinds, h.Kind) })
}

// lookback is how far back to search for a problem of unknown duration.
const lookback = time.Minute

func (s *Story) causeOf(h *Happening) *Happening {
	switch h.Kind {
	case Leads, OutOfSync, InSync:
		return s.causeOfChange(h)
	case Refused:
		return s.causeOfRejection(h)
	case Slow:
		return s.causeOfWait(h)
	case Missing:
		if h.Member == belowStart {
			return s.previousEvent(h, Deleted)
		}
		return s.causeOfLoss(h)
	case Cut:
		return s.previousEvent(h, Leads)
	case Fenced, Lags:
		return s.causeOfLag(h.Other, h, lookback)
	case Unanswered:
		return s.causeOfNoResponse(h.Other, h)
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
			return s.atNode(h.Other, time.Time{}, h.At.Add(clockTolerance), DiskFull)
		}
		if h.cause == nil && h.Other >= 0 {
			return s.atNode(h.Other, h.At.Add(-lookback), h.At, Started, Stopping, DiskFailed)
		}
	}
	return h.cause
}

func (s *Story) causeOfChange(h *Happening) *Happening {
	if d := h.cause; d != nil && d.Code != byLeader {
		return d
	}
	lags := s.latest(h.At.Add(-lookback), h.At, func(o *Happening) bool {
		return o.Kind == Lags && o.Other == h.Other && o.sharesPartition(h)
	})
	switch {
	case h.Kind == OutOfSync && lags != nil:
		return lags
	case h.Kind == InSync || h.cause != nil:
		return h.cause
	}
	return s.causeOfLag(h.Other, h, lookback) // The controller's recording is missing.
}

func (s *Story) causeOfRejection(h *Happening) *Happening {
	switch h.Code {
	case errcode.NotEnoughReplicas, errcode.NotEnoughReplicasAppend:
		return s.previousEvent(h, OutOfSync)
	case errcode.NotLeaderOrFollower, errcode.FencedLeaderEpoch:
		if changed := s.previousEvent(h, Leads); changed != nil {
			return changed
		}
		return s.atNode(h.Node, h.At.Add(-lookback), h.At, Unanswered, Started)
	case errcode.KafkaStorageError:
		return s.atNode(h.Node, time.Time{}, h.At, DiskFull, DiskFailed)
	case errcode.RequestTimedOut:
		return s.causeOfWait(h)
	case errcode.OutOfOrderSequenceNumber, errcode.UnknownProducerID:
		return s.causeOfLoss(h)
	}
	return nil
}

// causeOfLoss explains why records that a client had seen are gone.
func (s *Story) causeOfLoss(h *Happening) *Happening {
	if lost := s.previousEvent(h, Lost, Cut); lost != nil {
		return lost
	}
	return s.atNode(h.Node, h.At.Add(-10*lookback), h.At, Started)
}

func (s *Story) causeOfWait(h *Happening) *Happening {
	since := h.At.Add(-h.maxDuration)
	if paused := s.pause(h.Node, since, h.Until); paused != nil {
		return paused
	}
	if h.Other >= 0 {
		return s.causeOfLag(h.Other, h, h.maxDuration+time.Second)
	}
	return s.overlappingEvent(h.Node, since, h.Until, DiskSlow)
}

// overlappingEvent returns an event of the given kind at a node that overlaps a period.
func (s *Story) overlappingEvent(id record.NodeID, since, until time.Time, kind Kind) *Happening {
	if h := s.atNode(id, time.Time{}, until, kind); h != nil && h.Until.After(since) {
		return h
	}
	return nil
}

func (s *Story) pause(id record.NodeID, since, until time.Time) *Happening {
	return s.overlappingEvent(id, since, until, StoodStill)
}

// causeOfDowntime explains why a node was inactive before h. It returns nil if the node was running.
func (s *Story) causeOfDowntime(id record.NodeID, h *Happening, lasted time.Duration) *Happening {
	since, until := h.At.Add(-lasted), h.At.Add(clockTolerance)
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

// causeOfLag explains why a node fell behind or missed heartbeats, from the view of h's node.
func (s *Story) causeOfLag(id record.NodeID, h *Happening, lasted time.Duration) *Happening {
	if id < 0 {
		return nil
	}
	if down := s.causeOfDowntime(id, h, lasted); down != nil {
		return down
	}
	since := h.At.Add(-lasted)
	if copies := s.overlappingEvent(id, since, h.At, CannotCopy); copies != nil && h.Kind != Fenced {
		return copies
	}
	if failed := s.atNode(id, since, h.At, DiskFailed); failed != nil {
		return failed
	}
	if silence := s.findUnresponsivePeriod(id, h,
		func(other record.NodeID) bool { return other == h.Node }); silence != nil {
		return silence
	}
	if slow := s.overlappingEvent(id, since, h.Until, DiskSlow); slow != nil {
		return slow
	}
	// No request may have been in flight between these two nodes, or none for long enough.
	return s.findUnresponsivePeriod(id, h, func(record.NodeID) bool { return true })
}

// findUnresponsivePeriod returns a period around h in which the node and some other node did not respond to each other.
func (s *Story) findUnresponsivePeriod(id record.NodeID, h *Happening, with func(record.NodeID) bool) *Happening {
	return s.latest(time.Time{}, h.Until, func(o *Happening) bool {
		between := o.Node == id && with(o.Other) || o.Other == id && with(o.Node)
		return o.Kind == Unanswered && between && (o.ongoing || o.Until.After(h.At.Add(-time.Second)))
	})
}

// causeOfNoResponse explains why a node did not respond.
func (s *Story) causeOfNoResponse(id record.NodeID, h *Happening) *Happening {
	timedOut := *h // the time at which the request timed out
	timedOut.At = h.At.Add(h.maxDuration)
	if down := s.causeOfDowntime(id, &timedOut, h.maxDuration+time.Second); down != nil {
		return down
	}
	if paused := s.pause(h.Node, h.At, timedOut.At); paused != nil {
		return paused
	}
	// A node accepts connections from brokers only once it is ready.
	if life := s.atNode(id, time.Time{}, timedOut.At.Add(-clockTolerance), Started, Ready); life == nil ||
		life.Kind == Started {
		if life = s.atNode(id, time.Time{}, timedOut.At, Started); life != nil {
			return life
		}
	}
	return conclusion(h, fmt.Sprintf("the network between node %d and node %d failed", h.Node, id),
		"the recordings show that both nodes were running at that time")
}

// covers reports whether a node's recording includes a time.
func (s *Story) covers(id record.NodeID, at time.Time) bool {
	n := s.NodeOf(id)
	return n != nil && slices.ContainsFunc(n.Runs, func(r *Run) bool { return !at.Before(r.From) && !at.After(r.To) })
}

// conclusion creates the inferred end of a chain, which no node has recorded.
func conclusion(of *Happening, text, because string) *Happening {
	return &Happening{At: of.At, Until: of.At, Node: record.NoNode, Other: record.NoNode, Text: text, Because: because}
}

// BlamesNetwork reports whether the chain ends with a network failure between two running nodes.
func (c Chain) BlamesNetwork() bool { return strings.HasPrefix(c[len(c)-1].Text, "the network ") }

// Chapter returns the section of the manual about the chain's root cause, or "".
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
