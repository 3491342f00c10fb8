package sim

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/stream"
	"odradek/sim/mark"
	"odradek/sim/oracle"
)

// The judges of sim/oracle are shown every event of the core and what it led to, and what each
// start has found.

// coreView is what oracles see of a core.
type coreView struct{ c *machine }

func (v coreView) Look(id stream.ID) (oracle.LogState, bool) {
	s, here := v.c.lookAtLog(id)
	return oracle.LogState{Topic: s.Topic, LogStart: s.LogStart, HighWatermark: s.HighWatermark, LogEnd: s.LogEnd,
		Written: s.Written, Durable: s.Durable, Bytes: s.Bytes, Leading: s.Leading, Failed: s.Failed}, here
}

func (v coreView) Quorum() oracle.QuorumState {
	q := v.c.Quorum()
	return oracle.QuorumState{Leads: leads(&q), Active: q.Active, Epoch: q.Epoch, HighWatermark: q.HighWatermark}
}

func (v coreView) Coordinates() (list []stream.ID) {
	for _, at := range v.c.Coordinates() {
		list = append(list, at.Stream)
	}
	return list
}

// lastStep is what the node has done last, as oracles are shown it.
func (n *node) lastStep() *oracle.Step { return &n.p.did }

// observe shows the oracles an event of the core with its effects.
func (n *node) observe(ev *contract.Event) {
	w := n.w
	n.p.did = oracle.Step{Node: n.self(), Life: n.life, Event: ev, Effects: &n.p.fx, Core: coreView{n.p.core},
		Image: n.p.view.Image, Released: n.p.core.released()}
	if !w.alone() && n.p.booted && !w.cfg.BlackBox {
		if !n.halts() {
			w.quorum.Observe(n.lastStep())
		}
		if n.p.fx.Publish != nil { // what it changes acts within the Step
			w.publishes(n.p.fx.Publish)
		}
		w.replicas.Observe(n.lastStep())
		w.moves.Observe(n.lastStep())
		n.catchUp.Observe(n.lastStep(), w.now)
	}
	if w.groups != nil {
		w.groups.Observe(n.lastStep(), w.newest)
		w.faultHooks.AfterGroupStep(n, ev)
	}
	if w.txns != nil {
		w.txns.Observe(n.lastStep())
		n.noteMarkers(ev)
	}
	switch ev.Kind {
	case contract.EvIOFailed:
		n.logs.CheckGivenUp(n.lastStep(), n.p.dirs[ev.Dir].known())
	case contract.EvRequest:
		if c := n.p.conns[ev.Request.Conn]; c != nil && !w.cfg.BlackBox {
			n.p.answers.Asked(&c.asked, n.moment(), ev.Request)
		}
		if !w.cfg.BlackBox {
			n.p.answers.CheckParked(n.moment(), n.lastStep())
		}
	case contract.EvTruncated:
		w.mendedAll()
	}
	if !w.cfg.BlackBox {
		n.logs.Observe(n.lastStep(), w.newest)
	}
	if slices.ContainsFunc(n.p.fx.Stores, func(s contract.Store) bool {
		return strings.HasPrefix(s.Slot.Name, stream.MetadataName) && strings.HasSuffix(s.Slot.Name, ".checkpoint")
	}) {
		w.reach(mark.Snapshot)
	}
}

// moment is how things stand with the process.
func (n *node) moment() *oracle.Moment {
	return &oracle.Moment{Now: n.w.now, Paused: n.pausedUntil, Slow: n.slowUntil + slowMost, Lossy: n.w.lossyUntil,
		Stopping: n.p.stopping, Unheard: !n.w.alone() && n.w.now-n.p.answered > n.session/2,
		Released: n.p.core.released(), Core: coreView{n.p.core}, Image: n.p.view.Image}
}

// observeImage shows the oracles metadata that are about to be published.
func (n *node) observeImage(img *image.Image) {
	w := n.w
	switch {
	case !w.alone():
		w.publishes(img)
		if !w.cfg.BlackBox && w.quorum.Published(n.self(), img) {
			w.replicas.FirstPublished(img)
		}
	case !w.cfg.BlackBox && w.refusal == nil: // damaged metadata may be the beginning of others
		w.images.Published(img)
	}
}

// observeStart shows the oracles what recovery has made of the disk.
func (n *node) observeStart(opened []contract.Event) {
	w := n.w
	if !w.alone() {
		w.quorum.Recovered(n.self())
		w.replicas.Started(n.self())
		n.catchUp = oracle.NewCopies(findings{w}, w.opt.Moves.FollowerRate)
	}
	if w.cfg.BlackBox {
		return
	}
	for _, d := range n.p.dirs {
		n.logs.CheckLeftovers(d.known())
	}
	if w.refusal == nil {
		n.checkPutBack()
		n.checkIndexed()
	}
	n.logs.Started()
	for i := range opened {
		id, o := opened[i].Stream, opened[i].Opened
		d, name := n.p.where[id], fmt.Sprintf("%s-%d", o.Topic, id.Partition)
		if d == nil { // its folder is lost
			continue
		}
		r := oracle.Recovery{ID: id, Opened: o, Dir: d.known(), Folder: d.root + name + "/"}
		n.logs.Recovered(&r)
		if !w.alone() && o.Damage == "" {
			w.replicas.Recovered(n.self(), id, o, r.Folder)
		}
	}
	if w.refusal == nil {
		n.logs.CheckFound(opened)
	}
}

// checkCoordinators shows an oracle what each coordinator has, and the files of its log, which hold
// all that was appended.
func (n *node) checkCoordinators() {
	if n.p.core.released() {
		return
	}
	for _, at := range n.p.core.Coordinates() {
		name := fmt.Sprintf("%s-%d", config.GroupsTopic, at.Stream.Partition)
		folder := n.p.where[at.Stream].root + name
		names, err := n.disk.Names(folder)
		if err != nil {
			continue // its name is about to change
		}
		var files [][]byte
		for _, path := range oracle.LogFiles(folder, names) {
			data, _ := n.disk.Peek(path)
			files = append(files, data)
		}
		oracle.CheckCoordinator(findings{n.w}, n.name, name, at.Machine, files)
	}
}
