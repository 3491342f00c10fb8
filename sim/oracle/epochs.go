package oracle

import (
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
)

// Epochs judges who appends in which leader epoch (R8): one process of one node, whatever was lost
// between two. Followers append what they are given.
type Epochs struct {
	findings
	alone bool // there is one node
	by    map[logEpoch]process
	last  map[stream.ID]logEpochOf // of the one node
}

// logEpoch is one leader epoch of a log.
type logEpoch struct {
	id    stream.ID
	epoch record.Epoch
}

// logEpochOf is the last leader epoch in which a log was appended to, and by which process.
type logEpochOf struct {
	epoch record.Epoch
	by    process
}

// process is one run of a node's program.
type process struct {
	node record.NodeID
	life uint32
}

// NewEpochs returns a judge of so many nodes.
func NewEpochs(run Run, nodes int) *Epochs {
	return &Epochs{findings: findings{run}, alone: nodes == 1, by: map[logEpoch]process{},
		last: map[stream.ID]logEpochOf{}}
}

// DiskLost forgets what was appended: with an empty disk everything begins anew.
func (e *Epochs) DiskLost() { clear(e.last) }

// Appended is shown each batch that a node appends.
func (e *Epochs) Appended(s *Step, op *contract.DiskOp) {
	by, epoch := process{s.Node, s.Life}, op.Batch.LeaderEpoch
	if e.alone {
		last, known := e.last[op.Stream]
		if known && (epoch < last.epoch || epoch == last.epoch && last.by != by) {
			e.broken("R8", "%v: a restarted broker appended in leader epoch %d, expected an epoch above %d",
				op.Stream, epoch, last.epoch)
		}
		e.last[op.Stream] = logEpochOf{epoch, by}
		return
	}
	if !leadsIn(s, op.Stream, epoch) {
		return
	}
	at := logEpoch{op.Stream, epoch}
	if other, known := e.by[at]; known && other != by {
		e.broken("R8", "%v: node n%d appended records in leader epoch %d, but another broker process (on node n%d) "+
			"had already used that epoch",
			op.Stream, by.node-1, epoch, other.node-1)
	}
	e.by[at] = by
}

// leadsIn reports whether a node leads a log. Of partitions it appends in no epoch but its own.
func leadsIn(s *Step, id stream.ID, epoch record.Epoch) bool {
	if id == stream.Metadata {
		q := s.Core.Quorum()
		return q.Leads && q.Epoch == epoch
	}
	p, here := s.Core.Look(id)
	return here && p.Leading
}
