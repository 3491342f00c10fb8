package sim

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// scribe changes a key of a topic that means nothing here, again and again, while a broker starts or
// leaves. Several do so at once: the controller always has something that is not committed.
type scribe struct {
	c     *client
	first int // of the values that it sets
	count int
	again Time
	busy  bool
}

const (
	scribes = 3
	// scribeMost is how much each writes while faults happen. Afterwards it goes on for as long as it
	// takes.
	scribeMost = 40
)

func (c *client) addScribes() {
	for i := range scribes {
		l := c.add(fmt.Sprint("m", i), &scribe{c: c, first: (i + 1) * 1_000_000})
		l.to = func() string {
			at := slices.IndexFunc(c.w.nodes, func(n *node) bool { return n.serving() && c.w.opt.Nodes[n.id].Broker })
			return c.w.nodes[max(at, 0)].address(false)
		}
	}
}

// changesState reports whether a broker is on its way out, or registered and on its way in.
func (n *node) changesState() bool {
	if n.p == nil || n.w.newest == nil {
		return false
	}
	b, ok := n.w.newest.Broker(n.self())
	return ok && b.Incarnation == n.p.incarnation && (!n.p.ready || n.p.leaving)
}

func (s *scribe) poll(now Time) kmsg.Request {
	w := s.c.w
	if s.busy || now < s.again || !s.c.known || w.phase > phaseDrain {
		return nil
	}
	if w.phase == phaseSafety && s.count >= scribeMost || !slices.ContainsFunc(w.nodes, (*node).changesState) {
		return nil // it is woken when metadata are committed
	}
	s.busy, s.count = true, s.count+1
	w.scribing++
	return alterTopic(s.c.topic.Name, "max.compaction.lag.ms", fmt.Sprint(s.first+s.count))
}

func (s *scribe) answered(_ kmsg.Request, resp kmsg.Response) {
	if s.lost(); !s.c.w.altered(resp) {
		s.again = s.c.w.now + 50*Millisecond
	}
}

func (s *scribe) lost() {
	if s.busy {
		s.c.w.scribing--
	}
	s.busy = false
}

func (s *scribe) deadline(now Time) (Time, bool) { return s.again, s.again > now }

func (s *scribe) unfinished() string { return "" }
