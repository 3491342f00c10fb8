package modeltest

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment"
	"odradek/disk/segment/tail"
)

// shutDown stops the node gracefully. It does not return.
func (w *world) shutDown(*log) {
	if w.p == nil {
		return
	}
	w.Logf("graceful shutdown")
	w.settle()
	w.p.closing = true
	for _, l := range w.logs {
		if l.phase == open {
			w.checkpoint(l)
		}
	}
	w.settle()
	w.storeCheckpoints(nil)
	w.p.upkeep.Close()
	for _, d := range w.p.dirs {
		if w.p.failed {
			break
		}
		w.store(d, contract.CleanMark, []byte(`{"version":0,"brokerEpoch":1}`))
		delete(w.stored, w.root(d.ID())+contract.CleanMark)
		d.WantAll()
		w.settle()
		if err := d.CloseFiles(); !w.p.faulted {
			w.must(err)
		}
	}
	w.crash(nil)
}

// start starts a process, and compares what it recovers with the model.
func (w *world) start(withFaults bool) {
	if l := w.damage.mixes; l != nil && w.faults.synced {
		w.mixInEarlierFiles(l)
	}
	w.damage.mixes = nil
	if w.faults.synced && w.serial > 10 && w.oneIn(w.damageOdds) {
		w.damageAtRest()
	}
	if w.faults.left = 0; withFaults && w.starts > 0 && w.oneIn(4) {
		w.armFault(nil)
	}
	w.Logf("start")
	found, err := w.recoverDirs()
	if err != nil {
		w.Logf("recovery fails: %v", err)
		// An interrupted start can leave only the journal's link, which then proves that a damaged log lacks records.
		provesLoss := w.damage.applied && errors.Is(err, segment.ErrJournalRemoved)
		if w.refused = !w.p.faulted; w.refused && !w.damage.mayRefuse && !provesLoss {
			w.Fatalf("recovery fails without a cause: %v", err)
		}
		w.crash(nil)
	}
	if w.acceptJournalDamage(); w.refused {
		return
	}
	all := slices.Concat(found.Logs, found.Missing)
	for _, f := range all {
		w.Logf("  %v", printedEvent{&contract.Event{Kind: contract.EvOpened, Stream: f.Stream, Opened: f.Opened}})
		l := w.logOf(f.Stream)
		// A corrupt partition.metadata can name another topic. Nothing contradicts it after an interrupted creation or
		// deletion.
		isDeleting := func(l *log) bool { return l.topic == f.Opened.Topic && l.phase == deleting }
		isUnlisted := len(f.Opened.Segments) == 0 || slices.ContainsFunc(w.logs, isDeleting)
		isRenamed := l == nil && (len(found.Missing) > 0 || isUnlisted)
		if w.refused = w.damage.mayRefuse && (f.Opened.Damage != "" || isRenamed); w.refused {
			return
		}
		// The copy of a failed move can outlive its deleted log. Recovery then reports the log as missing.
		hasCopy := slices.ContainsFunc(found.Futures, func(c contract.Future) bool { return c.Stream == f.Stream })
		isDeleted := l == nil || l.phase == deleted
		if isDeleted && hasCopy && f.Opened.Damage != "" {
			w.refused = true
			return
		}
		if isDeleted {
			w.Fatalf("recovery has found the deleted log %v", f.Stream)
		}
		w.p.router.Found(f.Stream, f.Opened.Dir)
	}
	for _, l := range w.logs {
		l.inFlight = 0
		if i := slices.IndexFunc(all, func(f segment.Found) bool { return f.Stream == l.id }); i >= 0 {
			w.recovered(l, all[i].Opened)
		} else if l.phase == open {
			w.Fatalf("%v is gone", l)
		} else {
			l.phase = deleted
		}
	}
	w.faults.lostCache = false
	w.resume(found.Futures)
}

func (w *world) recoverDirs() (segment.Recovered, error) {
	p := &process{readAhead: segment.NewReadAhead(1, func() contract.Instant { return 1 })}
	p.upkeep, p.readAhead.Limits = segment.NewUpkeep(p), w.options.Limits
	w.p, w.faults.synced = p, false
	w.starts++
	options := w.options
	options.JournalStart = w.starts << 34
	if w.tails.Budget > 0 {
		options.Tails = tail.NewPool(w.tails)
	}
	var dirs []*segment.Dir
	for id := range stream.DirID(w.dirs) {
		d := segment.OpenDirWith(w.mount(id), id, options)
		d.OnWarning(w.warned)
		delete(w.stored, w.root(id)+contract.LogStartCheckpoint) // Recovery can add entries.
		if w.starts%2 == 0 {
			d.SpreadWrites(1, func(n int, do func(int)) {
				for _, i := range w.rng.Perm(n) {
					do(i)
				}
			})
		}
		p.dirs, dirs = append(p.dirs, &logDir{Dir: d}), append(dirs, d)
		if _, _, err := d.DropCleanMark(); err != nil {
			return segment.Recovered{}, err
		}
	}
	return segment.RecoverAll(dirs, func(recoveries []segment.LogRecovery) {
		var scratch segment.Scratch
		for i := 0; i < len(recoveries) && recoveries[i].Run(&scratch); i++ {
		}
	})
}

// resume issues what the core does after a start.
func (w *world) resume(futures []contract.Future) {
	for _, l := range w.logs {
		if slices.ContainsFunc(l.lost, contract.OffsetRange.Undecided) { // The next recovery must scan it again.
			resume := w.withoutFaults()
			w.storeCheckpoints(nil)
			resume()
		}
		if l.phase == deleting {
			w.issue(l, contract.DiskOp{Kind: contract.DiskDelete, All: true, Returns: l.returns})
		} else if l.phase == open {
			w.sync(l)
		}
	}
	for _, future := range futures {
		w.resumeMove(future)
	}
}

// recovered accepts a recovered log if it matches one of the histories that the crash may have left.
func (w *world) recovered(l *log, o *contract.Opened) {
	if l.dir = o.Dir; l.phase == deleting {
		return
	}
	if o.Damage != "" {
		w.Fatalf("%v is offline: %s", l, o.Damage)
	}
	promised := l.durable
	if !w.faults.lostCache {
		promised = max(promised, l.inFile)
	}
	promised = l.afterUndetectableLoss(promised, o)
	emptying := l.cut != nil && l.cut.All
	if len(l.former) > 0 {
		l.maxStart = max(l.maxStart, l.formerStart)
	}
	l.formerStart = l.maxStart
	switch {
	case o.LogEnd < promised:
		w.Fatalf("%v ends at %d, but %d was promised", l, o.LogEnd, promised)
	case emptying && o.LogStart == o.LogEnd:
	case o.LogStart > l.maxStart || o.LogStart < l.minStart:
		w.Fatalf("%v starts at %d, want %d to %d", l, o.LogStart, l.minStart, l.maxStart)
	}
	l.acceptInterruptedTruncation()
	l.start, l.lost, l.found = o.LogStart, nil, nil
	for _, r := range o.Lost {
		if l.isLoss(r) {
			w.justifyLoss(l, r)
			l.lost = append(l.lost, r)
		}
	}
	w.chooseHistory(l, o, emptying)
	l.doubtLostBatches(promised)
	l.reopen(o)
	l.phase, l.cut, l.syncedTo, l.epoch = open, nil, 0, l.epoch+1
	l.durable, l.maxStart = min(l.durable, l.end), min(max(l.maxStart, l.start), l.end)
	if o.Durable > l.start { // The core relies on this.
		l.durable = max(l.durable, o.Durable)
	}
	l.floor = min(l.floor, max(l.intactEnd(o.RecoveryPoint), o.HighWatermark))
	l.checkpoints = checkpoints{start: min(l.checkpoints.start, l.start), point: l.intactEnd(o.RecoveryPoint),
		watermark: min(o.HighWatermark, l.checkpoints.watermark), cleaned: o.Cleaned}
	w.check(l)
}

// doubtLostBatches handles the lost batches that may never have been written. If a power loss undoes the damage, they
// leave a gap, which is no loss in a compacted log.
func (l *log) doubtLostBatches(promised record.Offset) {
	for _, b := range l.within(promised, l.end) {
		if l.compacted && l.isLost(b.BaseOffset, b.NextOffset()) {
			b.cleaned, b.headerMayGo = true, true
			for i := range b.entries {
				b.entries[i].mayGo = true
			}
		}
	}
}

func (w *world) chooseHistory(l *log, o *contract.Opened, emptying bool) {
	candidates := append([]history{l.history}, l.former...)
	var errs []error
	for _, h := range candidates {
		if len(o.Segments) == 0 || o.Segments[0].Base == o.LogEnd && (emptying || o.LogStart > h.end) {
			h = history{origin: o.LogStart, inherited: o.Producers, end: o.LogEnd}
			l.mayForget = max(l.mayForget, o.LogEnd) // A power loss may still bring back a former history.
			l.minStart, l.cleanedTo = min(l.minStart, o.LogStart), 0
			if emptying { // The new segment's name may not be durable yet.
				l.minStart = min(l.minStart, l.storedStart)
			}
		}
		l.history = h.below(o.LogEnd)
		l.written = l.end
		err := errors.Join(l.compareOpened(o), w.compareAll(l, l.start))
		if o.LogStart < h.origin || o.LogEnd > h.end && !l.isLost(o.LogEnd-1, o.LogEnd) {
			err = fmt.Errorf("%v: the history has only [%d,%d)", l, h.origin, h.end)
		}
		if err == nil {
			if l.former = nil; !w.faults.lostCache {
				l.former = candidates
			}
			return
		}
		errs = append(errs, err)
	}
	w.must(errors.Join(errs...))
}
