package workload

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/request"
	"odradek/sim/cluster"
)

// configWriter repeatedly changes an irrelevant topic property while a broker starts or leaves. Several run
// concurrently, so that the controller always has uncommitted records.
type configWriter struct {
	pacing
	client *Client
	first  int // base of the values that it sets
	count  int
}

const (
	configWriters = 3
	// maxConfigWrites is the number of changes that each writer makes while faults occur. Afterwards there is no limit.
	maxConfigWrites = 40
)

func (c *Client) addConfigWriters() {
	for i := range configWriters {
		l := c.add(fmt.Sprint("m", i), &configWriter{client: c, first: (i + 1) * 1_000_000})
		l.to = func() string {
			at := slices.IndexFunc(c.W.Nodes,
				func(n *cluster.Node) bool { return n.Serving() && c.W.Opt.Nodes[n.ID].Broker })
			return c.W.Nodes[max(at, 0)].Address(false)
		}
	}
}

func (s *configWriter) Poll(now Time) kmsg.Request {
	w := s.client.W
	if s.waits(now) || !s.client.known || w.Phase > cluster.PhaseDrain {
		return nil
	}
	if w.Phase == cluster.PhaseSafety && s.count >= maxConfigWrites ||
		!slices.ContainsFunc(w.Nodes, (*cluster.Node).ChangesState) {
		return nil // It is woken when metadata is committed.
	}
	s.busy, s.count = true, s.count+1
	w.Scribing++
	return alterTopic(s.client.topic.Name, "max.compaction.lag.ms", fmt.Sprint(s.first+s.count))
}

func (s *configWriter) Answered(_ kmsg.Request, resp kmsg.Response) {
	if s.Lost(); request.FirstErrorCode(resp) != errcode.None {
		s.nextAt = s.client.W.Now + 50*Millisecond
	}
}

func (s *configWriter) Lost() {
	if s.busy {
		s.client.W.Scribing--
	}
	s.busy = false
}
