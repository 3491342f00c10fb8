package oracle

import (
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
)

// Epochs verifies that only one process of one node appends as the leader in each leader epoch, whatever data was lost
// between two processes (oracle R8). Appends by followers are not checked.
type Epochs struct {
	findings
	singleNode bool // the cluster has a single node
	appenders  map[logEpoch]process
	last       map[stream.ID]latestAppend // used only with a single node
}

// logEpoch is one leader epoch of a log.
type logEpoch struct {
	id    stream.ID
	epoch record.Epoch
}

// latestAppend is the latest leader epoch in which a log was appended to, and the process that did so.
type latestAppend struct {
	epoch    record.Epoch
	appender process
}

// process identifies one incarnation of a node.
type process struct {
	node record.NodeID
	life uint32
}

// NewEpochs returns the checker for a cluster with the given number of nodes.
func NewEpochs(run Run, nodes int) *Epochs {
	return &Epochs{findings: findings{run}, singleNode: nodes == 1, appenders: map[logEpoch]process{},
		last: map[stream.ID]latestAppend{}}
}

// DiskLost forgets all appends, because epochs start again on an empty disk.
func (e *Epochs) DiskLost() { clear(e.last) }

// Appended checks a batch that a node appends.
func (e *Epochs) Appended(s *Step, op *contract.DiskOp) {
	by, epoch := process{s.Node, s.Life}, op.Batch.LeaderEpoch
	if e.singleNode {
		last, known := e.last[op.Stream]
		if known && (epoch < last.epoch || epoch == last.epoch && last.appender != by) {
			e.fail("R8", "%v: a restarted broker appended in leader epoch %d, expected an epoch above %d",
				op.Stream, epoch, last.epoch)
		}
		e.last[op.Stream] = latestAppend{epoch, by}
		return
	}
	if !leadsIn(s, op.Stream, epoch) {
		return
	}
	at := logEpoch{op.Stream, epoch}
	if other, known := e.appenders[at]; known && other != by {
		e.fail("R8", "%v: node n%d appended records in leader epoch %d, but another broker process (on node n%d) "+
			"had already used that epoch",
			op.Stream, by.node-1, epoch, other.node-1)
	}
	e.appenders[at] = by
}

// leadsIn reports whether a node leads a log. A partition leader appends only in its own epoch, so epoch matters only
// for the metadata log.
func leadsIn(s *Step, id stream.ID, epoch record.Epoch) bool {
	if id == stream.Metadata {
		q := s.Core.Quorum()
		return q.Leads && q.Epoch == epoch
	}
	p, here := s.Core.Look(id)
	return here && p.Leading
}
