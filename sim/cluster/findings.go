package cluster

import (
	"slices"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/mark"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
)

// findings is all that oracles know of the World: it takes what they find, and answers the few
// questions of the interfaces that sim/oracle has for it.
type findings struct{ w *World }

func (f findings) Broken(oracle, found string) { f.w.Fail(Correctness, oracle, found) }
func (f findings) Stuck(oracle, found string)  { f.w.Fail(Liveness, oracle, found) }
func (f findings) Reach(m mark.Mark)           { f.w.Reach(m) }
func (f findings) Event() int64                { return int64(f.w.Events) }

// IsDamaged reports whether damage lies in a node's replica.
func (f findings) IsDamaged(node record.NodeID, topic string, partition int32) bool {
	return f.w.Nodes[node-1].hurtIn(topic, partition)
}

// Partition returns what is known of a client's partition; nil if it is none.
func (f findings) Partition(topic string, partition int32) *oracle.Partition {
	if p := f.w.Ledger.Named(topic, partition); p != nil {
		return &p.Partition
	}
	return nil
}

// LeaderEpoch is the latest of a partition that anybody has published.
func (f findings) LeaderEpoch(topic string, partition int32) record.Epoch {
	return f.w.EpochOf(topic, partition)
}

// Deposed reports whether a node still leads a partition that another one leads by now.
func (f findings) Deposed(topic string, partition int32) bool { return f.w.ledTwice(topic, partition) }

// Overrun reports whether somebody has led a relaxed partition without committed batches.
func (f findings) Overrun(topic string, partition int32) bool {
	at := slices.IndexFunc(f.w.Opt.Topics, func(t scenario.TopicOptions) bool { return t.Name == topic })
	id, ok := f.w.streamOf(at, partition)
	return ok && f.w.Replicas.Overrun(id)
}

// LogStart is where a partition begins.
func (f findings) LogStart(topic string, partition int32) record.Offset {
	return f.w.Beginning(topic, partition)
}

// Unclear reports whether a client does not know what became of some batch.
func (f findings) Unclear(client int, partition int32) bool {
	return f.w.ClientHooks.HasUnknownOutcome(client, partition)
}

// WasFull reports whether a disk has had no room.
func (f findings) WasFull() bool {
	return f.w.Counts[scenario.DiskFull]+f.w.Counts[scenario.NoSpace]+f.w.Counts[scenario.FilledDisk] > 0
}

// Retention says what of a node's replica is to be kept.
func (f findings) Retention(node record.NodeID, topic string, partition int32) oracle.Retention {
	n := f.w.Nodes[node-1]
	r := oracle.Retention{Asked: f.w.ClientHooks.DeletedBelow(topic, partition), Now: n.wall(), Ms: -1, Bytes: -1}
	r.LeaderStart, r.Led = f.w.LogStart(topic, partition)
	if n.P.View.Image != nil {
		r.Ms, r.Bytes = n.retention(topic)
	}
	return r
}

// Unfound are the damaged batches of a partition that no start has found.
func (f findings) Unfound(topic string, partition int32) []oracle.Batch {
	return f.w.Ledger.Named(topic, partition).Unfound()
}

// LeadsDamaged reports whether a node that begins to lead is damaged, and there is nobody else.
func (f findings) LeadsDamaged(node record.NodeID, id stream.ID) bool {
	return f.w.Nodes[node-1].leadsHurt(id)
}

// WatchedNodes are the nodes as oracles know them.
func (w *World) WatchedNodes() (list []oracle.Node) {
	for _, n := range w.Nodes {
		list = append(list, n.known())
	}
	return list
}

// known is a log directory as oracles know it.
func (d *LogDir) known() *oracle.Directory {
	return &oracle.Directory{ID: d.Dir.ID(), Root: d.root, Lost: d.Lost, Failed: d.failed, Files: d.Dir}
}

func (n *Node) known() oracle.Node {
	return oracle.Node{ID: n.Self(), Name: n.Name, Voter: n.W.Opt.Nodes[n.ID].Voter, Disk: n.Disk}
}

// Findings returns the view that oracles have of the cluster.
func (w *World) Findings() findings { return findings{w} }
