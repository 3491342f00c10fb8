package oracle

import (
	"slices"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/clock"
)

// idleBound is how long a replica that lacks nothing may be out of sync when nothing is in its way:
// a lost AlterPartition is asked again after two seconds.
const idleBound = 5 * clock.Second

// Idle judges replicas when nobody writes.
type Idle struct {
	findings
	since map[replicaOf]clock.Time // that are out of sync and lack nothing
}

// replicaOf is a partition's replica on a node.
type replicaOf struct {
	id   stream.ID
	node record.NodeID
}

// Process is a node's process as others see it.
type Process struct {
	Serves bool // and is not about to stop
	Core   Core // of one that serves
}

// NewIdle returns a judge of idle replicas.
func NewIdle(run Run) *Idle { return &Idle{findings: findings{run}} }

// Look: a replica that has everything, of a broker that takes part, comes to be in sync though
// nobody writes (L5). Until then min.insync.replicas refuses records. img are the newest metadata;
// nil: there are none, or nobody leads the quorum. The processes are in the order of their nodes'
// ids from 1.
func (o *Idle) Look(now clock.Time, img *image.Image, processes []Process) {
	was := o.since
	o.since = map[replicaOf]clock.Time{}
	if img == nil {
		return
	}
	for t := range img.Topics() {
		for i, p := range t.Partitions {
			for _, r := range p.Replicas {
				at := replicaOf{stream.ID{Topic: t.ID, Partition: int32(i)}, r}
				if slices.Contains(p.Isr, r) || !lacksNothing(img, p, at, processes) {
					continue
				}
				since, known := was[at]
				if !known {
					since = now
				}
				if o.since[at] = since; now > since+idleBound {
					o.stuck("L5", "%s-%d: replica %d has been caught up with leader %d for %s and should have been "+
						"added to the ISR %v",
						t.Name, i, r, p.Leader, now-since, p.Isr)
				}
			}
		}
	}
}

// lacksNothing reports whether a replica has its leader's log, on nodes that serve.
func lacksNothing(img *image.Image, p *image.Partition, at replicaOf, processes []Process) bool {
	if !takesPart(img, p, at.node) || p.Leader == record.NoNode {
		return false
	}
	own, leader := &processes[at.node-1], &processes[p.Leader-1]
	if !own.Serves || !leader.Serves {
		return false
	}
	has, here := own.Core.Look(at.id)
	all, leads := leader.Core.Look(at.id)
	return here && leads && all.Leading && !has.Failed && has.Durable == has.LogEnd && has.LogEnd == all.LogEnd &&
		has.LogStart == all.LogStart
}
