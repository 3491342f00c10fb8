package largecluster

import (
	"fmt"
	"slices"

	"odradek/core/env"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// pollInterval is the resolution of Counts.Milliseconds. convergeLimit is the longest time that a scenario may take.
const (
	pollInterval  = 5 * millisecond
	convergeLimit = 120 * second
)

// await runs the cluster until pending returns "". pending describes what has not happened yet.
func (c *cluster) await(pending func() string) error {
	for limit := c.now + convergeLimit; ; {
		c.run(pollInterval)
		if c.err != nil {
			return c.err
		}
		switch reason := pending(); {
		case reason == "":
			return nil
		case c.now >= limit:
			return fmt.Errorf("the cluster did not converge in %d simulated seconds: %s", convergeLimit/second, reason)
		}
	}
}

// converge runs the cluster until it has converged:
//
//   - All running nodes are ready, follow the same controller and have the same metadata.
//   - Exactly the running brokers are unfenced.
//   - Every partition has a running leader, and its ISR consists of all its running replicas.
//   - Every running broker has its replicas, and leads those that the metadata assigns to it.
func (c *cluster) converge() error {
	var checked *image.Image
	var reason string
	return c.await(func() string {
		if reason := c.nodesPending(); reason != "" {
			return reason
		}
		if img := c.active().core.Committed; img != checked {
			checked, reason = img, c.metadataPending(img)
		}
		if reason != "" {
			return reason
		}
		return c.copiesPending(checked)
	})
}

// active returns the active controller, or nil.
func (c *cluster) active() *process {
	for _, n := range c.nodes[:controllers] {
		if n.process != nil && n.process.core.Active {
			return n.process
		}
	}
	return nil
}

func (c *cluster) nodesPending() string {
	active := c.active()
	if active == nil {
		return "no controller is active"
	}
	end := active.core.Quorum().LogEnd
	for _, n := range c.nodes {
		if n.process == nil {
			continue
		}
		core := n.process.core
		if q := core.Quorum(); core.Stage != env.StageReady || q.Leader != active.id || q.Applied+1 != end {
			return fmt.Sprintf("node %d is not ready, or lags behind controller %d", n.id, active.id)
		}
	}
	return ""
}

func (c *cluster) isUp(id record.NodeID) bool { return c.nodes[id].process != nil }

// metadataPending checks the brokers and partitions in the controller's metadata.
func (c *cluster) metadataPending(img *image.Image) string {
	for _, n := range c.nodes[controllers:] {
		b, ok := img.Broker(n.id)
		if serves := ok && !b.Fenced; serves != c.isUp(n.id) {
			return fmt.Sprintf("broker %d: running is %t, but unfenced is %t", n.id, c.isUp(n.id), serves)
		}
	}
	partitions := 0
	for t := range img.Topics() {
		partitions += len(t.Partitions)
		for i, p := range t.Partitions {
			wrong := func(id record.NodeID) bool { return slices.Contains(p.Isr, id) != c.isUp(id) }
			if !slices.Contains(p.Isr, p.Leader) || slices.ContainsFunc(p.Replicas, wrong) {
				return fmt.Sprintf("%s-%d has leader %d, replicas %v and ISR %v", t.Name, i, p.Leader, p.Replicas,
					p.Isr)
			}
		}
	}
	if partitions != c.partitions {
		return fmt.Sprintf("the metadata has %d partitions instead of %d", partitions, c.partitions)
	}
	return ""
}

// copiesPending compares each node's metadata and replicas with the controller's metadata.
//
// It replaces each equal partition in a node's image with the controller's copy. Partitions are
// immutable, so the node behaves the same, and the process needs memory for only one copy.
func (c *cluster) copiesPending(img *image.Image) string {
	for want := range img.Topics() {
		for _, n := range c.nodes {
			if n.process == nil {
				continue
			}
			got, ok := n.process.core.Committed.TopicByID(want.ID)
			if !ok || !slices.EqualFunc(got.Partitions, want.Partitions, (*image.Partition).Equal) {
				return fmt.Sprintf("node %d and the controller disagree about topic %s", n.id, want.Name)
			}
			copy(got.Partitions, want.Partitions)
		}
		for i, p := range want.Partitions {
			for _, id := range p.Replicas {
				if !c.isUp(id) {
					continue
				}
				state, ok := c.nodes[id].process.core.Look(stream.ID{Topic: want.ID, Partition: int32(i)})
				if !ok || state.Failed || state.Leading != (id == p.Leader) {
					return fmt.Sprintf("broker %d does not have its role in %s-%d", id, want.Name, i)
				}
			}
		}
	}
	return ""
}
