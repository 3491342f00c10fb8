package inject

import (
	"odradek/core/image"
	"odradek/core/record"
	"odradek/sim/cluster"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
)

// This file injects the faults of scenario.DepartingCandidate.

// findCandidate starts the race once the node leads a partition with unclean elections and three in-sync replicas.
func (w *Injector) findCandidate(n *cluster.Node) {
	if w.candidate != nil || w.Newest == nil {
		return
	}
	for t := range w.Newest.Topics() {
		unclean, _ := w.Newest.ConfigValue(image.ResourceTopic, t.Name, oracle.UncleanElection)
		if unclean == "true" && len(t.Partitions) > 0 && t.Partitions[0].Leader == n.Self() &&
			len(t.Partitions[0].Isr) == 3 {
			w.candidate = n
			w.later(0, w.removeCandidate)
			return
		}
	}
}

// removeCandidate freezes both followers and crashes the leader, which returns as the only eligible replica and waits
// for their logs. When one follower is back, the former leader shuts down, so that an unclean election is due.
func (w *Injector) removeCandidate() {
	session := w.Opt.Session()
	pause := 2*session + w.Opt.Downtime + Second
	var followers []record.NodeID
	for _, n := range w.Nodes {
		if n != w.candidate && w.Opt.Nodes[n.ID].Broker {
			followers = append(followers, n.Self())
			n.PausedUntil = max(n.PausedUntil, min(w.Now+pause*Time(len(followers)), w.Opt.Safety))
			w.RecordFault(scenario.NodePause, n.Name)
		}
	}
	w.later(session*2/3, func() { w.candidate.Strike(scenario.ProcessCrash) })
	w.later(pause, func() {
		w.poll(func() bool {
			b, registered := w.Newest.Broker(followers[0])
			return registered && !b.Fenced && w.candidate.Strike(scenario.CleanRestart)
		})
	})
}
