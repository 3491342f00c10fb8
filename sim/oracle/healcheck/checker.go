// Package healcheck checks the rules of self-healing (design record 95). It shares no code with the healer.
package healcheck

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/mark"
	"odradek/sim/oracle"
)

// Checker checks the requests of all healers, and their effect on the metadata.
type Checker struct {
	run       oracle.Run
	delayMs   int64
	topic     string
	firstSeen map[string]int64 // when a broker first saw each set of online brokers
	newest    *image.Image
	emptied   []record.NodeID               // by an operator
	reopened  []record.NodeID               // those of them to which a reassignment has since added a replica
	left      map[stream.ID][]record.NodeID // the brokers that each partition has left since that set last changed
	planned   map[stream.ID]string          // the online brokers for which each partition's last move was planned
}

// New returns a checker for the given self.healing.delay.ms. It checks the placement of only one topic, because probers
// reassign the others too.
func New(run oracle.Run, delayMs int64, topic string) *Checker {
	return &Checker{run: run, delayMs: delayMs, firstSeen: map[string]int64{}, newest: image.Empty(),
		topic: topic, left: map[stream.ID][]record.NodeID{}, planned: map[stream.ID]string{}}
}

func onlineBrokers(img *image.Image) (text string) {
	for b := range img.Brokers() {
		if !b.Fenced {
			text += fmt.Sprintf(" %d@%d", b.ID, b.Epoch)
		}
	}
	return text
}

func offline(img *image.Image, ids []record.NodeID) []record.NodeID {
	return slices.DeleteFunc(slices.Clone(ids), func(id record.NodeID) bool {
		b, ok := img.Broker(id)
		return ok && !b.Fenced
	})
}

func racks(img *image.Image, ids []record.NodeID) int {
	set := map[string]bool{}
	for _, id := range ids {
		if b, ok := img.Broker(id); ok && b.Rack != nil {
			set[*b.Rack] = true
		}
	}
	return len(set)
}

// Seen records the metadata that a broker has.
func (c *Checker) Seen(nowMs int64, img *image.Image) {
	if set := onlineBrokers(img); c.firstSeen[set] == 0 {
		c.firstSeen[set] = nowMs
	}
}

// Emptied records that an operator moves all replicas away from a broker.
func (c *Checker) Emptied(id record.NodeID) {
	c.run.Reach(mark.OperatorEmptiedBroker)
	c.emptied = append(c.emptied, id)
}

func (c *Checker) refills(p *image.Partition, replicas []int32) bool {
	return slices.ContainsFunc(c.emptied, func(id record.NodeID) bool {
		adds := slices.Contains(replicas, int32(id)) && !slices.Contains(p.Target(), id)
		return adds && !slices.Contains(c.reopened, id)
	})
}

// noteReopened records the emptied brokers that another client has filled. Requested has already rejected such a move
// of a healer. A new partition does not count.
func (c *Checker) noteReopened(before, after *image.Image) {
	for _, id := range c.emptied {
		own, all, added := 0, 0, false
		for t := range after.Topics() {
			old, existed := before.TopicByID(t.ID)
			for i, p := range t.Partitions {
				if all += len(p.Target()); !slices.Contains(p.Target(), id) {
					continue
				}
				own++
				added = added || existed && i < len(old.Partitions) && !slices.Contains(old.Partitions[i].Target(), id)
			}
		}
		if added && 2*own*strings.Count(onlineBrokers(after), "@") >= all {
			c.reopened = append(c.reopened, id)
		}
	}
}

// Requested checks a healer's request against the metadata of its broker.
func (c *Checker) Requested(nowMs int64, img *image.Image, req *kmsg.AlterPartitionAssignmentsRequest) {
	if age := nowMs - c.firstSeen[onlineBrokers(img)]; age < c.delayMs {
		c.run.Broken("healing", fmt.Sprintf("a healer moves replicas %d ms after the online brokers changed, but the "+
			"delay is %d ms", age, c.delayMs))
	}
	var down []record.NodeID
	moving := false
	for t := range img.Topics() {
		for _, p := range t.Partitions {
			down, moving = append(down, offline(img, p.Replicas)...), moving || p.Moving()
		}
	}
	slices.Sort(down)
	if down = slices.Compact(down); len(down) > 1 {
		c.run.Broken("healing", fmt.Sprintf("a healer moves replicas while the brokers %v are offline", down))
	}
	for _, topic := range req.Topics {
		t, _ := img.Topic(topic.Topic)
		for _, asked := range topic.Partitions {
			p := t.Partitions[asked.Partition]
			c.planned[stream.ID{Topic: t.ID, Partition: asked.Partition}] = onlineBrokers(img)
			why := objection(img, p, asked.Replicas, moving)
			if c.refills(p, asked.Replicas) {
				why = "an operator has emptied one of these brokers"
			}
			if why != "" {
				c.run.Broken("healing", fmt.Sprintf("a healer moves %s-%d from %v to %v, although %s", t.Name,
					asked.Partition, p.Target(), asked.Replicas, why))
			}
		}
	}
}

func objection(img *image.Image, p *image.Partition, replicas []int32, moving bool) string {
	var to []record.NodeID
	for _, id := range replicas {
		to = append(to, record.NodeID(id))
	}
	switch from := p.Target(); {
	case p.Leader == record.NoNode:
		return "the partition is offline"
	case len(to) != len(from) || racks(img, to) < racks(img, from):
		return "that changes the replication factor or reduces the racks"
	case len(offline(img, to)) > 0:
		return "the target has an offline broker"
	case moving && len(offline(img, from)) == 0:
		return "other reassignments are in progress"
	}
	return ""
}

// Committed checks that no replica returns to a broker while the online brokers stay the same.
func (c *Checker) Committed(img *image.Image) {
	before := c.newest
	c.newest = img
	c.noteReopened(before, img)
	if onlineBrokers(before) != onlineBrokers(img) || len(c.emptied) > 0 { // an operator may move replicas back
		clear(c.left)
		return
	}
	for t := range img.Topics() {
		old, existed := before.TopicByID(t.ID)
		for i := 0; existed && t.Name == c.topic && i < len(old.Partitions); i++ {
			id, target := stream.ID{Topic: t.ID, Partition: int32(i)}, t.Partitions[i].Target()
			inTarget := func(broker record.NodeID) bool { return slices.Contains(target, broker) }
			if len(offline(img, target)) < len(offline(img, old.Partitions[i].Target())) {
				oracle.Exempt(c.run, slices.ContainsFunc(c.left[id], inTarget), mark.ExemptUndoneMove)
				delete(c.left, id) // replacing a dead broker may undo a move that was planned while it was online
			}
			if slices.ContainsFunc(c.left[id], inTarget) {
				c.run.Broken("healing", fmt.Sprintf("%s-%d has left the brokers %v, and now moves back to %v", t.Name,
					i, c.left[id], target))
			}
			if c.planned[id] == onlineBrokers(img) { // a request can arrive after the online brokers have changed
				c.left[id] = append(c.left[id], slices.DeleteFunc(old.Partitions[i].Target(), inTarget)...)
			}
		}
	}
}

// Converged checks that all moves have ended, and that the dead broker has only partitions without a leader.
func (c *Checker) Converged(img *image.Image, dead record.NodeID) {
	for t := range img.Topics() {
		for i, p := range t.Partitions {
			if t.Name == c.topic && p.Leader != record.NoNode && (p.Moving() || slices.Contains(p.Replicas, dead)) {
				c.run.Stuck("healing", fmt.Sprintf("broker %d stays down, but %s-%d has not been healed: %+v", dead,
					t.Name, i, *p))
			}
		}
	}
}
