package oracle

import (
	"slices"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/clock"
)

// idleBound is how long a caught-up replica may stay out of the ISR in the absence of faults. A lost AlterPartition
// request is retried after two seconds.
const idleBound = 5 * clock.Second

// Idle checks that replicas rejoin the ISR when no client is writing.
type Idle struct {
	findings
	since map[replicaOf]clock.Time // since when each caught-up replica has been outside the ISR
}

// replicaOf identifies a partition's replica on a node.
type replicaOf struct {
	id   stream.ID
	node record.NodeID
}

// Process is the oracle's view of a node's process.
type Process struct {
	Serves bool // it is serving and not shutting down
	Core   Core // set if it is serving
}

// NewIdle returns the checker for idle replicas.
func NewIdle(run Run) *Idle { return &Idle{findings: findings{run}} }

// Look verifies that a caught-up replica on an eligible broker rejoins the ISR even without writes (oracle L5). Until
// it does, min.insync.replicas rejects records. img is the newest metadata, or nil if there is none or the quorum has
// no leader. processes is indexed by node ID minus one.
func (o *Idle) Look(now clock.Time, img *image.Image, processes []Process, f Fitness) {
	was := o.since
	o.since = map[replicaOf]clock.Time{}
	if img == nil {
		return
	}
	for t := range img.Topics() {
		for i, p := range t.Partitions {
			for _, r := range p.Replicas {
				at := replicaOf{stream.ID{Topic: t.ID, Partition: int32(i)}, r}
				if slices.Contains(p.Isr, r) || !isCaughtUp(img, p, at, processes) ||
					f.Excludes(img, t.Name, p, p.Isr, r) {
					continue
				}
				since, known := was[at]
				if !known {
					since = now
				}
				if o.since[at] = since; now > since+idleBound {
					o.failStuck("L5",
						"%s-%d: replica %d has been caught up with leader %d for %s and should have been "+
							"added to the ISR %v",
						t.Name, i, r, p.Leader, now-since, p.Isr)
				}
			}
		}
	}
}

// isCaughtUp reports whether a replica has its leader's whole log, and both nodes are serving.
func isCaughtUp(img *image.Image, p *image.Partition, at replicaOf, processes []Process) bool {
	if !isAvailable(img, p, at.node) || p.Leader == record.NoNode {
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
