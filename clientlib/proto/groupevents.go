package proto

import "slices"

// GroupEventKind is the kind of an assignment change.
type GroupEventKind uint8

// The kinds of events.
const (
	Assigned GroupEventKind = iota // the member now consumes the partitions
	Revoked                        // they are released once the event is handled; commits still work
	Lost                           // other members may already consume them; commits fail
)

// GroupEvent lists partitions that the application gains or loses.
type GroupEvent struct {
	Kind       GroupEventKind
	Partitions []TopicPartition
}

// groupEvent is an event that the application has not handled yet.
type groupEvent struct {
	GroupEvent
	prepared  bool   // the event is ready for delivery
	commit    uint64 // the automatic commit that must finish first, or 0
	delivered bool
}

// prepareEvent commits the processed records before partitions are revoked. It acts only during a poll, because only
// then is it known what the application has processed.
func (g *Group) prepareEvent(c *Client) {
	if len(g.events) == 0 || g.events[0].prepared || !g.polling {
		return
	}
	e := &g.events[0]
	if e.Kind == Revoked && e.commit == 0 {
		for _, tp := range e.Partitions {
			if p := g.consumer.find(tp.Topic, tp.Partition); p != nil {
				p.inGroup.revoking = true
			}
		}
		e.commit = g.commitProcessed(c, e.Partitions)
	}
	e.prepared = e.commit == 0 || g.findCommit(e.commit) == nil
}

// EventReady reports whether an event or a failure is ready, or the member is Released.
func (g *Group) EventReady() bool {
	return g.failed != nil || g.fenced != nil || g.Released() || len(g.events) > 0 && g.events[0].prepared &&
		!g.events[0].delivered
}

// TakeEvent returns the next event. The application must handle it and call Handled before it gets another.
func (g *Group) TakeEvent(c *Client) (e GroupEvent, ok bool) {
	if len(g.events) == 0 || !g.events[0].prepared || g.events[0].delivered {
		return e, false
	}
	first := &g.events[0]
	first.delivered = true
	if first.Kind == Assigned {
		for _, tp := range first.Partitions {
			g.consumer.add(c, tp)
		}
		g.owned = append(g.owned, first.Partitions...)
		slices.SortFunc(g.owned, comparePartitions)
	}
	return GroupEvent{first.Kind, slices.Clone(first.Partitions)}, true
}

// Handled confirms that the application has handled the current event.
func (g *Group) Handled(c *Client, now int64) {
	if len(g.events) == 0 || !g.events[0].delivered {
		return
	}
	e := g.events[0]
	g.events = g.events[1:]
	if e.Kind == Revoked {
		g.owned = without(g.owned, e.Partitions)
		for _, tp := range e.Partitions {
			g.consumer.remove(tp)
		}
	}
	c.run(now)
}
