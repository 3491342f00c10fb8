package sim

import (
	"fmt"
	"slices"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/sim/mark"
	"odradek/sim/oracle"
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

// watched is what is remembered of a process between two looks.
type watched struct {
	unserved   map[stream.ID]Time // since when
	registered Time               // since when it knows that it is; 0: it does not
	cleans     Time               // when its cleaner last had something to do, or no reason to
	next       int                // of its replicas: the one whose memory is looked at next
	markers    []markerCall
	races      races
}

func (w *run) watch() {
	if w.phase > phaseDrain || w.cfg.BlackBox {
		return
	}
	w.after(watchEvery, event{kind: evWatch})
	for _, n := range w.nodes {
		switch {
		case n.p == nil || n.p.view.Image == nil || n.p.ends() || !w.opt.Nodes[n.id].Broker:
		case n.p.ready && n.p.core.released(): // it cannot be asked these
		case n.p.ready:
			checkServed(n)
			checkMemory(n)
			checkCleaned(n)
		default:
			checkLetIn(n)
		}
	}
	w.checkStableOffsets()
}

// checkServed: who leads a partition of a coordinator's topic serves it within a bound, whatever
// happens to other nodes (L8).
func checkServed(n *node) {
	p, was := n.p, n.p.watched.unserved
	p.watched.unserved = nil
	for _, name := range []string{config.GroupsTopic, config.TransactionsTopic} {
		t, there := p.view.Image.Topic(name)
		for i := 0; there && i < len(t.Partitions); i++ {
			id := stream.ID{Topic: t.ID, Partition: int32(i)}
			if t.Partitions[i].Leader != n.self() || p.core.Coordinating(id) {
				continue
			}
			if s, here := p.core.Look(id); !here || !s.Leading || s.Failed {
				continue
			}
			since, known := was[id]
			if !known {
				since = n.w.now
			}
			if p.watched.unserved == nil {
				p.watched.unserved = map[stream.ID]Time{}
			}
			if p.watched.unserved[id] = since; n.w.now > max(since, n.pausedUntil, n.slowUntil+slowMost)+loadBound {
				n.w.fail(Liveness, "L8", fmt.Sprintf("%s has led %s-%d for %s, and does not serve it", n.name, name, i,
					n.w.now-since))
			}
		}
	}
}

// checkLetIn: a broker that has read its own registration is let in within a bound, whatever else is
// written (L9).
func checkLetIn(n *node) {
	w, p := n.w, n.p
	if b, ok := p.view.Image.Broker(n.self()); !ok || b.Incarnation != p.incarnation || w.phase != phaseDrain ||
		!w.opt.Profile.replicates() {
		p.watched.registered = 0
		return
	}
	if p.watched.registered == 0 {
		p.watched.registered = w.now
	}
	if waited := w.now - p.watched.registered; waited > letInBound {
		w.fail(Liveness, "L9", fmt.Sprintf("%s has known of its registration for %s, and is not let in", n.name, waited))
	}
}

// checkMemory shows an oracle what one of the node's replicas knows of producers: each in its turn.
func checkMemory(n *node) {
	p := n.p
	var ids []stream.ID
	for t := range p.view.Image.Topics() {
		for i := 0; i < len(t.Partitions) && !config.InternalTopic(t.Name); i++ {
			if t.Partitions[i].Leader == n.self() && !oracle.Compacts(p.view.Image, t.Name) {
				ids = append(ids, stream.ID{Topic: t.ID, Partition: int32(i)})
			}
		}
	}
	if p.watched.next++; len(ids) == 0 {
		return
	}
	id := ids[p.watched.next%len(ids)]
	now, here := coreView{p.core}.Look(id)
	if !here || !now.Leading || now.Failed || now.Written < now.LogEnd {
		return
	}
	var known []oracle.Producer
	for _, e := range p.core.Producers(id) {
		known = append(known, oracle.Producer{ID: e.ID, Epoch: e.Epoch, Last: e.Last().Offset, Open: e.Open, First: e.TxnFirst})
	}
	n.logs.CheckMemory(id, &now, known)
}

// checkCleaned: a log that is committed to its end, and half of which nobody has compacted, has its
// turn whatever other logs wait for (L10).
func checkCleaned(n *node) {
	w, p := n.w, n.p
	dirty := ""
	for t := range p.view.Image.Topics() {
		for i := 0; i < len(t.Partitions) && (t.Name == keptTopic || config.InternalTopic(t.Name)); i++ {
			s, here := p.core.Look(stream.ID{Topic: t.ID, Partition: int32(i)})
			if here && s.Dirty > 500_000 && s.HighWatermark == s.LogEnd && !s.Failed && !s.Damaged && !s.Uncleanable {
				dirty = fmt.Sprintf("%s-%d", t.Name, i)
			}
		}
	}
	busy := p.cleaner != nil || slices.ContainsFunc(p.dirs, func(d *logDir) bool { return d.swap != nil })
	if dirty == "" || busy || p.watched.cleans == 0 || w.opt.Disks.Every > 0 || (findings{w}).WasFull() {
		p.watched.cleans = w.now
	}
	pause := Time(n.cfg.Cleaner.BackoffMs) * Millisecond
	if since := max(p.watched.cleans, n.pausedUntil, n.slowUntil+slowMost); w.now > since+pause+cleanBound {
		w.fail(Liveness, "L10", fmt.Sprintf("the cleaner of %s has done nothing for %s, and %s is dirty", n.name,
			w.now-since, dirty))
	}
}

// checkReadable: no coordinator says that it cannot read its log. No fault here damages one.
func (n *node) checkReadable(note *contract.Note) {
	switch note.Kind {
	case contract.NoteGroupsUnreadable, contract.NoteTransactionsUnreadable, contract.NoteGroupsDamaged,
		contract.NoteTransactionsDamaged:
		if n.w.refusal == nil && !n.anyDirFailed() {
			n.w.fail(Correctness, "unreadable", fmt.Sprintf("%s: %s %v", n.name, note.Kind, note.Fields))
		}
	}
}

func (n *node) anyDirFailed() bool {
	for _, d := range n.p.dirs {
		if d.lost || d.dir.Err() != nil {
			return true
		}
	}
	return false
}

// noteCompaction notes what the cleaner does, and that a coordinator reads a log that it has been at.
func (n *node) noteCompaction(ev *contract.Event) {
	switch ev.Kind {
	case contract.EvSwapped:
		n.compacted[ev.Stream] = true
		fallthrough
	case contract.EvCompacted:
		n.p.watched.cleans = n.w.now
	}
	for i := range n.p.fx.Jobs {
		if job := &n.p.fx.Jobs[i]; job.Kind == contract.JobLoad && n.compacted[job.Stream] && n.coordinates(job.Stream) {
			n.w.reach(mark.LoadedCompacted)
		}
	}
}

// coordinates reports whether a log is of a coordinator's topic.
func (n *node) coordinates(id stream.ID) bool {
	if n.p.view.Image == nil {
		return false
	}
	t, ok := n.p.view.Image.TopicByID(id.Topic)
	return ok && config.InternalTopic(t.Name)
}
