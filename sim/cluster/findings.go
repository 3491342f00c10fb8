package cluster

import (
	"slices"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/mark"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
)

// findings is the oracles' only view of the World. It receives their findings and implements the query interfaces of
// sim/oracle.
type findings struct{ w *World }

func (f findings) Broken(oracle, found string) { f.w.Fail(Correctness, oracle, found) }
func (f findings) Stuck(oracle, found string)  { f.w.Fail(Liveness, oracle, found) }
func (f findings) Reach(m mark.Mark)           { f.w.Reach(m) }
func (f findings) Event() int64                { return int64(f.w.Events) }

func isInternal(name string) bool { return oracle.ClassOf(name) == oracle.Internal }

// Corruption returns the offsets of a node's replica that faults have corrupted or replaced.
func (f findings) Corruption(node record.NodeID, topic string, partition int32) oracle.Corruption {
	return f.w.Nodes[node-1].corruptionOf(topic, partition)
}

// Partition returns the oracle state of a client partition, or nil for any other partition.
func (f findings) Partition(topic string, partition int32) *oracle.Partition {
	if p := f.w.Ledger.OraclePartition(topic, partition); p != nil {
		return &p.Partition
	}
	return nil
}

// LeaderEpoch returns the highest leader epoch of a partition that any node has published.
func (f findings) LeaderEpoch(topic string, partition int32) record.Epoch {
	return f.w.EpochOf(topic, partition)
}

// Deposed reports whether a node still acts as the leader of a partition that has a newer leader.
func (f findings) Deposed(topic string, partition int32) bool { return f.w.ledTwice(topic, partition) }

// Overrun reports whether a partition without fsync has had a leader that lacked committed batches.
func (f findings) Overrun(topic string, partition int32) bool {
	at := slices.IndexFunc(f.w.Opt.Topics, func(t scenario.TopicOptions) bool { return t.Name == topic })
	id, ok := f.w.streamOf(at, partition)
	return ok && f.w.Replicas.Overrun(id)
}

// LogStart returns a partition's log start offset.
func (f findings) LogStart(topic string, partition int32) record.Offset {
	return f.w.Beginning(topic, partition)
}

// Deletable returns the offset below which retention or a DeleteRecords request covers a partition's records.
func (f findings) Deletable(topic string, partition int32) record.Offset {
	if f.w.Cfg.BlackBox && f.w.Opt.Deletes { // clients cannot see which segments retention may delete
		return f.LogStart(topic, partition)
	}
	return max(f.Partition(topic, partition).Expired, f.w.ClientHooks.DeletedBelow(topic, partition))
}

// Uncommitted reports whether a leader has appended a batch at an offset that is not in the committed log.
func (f findings) Uncommitted(topic string, partition int32, offset record.Offset) bool {
	l := f.w.trackedLog(topic, partition)
	return slices.ContainsFunc(l.AppendedAt(offset),
		func(e *oracle.Entry) bool { return !f.w.Replicas.Committed(l.ID, oracle.BatchOf(&e.Batch)) })
}

// Unclear reports whether a client has a batch with an unknown outcome.
func (f findings) Unclear(client int, partition int32) bool {
	return f.w.ClientHooks.HasUnknownOutcome(client, partition)
}

// Retention returns the retention limits of a node's replica.
func (f findings) Retention(node record.NodeID, topic string, partition int32) oracle.Retention {
	n := f.w.Nodes[node-1]
	r := oracle.Retention{Asked: f.w.ClientHooks.DeletedBelow(topic, partition), Now: n.rightWall(), Ms: -1,
		Bytes: -1}
	if f.w.Opt.Faults[scenario.WrongClock] > 0 {
		r.Began = scenario.WallBase - 60_000 // all clocks are skewed by some seconds
	}
	r.LeaderStart, r.Led = f.w.LogStart(topic, partition)
	if n.P.View.Image != nil {
		r.Ms, r.Bytes = n.retention(topic)
	}
	if n.clockError() > 0 && n.mayTrustWrongClock(r.Ms) {
		r.Now = n.wall()
	}
	return r
}

// Unfound returns the corrupted batches of a node's replica that no recovery has detected.
func (f findings) Unfound(node record.NodeID, topic string, partition int32) []oracle.Batch {
	if p := f.w.Ledger.find(topic, partition); p != nil {
		return p.Unfound(f.w.Nodes[node-1])
	}
	return nil
}

// LeadsDamaged reports whether a new leader has a corrupt replica and no other replica is available.
func (f findings) LeadsDamaged(node record.NodeID, id stream.ID) bool {
	return f.w.Nodes[node-1].leadsHurt(id)
}

// WatchedNodes returns the oracles' view of the nodes.
func (w *World) WatchedNodes() (list []oracle.Node) {
	for _, n := range w.Nodes {
		list = append(list, n.oracleView())
	}
	return list
}

// oracleView returns the oracles' view of a log directory.
func (d *LogDir) oracleView() *oracle.Directory {
	return &oracle.Directory{ID: d.Dir.ID(), Root: d.root, Lost: d.Lost, Failed: d.failed, Files: d.Dir}
}

func (n *Node) oracleView() oracle.Node {
	return oracle.Node{ID: n.Self(), Name: n.Name, Voter: n.W.Opt.Nodes[n.ID].Voter, Disk: n.Disk,
		IsOutdated: n.W.isOutdated}
}

// Findings returns the view that oracles have of the cluster.
func (w *World) Findings() findings { return findings{w} }
