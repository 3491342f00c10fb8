package sim

import (
	"fmt"
	"slices"

	"odradek/core/config"
	"odradek/core/stream"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/oracle"
	"odradek/sim/workload"
)

// Some questions are asked of processes as they run: a restart would take the answer with it.

const (
	watchEvery = 250 * Millisecond
	// loadBound is how long a healthy node may lead a coordinator's partition without serving it.
	loadBound = 4 * Second
	// letInBound is how long a broker may wait that has read its registration, once faults have stopped.
	letInBound = 10 * Second
	// cleanBound is how much longer than its pause a cleaner may have nothing to do beside a dirty log.
	cleanBound = 1500 * Millisecond
)

func (w *run) watch() {
	if w.Phase > cluster.PhaseDrain || w.Cfg.BlackBox {
		return
	}
	w.After(watchEvery, cluster.Event{Kind: cluster.EvWatch})
	for _, n := range w.Nodes {
		if n.P != nil && !n.P.Ready {
			n.P.Watched.Cleans = 0 // the cleaner starts when the broker is ready
		}
		switch {
		case n.P == nil || n.P.View.Image == nil || n.P.Ends() || !w.Opt.Nodes[n.ID].Broker:
		case n.P.Ready && n.P.Core.Released(): // it cannot be asked these
		case n.P.Ready:
			checkServed(n)
			checkMemory(n)
			checkCleaned(n)
		default:
			checkLetIn(n)
		}
	}
	w.CheckStableOffsets()
	w.CheckFullReplicas()
}

// checkServed: who leads a partition of a coordinator's topic serves it within a bound, whatever
// happens to other nodes (L8).
func checkServed(n *cluster.Node) {
	p, was := n.P, n.P.Watched.Unserved
	p.Watched.Unserved = nil
	for _, name := range []string{config.GroupsTopic, config.TransactionsTopic, config.ShareStateTopic} {
		t, there := p.View.Image.Topic(name)
		for i := 0; there && i < len(t.Partitions); i++ {
			id := stream.ID{Topic: t.ID, Partition: int32(i)}
			if t.Partitions[i].Leader != n.Self() || p.Core.Coordinating(id) {
				continue
			}
			s, here := p.Core.Look(id)
			if !here || !s.Leading || s.Failed {
				continue
			}
			bound := loadBound
			if n.W.Opt.Limits > 0 { // each batch may need a read of its own
				bound += Time(s.LogEnd-s.LogStart) * n.W.Opt.LongestTrip()
			}
			since, known := was[id]
			if !known {
				since = n.W.Now
			}
			if p.Watched.Unserved == nil {
				p.Watched.Unserved = map[stream.ID]Time{}
			}
			if p.Watched.Unserved[id] = since; n.W.Now > max(since, n.PausedUntil,
				n.SlowUntil+cluster.SlowMost)+bound {
				n.W.Fail(cluster.Liveness, "L8",
					fmt.Sprintf("%s has been the leader of %s-%d for %s, but the coordinator on that node has still "+
						"not loaded the partition",
						n.Name, name, i, n.W.Now-since))
			}
		}
	}
}

// checkLetIn: a broker that has read its own registration is let in within a bound, whatever else is
// written (L9).
func checkLetIn(n *cluster.Node) {
	w, p := n.W, n.P
	if b, ok := p.View.Image.Broker(n.Self()); !ok || b.Incarnation != p.Incarnation || w.Phase != cluster.PhaseDrain ||
		!w.Opt.Profile.Replicates() {
		p.Watched.Registered = 0
		return
	}
	if p.Watched.Registered == 0 {
		p.Watched.Registered = w.Now
	}
	if waited := w.Now - p.Watched.Registered; waited > letInBound {
		w.Fail(cluster.Liveness, "L9", fmt.Sprintf("broker %s should have been unfenced, but is still fenced %s "+
			"after it read its own registration from the metadata log", n.Name,
			waited))
	}
}

// checkMemory shows an oracle what one of the node's replicas knows of producers: each in its turn.
func checkMemory(n *cluster.Node) {
	p := n.P
	var ids []stream.ID
	for t := range p.View.Image.Topics() {
		for i := 0; i < len(t.Partitions) && !config.InternalTopic(t.Name); i++ {
			if t.Partitions[i].Leader == n.Self() && !oracle.Compacts(p.View.Image, t.Name) {
				ids = append(ids, stream.ID{Topic: t.ID, Partition: int32(i)})
			}
		}
	}
	if p.Watched.Next++; len(ids) == 0 {
		return
	}
	id := ids[p.Watched.Next%len(ids)]
	now, here := p.CoreView().Look(id)
	if !here || !now.Leading || now.Failed || now.Written < now.LogEnd {
		return
	}
	var known []oracle.Producer
	for _, e := range p.Core.Producers(id) {
		known = append(known, oracle.Producer{ID: e.ID, Epoch: e.Epoch, Last: e.Last().Offset, Open: e.Open, First: e.TxnFirst})
	}
	n.Logs.CheckMemory(id, &now, known)
}

// checkCleaned: a log that is committed to its end, and half of which nobody has compacted, has its
// turn whatever other logs wait for (L10).
func checkCleaned(n *cluster.Node) {
	w, p := n.W, n.P
	dirty := ""
	for t := range p.View.Image.Topics() {
		for i := 0; i < len(t.Partitions) && (t.Name == workload.KeptTopic || config.InternalTopic(t.Name)); i++ {
			s, here := p.Core.Look(stream.ID{Topic: t.ID, Partition: int32(i)})
			// A replica that is catching up syncs rarely, and compaction must wait for its markers to be durable.
			here = here && slices.Contains(t.Partitions[i].Isr, n.Self())
			if here && s.Dirty > 500_000 && s.HighWatermark == s.LogEnd && !s.Failed && !s.Damaged && !s.Uncleanable {
				dirty = fmt.Sprintf("%s-%d", t.Name, i)
			}
		}
	}
	busy := p.Cleaner != nil || slices.ContainsFunc(p.Dirs, func(d *cluster.LogDir) bool { return d.Swap != nil })
	if dirty != "" && !busy && n.CleanerBlocked() {
		w.Reach(mark.ExemptCleanerBlocked)
		busy = true
	}
	if dirty == "" || busy || p.Watched.Cleans == 0 {
		p.Watched.Cleans = w.Now
	}
	pause := Time(n.Cfg.Cleaner.BackoffMs) * Millisecond
	if since := max(p.Watched.Cleans, n.PausedUntil, n.SlowUntil+cluster.SlowMost); w.Now > since+pause+cleanBound {
		w.Fail(cluster.Liveness, "L10", fmt.Sprintf("the log cleaner of %s has been idle for %s, although %s needs "+
			"compaction",
			n.Name,
			w.Now-since, dirty))
	}
}
