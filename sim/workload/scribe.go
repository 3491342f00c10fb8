package workload

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/sim/cluster"
)

// configWriter changes a key of a topic that means nothing here, again and again, while a broker starts or
// leaves. Several do so at once: the controller always has something that is not committed.
type configWriter struct {
	c     *Client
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

func (c *Client) addScribes() {
	for i := range scribes {
		l := c.add(fmt.Sprint("m", i), &configWriter{c: c, first: (i + 1) * 1_000_000})
		l.to = func() string {
			at := slices.IndexFunc(c.W.Nodes,
				func(n *cluster.Node) bool { return n.Serving() && c.W.Opt.Nodes[n.ID].Broker })
			return c.W.Nodes[max(at, 0)].Address(false)
		}
	}
}

func (s *configWriter) Poll(now Time) kmsg.Request {
	w := s.c.W
	if s.busy || now < s.again || !s.c.known || w.Phase > cluster.PhaseDrain {
		return nil
	}
	if w.Phase == cluster.PhaseSafety && s.count >= scribeMost ||
		!slices.ContainsFunc(w.Nodes, (*cluster.Node).ChangesState) {
		return nil // it is woken when metadata are committed
	}
	s.busy, s.count = true, s.count+1
	w.Scribing++
	return alterTopic(s.c.topic.Name, "max.compaction.lag.ms", fmt.Sprint(s.first+s.count))
}

func (s *configWriter) Answered(_ kmsg.Request, resp kmsg.Response) {
	if s.Lost(); !s.c.W.altered(resp) {
		s.again = s.c.W.Now + 50*Millisecond
	}
}

func (s *configWriter) Lost() {
	if s.busy {
		s.c.W.Scribing--
	}
	s.busy = false
}

func (s *configWriter) Deadline(now Time) (Time, bool) { return s.again, s.again > now }

func (s *configWriter) Unfinished() string { return "" }
