package runtime

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"odradek/core/record"
	"odradek/node/runtime/trouble"
)

// Check is one thing that a node needs in order to do all that it should.
type Check struct {
	Name string
	Well bool
	Text string // what was found; nothing where Well says it all
}

// checksPatience bounds how long the core may take to be looked at.
const checksPatience = 3 * time.Second

// Checks looks at the node, one thing after the other.
func (n *Node) Checks() []Check {
	out := []Check{{Name: "recovery", Well: true}, checked("quorum", cmp.Or(n.uncontrolled(), n.diverged(),
		n.cannotVote()))}
	if n.cfg.Broker {
		out = append(out, checked("registration", n.fenced()), n.checkInSync(), n.checkLeaders())
	}
	return append(append(out, n.checkSpace()), n.checkCertificates()...)
}

// checked is a check that found a trouble; nil: it found none.
func checked(name string, t *trouble.Trouble) Check {
	if t == nil {
		return Check{Name: name, Well: true}
	}
	return Check{Name: name, Text: t.Line()}
}

// checkInSync tells of the replicas that follow. One that falls behind later is told, and is no
// reason to send nobody here.
func (n *Node) checkInSync() Check {
	if t := n.keepsCommitted(); t != nil {
		return checked("replicas", t)
	}
	_, told := n.behind()
	c := Check{Name: "replicas", Well: n.returning() == "", Text: "all follower replicas are in sync"}
	if told != nil {
		c.Text = told.Line()
	}
	return c
}

// checkLeaders looks for partitions of this node that take no records: without a leader, or led here with too few in-sync replicas for acks=all.
func (n *Node) checkLeaders() Check {
	ctx, cancel := context.WithTimeout(context.Background(), checksPatience)
	defer cancel()
	look, err := n.Inspect(ctx)
	if err != nil {
		return Check{Name: "leaders", Text: "the node does not respond: " + err.Error()}
	}
	var lost trouble.Partitions
	leads := 0
	img := n.Image()
	away := func(id int32) bool {
		b, ok := img.Broker(record.NodeID(id))
		return !ok || b.Fenced
	}
	for i := range look.Partitions {
		s := &look.Partitions[i]
		t, ok := img.TopicByID(s.Stream.Topic)
		if !ok || int(s.Stream.Partition) >= len(t.Partitions) {
			continue
		}
		p := t.Partitions[s.Stream.Partition]
		seen := trouble.Partition{Topic: t.Name, Partition: s.Stream.Partition, Leader: int32(p.Leader), Replicas: numbers(p.Replicas), ISR: numbers(p.Isr)}
		if s.Leading {
			leads++
			seen.Least = int(s.MinInsync)
		}
		lost.Add(&seen, away)
	}
	c := Check{Name: "leaders", Well: true, Text: fmt.Sprintf("this node leads %d of its %d replicas", leads,
		len(look.Partitions))}
	if list := lost.Troubles(); len(list) > 0 {
		c.Well, c.Text = false, lines(list)
	}
	return c
}

func numbers(ids []record.NodeID) []int32 {
	out := make([]int32, len(ids))
	for i, id := range ids {
		out[i] = int32(id)
	}
	return out
}

// lines writes several troubles into one check.
func lines(list []trouble.Trouble) string {
	var out []string
	for i := range list {
		out = append(out, list[i].Line())
	}
	return strings.Join(out, "; ")
}

func (n *Node) checkSpace() Check {
	c := Check{Name: "space", Well: true}
	var texts []string
	for _, d := range n.directories() {
		t, ok := d.Trouble()
		if ok {
			texts = append(texts, t.Line())
			c.Well = c.Well && t.Urgency == trouble.Watch
			continue
		}
		texts = append(texts, fmt.Sprintf("log directory %s has %d of %d MiB free", d.Path, d.Free>>20, d.Total>>20))
	}
	c.Text = strings.Join(texts, "; ")
	return c
}

func (n *Node) checkCertificates() (out []Check) {
	ends := n.CertificateEnds()
	for _, listener := range slices.Sorted(maps.Keys(ends)) {
		c := Check{"certificate " + listener, true, "expires at " + ends[listener].Format(time.RFC3339)}
		if t, ok := trouble.Certificate(int32(n.cfg.NodeID), listener, ends[listener], time.Now()); ok {
			c.Well, c.Text = t.Urgency == trouble.Watch, t.Line()
		}
		out = append(out, c)
	}
	return out
}
