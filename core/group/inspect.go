package group

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/group/progress"
	"odradek/core/record"
)

// Generation returns the generation of a classic group or the epoch of a consumer group. It returns false if the group
// has neither.
func (s *Shard) Generation(id string) (int32, bool) {
	switch g := s.groups[id]; {
	case g != nil && g.consumer != nil:
		return g.consumer.epoch, true
	case g != nil && g.members != nil:
		return g.members.generation, true
	}
	return 0, false
}

// Membership returns the members of a classic group. A group of another type, or an unknown one, is Empty.
func (s *Shard) Membership(id string) progress.Membership {
	g, view := s.groups[id], progress.Membership{State: Empty.String()}
	if g == nil {
		return view
	}
	if view.Generation = g.metadata.generation; g.members == nil {
		return view
	}
	ms := g.members
	view.State, view.Generation, view.Protocol = ms.state.String(), ms.generation, ms.protocol
	if ms.leader != nil {
		view.Leader = ms.leader.id
	}
	for _, m := range ms.joinOrder {
		view.IDs = append(view.IDs, m.id)
	}
	for pending := range ms.pending { // any order: they are sorted below
		view.IDs = append(view.IDs, pending)
	}
	slices.Sort(view.IDs)
	return view
}

// AppendStored prints all persistent state in a canonical order. Two coordinators that have replayed the same log
// produce the same output.
func (s *Shard) AppendStored(dst []byte) []byte {
	groups := slices.Clone(s.order)
	slices.SortFunc(groups, func(a, b *group) int { return strings.Compare(a.id, b.id) })
	for _, g := range groups {
		if d := &g.metadata; d.exists {
			dst = fmt.Appendf(dst, "group %q generation %d type %q protocol %q leader %q since %d\n", g.id,
				d.generation, d.protocolType, d.protocol, d.leader, d.since)
			for i := range d.members {
				m := &d.members[i]
				dst = fmt.Appendf(dst, "member %q of %q instance %q client %q host %q rebalance %d session %d ", m.id,
					g.id, text(m.instanceID), m.clientID, m.clientHost, m.rebalanceMs, m.sessionMs)
				dst = fmt.Appendf(dst, "subscription %x assignment %x\n", m.subscription, m.assignment)
			}
		}
		if g.consumer != nil {
			dst = g.consumer.appendStored(dst, g.id)
		}
		if g.share != nil {
			dst = g.share.appendStored(dst, g.id)
		}
		if g.streams != nil {
			dst = g.streams.appendStored(dst, g.id)
		}
		for _, t := range g.topics {
			for _, o := range t.partitions {
				dst = o.appendStored(dst, fmt.Sprintf("%q %s-%d", g.id, t.topic.name, o.partition))
			}
		}
	}
	return dst
}

func (o *partitionOffset) appendStored(dst []byte, place string) []byte {
	if o.committed {
		dst = o.offset.appendStored(dst, place, record.NoProducer)
	}
	pending := slices.Clone(o.pending)
	slices.SortFunc(pending, func(a, b pendingOffset) int { return int(a.offset.at - b.offset.at) })
	for i := range pending {
		dst = pending[i].offset.appendStored(dst, place, pending[i].producer)
	}
	return dst
}

func (c *committedOffset) appendStored(dst []byte, place string, producer record.ProducerID) []byte {
	return fmt.Appendf(dst, "offset %s producer %d: %d epoch %d at %d time %d expires %d topic %s metadata %q\n",
		place, producer, c.offset, c.leaderEpoch,
		c.at, c.time, c.expires, c.topicID, c.metadata)
}

func (cg *consumerGroup) appendStored(dst []byte, id string) []byte {
	dst = fmt.Appendf(dst, "consumers %q epoch %d hash %d assigned in %d\n", id, cg.epoch, cg.hash, cg.targetEpoch)
	for _, p := range cg.patterns {
		dst = fmt.Appendf(dst, "pattern %q of %q: %q by %d at %d\n", p.expression, id, p.topics, p.version, p.at)
	}
	for _, m := range cg.members {
		dst = fmt.Appendf(dst, "consumer %q of %q instance %q rack %q client %q host %q topics %q pattern %q rebalance %d assignor %q ", m.id, id,
			text(m.instanceID), text(m.rack), m.clientID, m.clientHost, m.topics, m.pattern, m.rebalanceMs, text(m.assignor))
		dst = fmt.Appendf(dst, "epoch %d before %d state %d assigned %s revoking %s target %s\n", m.epoch,
			m.previousEpoch, m.state,
			describeOwned(m.assigned), describeOwned(m.revoking), describePartitions(m.target))
	}
	return dst
}

func describeOwned(h ownedPartitions) string {
	if len(h.partitions) == 0 {
		return ""
	}
	return fmt.Sprintf("%s since %v", describePartitions(h.partitions), h.epochs)
}

func describePartitions(list []partitionID) (text string) {
	for _, t := range byTopic(list) {
		text += fmt.Sprintf("%s%v", t.id, t.partitions)
	}
	return text
}
