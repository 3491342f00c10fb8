package sim

import (
	"fmt"
	"slices"

	"odradek/core/config"
	"odradek/core/stream"
	"odradek/sim/cluster"
	"odradek/sim/workload"
)

// These checks run periodically on live processes, because a restart would destroy the evidence.

const (
	watchEvery = 250 * Millisecond
	// loadBound is how long a healthy node may lead a coordinator's partition without serving it.
	loadBound = 4 * Second
	// unfenceBound is how long a broker may stay fenced after it has read its registration, once faults have stopped.
	unfenceBound = 10 * Second
	// maxCleanerIdle is how long, beyond its backoff, a cleaner may stay idle while a log is dirty.
	maxCleanerIdle = 1500 * Millisecond
)

func (w *run) watch() {
	if w.Phase > cluster.PhaseDrain || w.Cfg.BlackBox {
		return
	}
	w.After(watchEvery, cluster.Event{Kind: cluster.EvWatch})
	for _, n := range w.Nodes {
		if n.P != nil && !n.P.Ready {
			n.P.Watched.Cleans = 0 // The cleaner starts when the broker is ready.
		}
		switch {
		case n.P == nil || n.P.View.Image == nil || n.P.Ends() || !w.Opt.Nodes[n.ID].Broker:
		case n.P.Ready && n.P.Core.Released(): // An earlier release does not expose this state.
		case n.P.Ready:
			checkCoordinatorLoad(n)
			checkCleaned(n)
		case w.IsOut(n):
			n.P.Watched.Registered = 0
		default:
			checkUnfenced(n)
		}
	}
	w.CheckStableOffsets()
	w.CheckFullReplicas()
}

// checkCoordinatorLoad verifies that the leader of a coordinator's partition serves it within a bound, whatever happens
// to other nodes (oracle L8).
func checkCoordinatorLoad(n *cluster.Node) {
	p, was := n.P, n.P.Watched.Unserved
	p.Watched.Unserved = nil
	for _, name := range []string{config.GroupsTopic, config.TransactionsTopic, config.ShareStateTopic} {
		t, exists := p.View.Image.Topic(name)
		for i := 0; exists && i < len(t.Partitions); i++ {
			id := stream.ID{Topic: t.ID, Partition: int32(i)}
			if t.Partitions[i].Leader != n.Self() || p.Core.Coordinating(id) {
				continue
			}
			s, here := p.Core.Look(id)
			if !here || !s.Leading || s.Failed {
				continue
			}
			bound := loadBound
			if n.W.Opt.Limits > 0 { // Each batch may need its own read.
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

// checkUnfenced verifies that a broker that has read its own registration is unfenced within a bound, whatever else is
// being written (oracle L9).
func checkUnfenced(n *cluster.Node) {
	w, p := n.W, n.P
	if b, ok := p.View.Image.Broker(n.Self()); !ok || b.Incarnation != p.Incarnation || w.Phase != cluster.PhaseDrain ||
		!w.Opt.Profile.Replicates() {
		p.Watched.Registered = 0
		return
	}
	if p.Watched.Registered == 0 {
		p.Watched.Registered = w.Now
	}
	if waited := w.Now - p.Watched.Registered; waited > unfenceBound {
		w.Fail(cluster.Liveness, "L9", fmt.Sprintf("broker %s should have been unfenced, but is still fenced %s "+
			"after it read its own registration from the metadata log", n.Name,
			waited))
	}
}

// checkCleaned verifies that a fully committed log that is at least half dirty gets compacted, whatever other logs are
// waiting for (oracle L10).
func checkCleaned(n *cluster.Node) {
	w, p := n.W, n.P
	dirty := ""
	for t := range p.View.Image.Topics() {
		for i := 0; i < len(t.Partitions) && (t.Name == workload.KeptTopic || config.InternalTopic(t.Name)); i++ {
			id := stream.ID{Topic: t.ID, Partition: int32(i)}
			s, here := p.Core.Look(id)
			// A replica that is catching up syncs rarely, and compaction must wait for its markers to be durable.
			here = here && slices.Contains(t.Partitions[i].Isr, n.Self())
			isDue := here && s.Dirty > 500_000 && s.HighWatermark == s.LogEnd
			isIntact := !s.Failed && !s.Damaged && !s.Uncleanable
			if !isDue || !isIntact {
				continue
			}
			if n.MayCompact(id) && !n.AwaitsSwap(id) && !n.RetriesPackOf(id) {
				dirty = fmt.Sprintf("%s-%d", t.Name, i)
			}
		}
	}
	busy := p.Cleaner != nil || slices.ContainsFunc(p.Dirs, func(d *cluster.LogDir) bool { return d.Swap != nil })
	if dirty == "" || busy || p.Watched.Cleans == 0 || n.PausedForSecondCluster() || n.ExpiryPaused() {
		p.Watched.Cleans = w.Now
	}
	pause := Time(n.Cfg.Cleaner.BackoffMs) * Millisecond
	if since := max(p.Watched.Cleans, n.PausedUntil, n.SlowUntil+cluster.SlowMost); w.Now > since+pause+maxCleanerIdle {
		w.Fail(cluster.Liveness, "L10", fmt.Sprintf("the log cleaner of %s has been idle for %s, although %s needs "+
			"compaction",
			n.Name,
			w.Now-since, dirty))
	}
}
