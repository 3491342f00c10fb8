package replicarules

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
)

// role is a role that a broker gives to one of its replicas, or a leader to a follower.
type role int

const (
	hosted role = iota
	leader
	follower
	inSync
	readReplica
	futureReplica
	coordinator
	roleCount
)

// roles has the name of each role and the sources of its rules.
var roles = [roleCount]struct{ name, source string }{
	hosted:        {"replica", "KIP-455 and KIP-631"},
	leader:        {"leader", "KIP-101, KIP-320 and KIP-595"},
	follower:      {"follower", "KIP-101, KIP-279, KIP-320 and KIP-595"},
	inSync:        {"ISR member", "KIP-16, KIP-497, KIP-841, KIP-903 and KIP-966"},
	readReplica:   {"read replica", "KIP-392"},
	futureReplica: {"future replica", "KIP-113 and KIP-858"},
	coordinator:   {"coordinator", "KIP-98, KIP-848 and KIP-932"},
}

// way is the gain or the loss of a role. A replica that acts in a role must have gained it. A test fails unless each
// way has a case that its rule rejects.
type way struct {
	role role
	verb string
}

func gaining(r role) way { return way{r, "gaining"} }

func losing(r role) way { return way{r, "losing"} }

func (w way) String() string {
	return fmt.Sprintf("%s the role of %s (%s)", w.verb, roles[w.role].name, roles[w.role].source)
}

// checkChange checks a replica whose state has changed in this step.
func (c *Checker) checkChange(r *replica) {
	self := c.node.ID
	if r.is.Online && !r.was.Online {
		c.require(r, gaining(hosted), slices.Contains(r.view().Replicas, self), "the metadata assigns it to the broker")
	}
	if r.is.Leading && !r.was.Leading {
		c.require(r, gaining(leader), r.view().Leader == self, "the committed metadata names it as the leader")
		c.require(r, gaining(leader), !r.is.Truncating, "it has finished its truncation")
	}
	if r.is.Coordinating && !r.was.Coordinating {
		c.require(r, gaining(coordinator), r.is.Leading, "it leads the partition")
	}
	if r.is.Leading {
		c.trackLag(r)
	}
	if r.is.Leading && r.was.Leading && r.is.Start > r.was.Start {
		bounds, _ := c.image.Bounds(r.id)
		c.require(r, gaining(leader), bounds.Start == record.NoOffset || r.is.Start <= bounds.Start,
			"it deletes records only below the committed log start")
	}
	switch {
	case !r.was.Online || r.is.HighWatermark <= max(r.was.HighWatermark, r.is.Start):
	case r.is.Leading:
		c.checkCommit(r)
	case !r.was.Leading:
		c.checkLearnedWatermark(r)
	}
}

// checkDue checks a replica of a broker that has applied all of its metadata.
func (c *Checker) checkDue(r *replica) {
	p, self := r.view(), c.node.ID
	c.require(r, losing(leader), !r.is.Leading || p.Leader == self, "it resigns when the metadata says so")
	c.require(r, losing(coordinator), !r.is.Coordinating || r.is.Leading, "it resigns with the partition's leader")
	c.require(r, losing(hosted), !r.is.Online || slices.Contains(p.Replicas, self), "a removed replica stops")
	c.require(r, gaining(leader), r.is.Leading || p.Leader != self || !r.is.Online || r.external,
		"it leads when the metadata says so")
	if r.is.Leading && c.step.Event.Kind == contract.EvTimeout {
		c.checkRemovalsDue(r)
	}
}

func (c *Checker) checkDiskOp(r *replica, op *contract.DiskOp) {
	switch op.Kind {
	case contract.DiskCreate:
		r.epochs, r.assignment, r.deferredEnd = epochs{}, 0, 0
	case contract.DiskAppend:
		if op.Copied {
			c.checkCopy(r, &op.Batch)
		} else if c.step.Event.Kind != contract.EvTruncated {
			c.require(r, gaining(leader), r.ledBy(c.node.ID, op.Batch.LeaderEpoch), "it appends in its own epoch")
		}
		r.epochs.append(&op.Batch)
		if op.Deferrable {
			r.deferredEnd = op.Batch.NextOffset()
		}
	case contract.DiskTruncate:
		c.checkTruncation(r, op)
	case contract.DiskMove:
		c.require(r, losing(futureReplica), r.assignment == 0,
			"it replaces the log only after the controller has confirmed its directory")
		// Otherwise the loss of that directory would look like a partition that has not been created yet.
		c.require(r, losing(futureReplica), r.view().DirectoryOf(c.node.ID) == c.boot.Dirs[op.Move.Dir].ID ||
			c.image.Feature(image.MetadataVersion) < image.MetadataVersionDirectories,
			"it replaces the log only if the metadata names its directory")
	}
}

// placement is a log directory that an operator has requested for a partition.
type placement struct {
	topic     string
	partition int32
	path      string
}

// checkFutureCopy checks a job that copies records to a future replica.
func (c *Checker) checkFutureCopy(m *contract.Move) {
	r, path := c.replica(m.Stream), strings.TrimRight(c.boot.Dirs[m.Dir].Path, "/")
	c.require(r, gaining(futureReplica),
		c.placements[placement{m.Topic, m.Stream.Partition, path}] || slices.Contains(c.boot.Futures, m.Future),
		"an operator has requested its directory, or recovery has found it")
	c.require(r, gaining(futureReplica), m.Dir != m.From, "it is in another directory than the log")
}
