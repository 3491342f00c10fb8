package runtime

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/internal/base/trouble"
)

// Check is the result of one readiness check. Well is true if the check passed.
type Check struct {
	Name string
	Well bool
	Text string // details; may be empty if the check passed
}

// inspectTimeout bounds the wait for the core's state.
const inspectTimeout = 3 * time.Second

// Checks runs the node's readiness checks in sequence.
func (n *Node) Checks() []Check {
	if t := n.withdrawalTrouble(); t != nil {
		return []Check{{Name: "recovery", Well: true}, checkResult("registration", t)}
	}
	out := []Check{{Name: "recovery", Well: true},
		checkResult("quorum", cmp.Or(n.noControllerTrouble(), n.divergedTrouble(),
			n.cannotVoteTrouble()))}
	if n.cfg.Broker {
		out = append(out, checkResult("registration", n.fencedTrouble()), n.checkInSync(), n.checkLeaders())
	}
	for _, t := range n.demotionTroubles() { // a slow broker still serves clients
		out = append(out, Check{Name: "waits", Well: true, Text: t.Line()})
	}
	return append(append(out, n.checkSpace()), n.checkCertificates()...)
}

// checkResult returns a check that failed with t, or passed if t is nil.
func checkResult(name string, t *trouble.Trouble) Check {
	if t == nil {
		return Check{Name: name, Well: true}
	}
	return Check{Name: name, Text: t.Line()}
}

// checkInSync checks the follower replicas. A replica that falls behind after the node has caught up is reported, but
// does not fail the check.
func (n *Node) checkInSync() Check {
	if t := n.refusedTruncationTrouble(); t != nil {
		return checkResult("replicas", t)
	}
	_, problem := n.outOfSyncReplicas()
	c := Check{Name: "replicas", Well: n.catchUpStatus() == "", Text: "all follower replicas are in sync"}
	if problem != nil {
		c.Text = problem.Line()
	}
	return c
}

// checkLeaders finds this node's partitions that cannot accept records. Those have no leader, or are led by this node
// with too few in-sync replicas for acks=all.
func (n *Node) checkLeaders() Check {
	ctx, cancel := context.WithTimeout(context.Background(), inspectTimeout)
	defer cancel()
	state, err := n.Inspect(ctx)
	if err != nil {
		return Check{Name: "leaders", Text: "the node does not respond: " + err.Error()}
	}
	var unavailable trouble.Partitions
	leads := 0
	img := n.Image()
	offline := func(id int32) bool {
		b, ok := img.Broker(record.NodeID(id))
		return !ok || b.Fenced
	}
	for i := range state.Partitions {
		s := &state.Partitions[i]
		t, ok := img.TopicByID(s.Stream.Topic)
		if !ok || int(s.Stream.Partition) >= len(t.Partitions) {
			continue
		}
		p := t.Partitions[s.Stream.Partition]
		seen := trouble.Partition{Topic: t.Name, Partition: s.Stream.Partition, Leader: int32(p.Leader),
			Replicas: int32IDs(p.Replicas), ISR: int32IDs(p.Isr)}
		for _, id := range p.Replicas {
			if b, ok := img.Broker(id); ok && !image.DirOnline(p.DirectoryOf(id), b.LogDirs) {
				seen.OfflineReplicas = append(seen.OfflineReplicas, int32(id))
			}
		}
		if s.Leading {
			leads++
			seen.Least = int(s.MinInsync)
		}
		unavailable.Add(&seen, offline)
	}
	c := Check{Name: "leaders", Well: true, Text: fmt.Sprintf("this node leads %d of its %d replicas", leads,
		len(state.Partitions))}
	if list := unavailable.Troubles(); len(list) > 0 {
		c.Well, c.Text = false, joinTroubles(list)
	}
	return c
}

func int32IDs(ids []record.NodeID) []int32 {
	out := make([]int32, len(ids))
	for i, id := range ids {
		out[i] = int32(id)
	}
	return out
}

// joinTroubles formats several problems as the text of one check.
func joinTroubles(list []trouble.Trouble) string {
	var out []string
	for i := range list {
		out = append(out, list[i].Line())
	}
	return strings.Join(out, "; ")
}

func (n *Node) checkSpace() Check {
	c := Check{Name: "space", Well: true}
	var texts []string
	inodes := n.inodeTroubles()
	for _, t := range inodes {
		texts = append(texts, t.Line())
		c.Well = c.Well && t.Urgency == trouble.Watch
	}
	for _, d := range n.directories() {
		if d.LacksInodes(inodes) {
			continue
		}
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
