package cluster

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/mark"
	"odradek/sim/oracle"
	"odradek/sim/oracle/election"
	"odradek/sim/oracle/local"
)

// This file passes every event of the core, its outputs, and the results of every recovery to the oracles of
// sim/oracle.

// CoreView is the oracles' view of a core.
type CoreView struct{ C *machine }

func (v CoreView) Look(id stream.ID) (oracle.LogState, bool) {
	s, here := v.C.logState(id)
	return oracle.LogState{Topic: s.Topic, LogStart: s.LocalStart, HighWatermark: s.HighWatermark,
		LogEnd: s.LogEnd, Written: s.Written, Durable: s.Durable, Bytes: s.Bytes, Leading: s.Leading, Failed: s.Failed,
		Shortened: s.Shortened, Remote: max(s.LocalStart-s.LogStart, 0)}, here
}

func (v CoreView) Quorum() oracle.QuorumState {
	q := v.C.Quorum()
	return oracle.QuorumState{Leads: Leads(&q), Active: q.Active, Leader: q.Leader, Epoch: q.Epoch,
		HighWatermark: q.HighWatermark, Applied: q.Applied, Role: q.Role.String(), Voted: q.Voted, LogEnd: q.LogEnd}
}

func (v CoreView) Coordinates() (list []stream.ID) {
	for _, at := range v.C.Coordinates() {
		list = append(list, at.Stream)
	}
	return list
}

// lastStep returns the node's most recent step, in the form that oracles see.
func (n *Node) lastStep() *oracle.Step { return &n.P.did }

// observe passes an event of the core and its outputs to the oracles.
func (n *Node) observe(ev *contract.Event) {
	w := n.W
	n.P.did = oracle.Step{Node: n.Self(), Life: n.Life, Event: ev, Effects: &n.P.Fx, Core: CoreView{n.P.Core},
		Image: n.P.View.Image, Wall: n.wall(), Logs: n.Logs,
		Fitness: n.P.fitness(), DiskFault: n.P.diskFault, ExpiryPaused: n.ExpiryPaused()}
	n.trackCauses()
	w.Tracker.Observe(n.lastStep(), n.P.Core.leaderEpochs)
	n.trackDemotion()
	if n.P.trackFreeSpace(ev); !w.Cfg.BlackBox && !n.P.Core.Released() {
		checkReservedSpace(n)
	}
	if detectSecondCluster(n); !w.Alone() && n.P.Booted && !w.Cfg.BlackBox && !n.Forked {
		n.observeReplication()
	} else if n.Forked && n.P.Booted && n.P.election != nil && !n.halts() {
		w.Reach(mark.ExemptSecondCluster)
		n.P.election.Track(n.lastStep(), n.mono())
	}
	if n.P.local != nil {
		n.P.local.Observe(n.lastStep())
		n.observeRoles(ev)
	}
	if w.OnStep != nil {
		w.OnStep(n, &n.P.Fx)
	}
	if w.Opt.Operated && !w.Cfg.BlackBox {
		checkDeposed(n, ev)
	}
	if w.Groups != nil {
		w.Groups.Observe(n.lastStep(), w.Newest)
		w.FaultHooks.AfterGroupStep(n, ev)
	}
	if w.Shares != nil {
		w.Shares.Observe(n.lastStep(), w.Now, w.Newest)
	}
	if w.Txns != nil {
		w.Txns.Observe(n.lastStep())
		n.trackMarkerCalls(ev)
	}
	switch ev.Kind {
	case contract.EvIOFailed:
		n.Logs.CheckTakenOffline(n.lastStep(), n.P.Dirs[ev.Dir].oracleView())
	case contract.EvRequest:
		if c := n.P.Conns[ev.Request.Conn]; c != nil && !w.Cfg.BlackBox {
			n.P.answers.Asked(&c.asked, n.moment(), ev.Request)
		}
		if !w.Cfg.BlackBox {
			n.P.answers.CheckParked(n.moment(), n.lastStep())
		}
	case contract.EvTruncated:
		n.checkLastCopies(ev.Stream)
		w.mendedAll()
	}
	if !w.Cfg.BlackBox {
		n.Logs.Observe(n.lastStep())
	}
	n.stepModels(ev)
	if !w.Cfg.BlackBox && !n.P.Core.Released() {
		checkTruncations(n, ev)
		checkOutcomes(n)
	}
	if slices.ContainsFunc(n.P.Fx.Stores, func(s contract.Store) bool {
		return strings.HasPrefix(s.Slot.Name, stream.MetadataName) && strings.HasSuffix(s.Slot.Name, ".checkpoint")
	}) {
		w.Reach(mark.Snapshot)
	}
}

// checkOutcomes passes the jobs of the last step to oracle T8. In a mixed cluster, it checks only the node's own disk.
func checkOutcomes(n *Node) {
	w := n.W
	if len(n.P.Fx.Jobs) == 0 || w.Newest == nil {
		return
	}
	oracle.Outcomes{Run: findings{w}, Newest: w.Newest, Disk: func(id record.NodeID) *oracle.Disk {
		if id != n.Self() && w.Mixed() {
			return nil
		}
		return w.Nodes[id-1].Disk
	}}.Observe(n.lastStep())
}

// moment returns the current conditions of the process. The result is valid until the next call.
func (n *Node) moment() *oracle.Conditions {
	n.P.moment = oracle.Conditions{Now: n.W.Now, Paused: n.PausedUntil, Slow: n.SlowUntil + SlowMost,
		Lossy:      n.W.LossyUntil,
		Stopping:   n.P.Stopping,
		Forwarding: lastForwardProgress(n), Core: CoreView{n.P.Core},
		Image: n.P.View.Image}
	return &n.P.moment
}

// observeImage passes a metadata image that is about to be published to the oracles.
func (n *Node) observeImage(img *image.Image) {
	w := n.W
	switch {
	case n.Forked:
	case !w.Alone():
		w.publishes(img)
		if !w.Cfg.BlackBox && w.Quorum.Published(n.Self(), img) {
			w.Replicas.FirstPublished(img)
		}
	case !w.Cfg.BlackBox && w.Refusal == nil: // Corrupt metadata may start a different history.
		w.images.Published(img)
	}
}

// observeStart passes the result of recovery to the oracles.
func (n *Node) observeStart(opened []contract.Event) {
	w := n.W
	if !w.Alone() && !n.Forked {
		w.Quorum.Recovered(n.Self())
		w.Replicas.Started(n.Self())
		n.catchUp = oracle.NewCatchUp(findings{w}, w.Opt.Moves.FollowerRate)
	}
	if w.Cfg.BlackBox {
		return
	}
	for _, d := range n.P.Dirs {
		n.Logs.CheckLeftovers(d.oracleView())
	}
	if w.Refusal == nil {
		n.checkPlacedDirsKept()
		n.checkIndexesRebuilt()
	}
	n.Logs.Started()
	if !n.P.Core.Released() {
		n.P.local = local.New(findings{w}, n.oracleView())
		n.P.election = election.New(findings{w}, n.oracleView(), n.Cfg, w.Quorum)
	}
	for i := range opened {
		id, o := opened[i].Stream, opened[i].Opened
		d, name := n.P.Where[id], fmt.Sprintf("%s-%d", o.Topic, id.Partition)
		if d == nil { // The partition's directory is lost.
			continue
		}
		r := oracle.Recovery{ID: id, Opened: o, Dir: d.oracleView(), Folder: d.root + name + "/"}
		if n.Logs.Recovered(&r); n.P.local != nil {
			n.P.local.Recovered(&r)
		}
		if !w.Alone() && o.Damage == "" {
			w.Replicas.Recovered(n.Self(), id, o, r.Folder)
		}
	}
	if w.Refusal == nil {
		n.Logs.CheckFound(opened)
	}
}

// checkCoordinators compares each coordinator's state with its log files, which hold everything that was appended.
func (n *Node) checkCoordinators() {
	if n.P.Core.Released() {
		return
	}
	for _, at := range n.P.Core.Coordinates() {
		name := fmt.Sprintf("%s-%d", config.GroupsTopic, at.Stream.Partition)
		dir := n.P.Where[at.Stream].root + name
		names, err := n.Disk.Names(dir)
		if err != nil {
			continue // The directory is about to be renamed.
		}
		var files [][]byte
		for _, path := range oracle.LogFiles(dir, names) {
			data, _ := n.Disk.Peek(path)
			files = append(files, data)
		}
		oracle.CheckCoordinator(findings{n.W}, n.Name, name, at.Machine, files)
	}
}

// CoreView returns the view that oracles have of the process's core.
func (p *process) CoreView() CoreView { return CoreView{p.Core} }

// Overdue describes background work that the process has not finished, or returns "".
func (p *process) Overdue() string {
	if p.local == nil || p.View.Image == nil {
		return ""
	}
	return p.local.Overdue()
}

// observeReplication passes the last step to the oracles of the quorum and the replicas.
func (n *Node) observeReplication() {
	w := n.W
	if !n.halts() {
		if w.Quorum.Observe(n.lastStep()); n.P.election != nil {
			n.P.election.Observe(n.lastStep(), n.mono(), n.wakeUp())
		}
	}
	if n.P.Fx.Publish != nil { // The new metadata already takes effect within this step.
		w.publishes(n.P.Fx.Publish)
	}
	w.Replicas.Observe(n.lastStep())
	w.Moves.Observe(n.lastStep())
	n.catchUp.Observe(n.lastStep(), w.Now)
}
