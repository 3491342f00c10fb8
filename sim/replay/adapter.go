package replay

import (
	"slices"

	"odradek/core"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/recording"
	"odradek/core/stream"
)

// maxAddedWrites limits the number of writes that the adapter completes in one step, because each completion can cause
// another write.
const maxAddedWrites = 100_000

// adapter lets a core replay a recording from another release, which may write state files and checkpoints at different
// times. The recording has no completion events for writes that the current release adds, and it has completion events
// for writes that the current release omits or postpones. The adapter changes nothing until a step has differed from
// the recording.
type adapter struct {
	active    bool
	stopped   bool // the node is shutting down, so it does little but write state files
	lookahead lookahead

	pending map[writeTarget][]uint64 // versions of the writes that wait for a recorded completion
	// Number of recorded completions for writes that the core has not issued.
	earlyCompletions map[writeTarget]int
	durable          map[stream.ID]contract.Event // the latest Durable event of each log
	calls            callMatcher
	slots            []contract.Slot // the slots of the pending stores, oldest first

	stores, disk, called int // numbers of the current step's outputs that have been processed
}

// writeTarget is the destination of a write: either a state file or the checkpoint of a log.
type writeTarget struct {
	slot contract.Slot
	log  stream.ID
}

func completedTarget(ev *contract.Event) (writeTarget, bool) {
	if ev.Kind == contract.EvStored {
		return writeTarget{slot: ev.Slot}, true
	}
	return writeTarget{log: ev.Stream}, ev.Kind == contract.EvCheckpointed
}

// reset prepares for a new core.
func (a *adapter) reset() {
	*a = adapter{pending: map[writeTarget][]uint64{}, earlyCompletions: map[writeTarget]int{},
		durable: map[stream.ID]contract.Event{}}
}

// translate returns the event to pass to the core in place of a recorded one, or nil if the event must be dropped.
func (a *adapter) translate(recorded *contract.Event) *contract.Event {
	switch recorded.Kind {
	case contract.EvStop:
		a.stopped = true
	case contract.EvDurable:
		a.durable[recorded.Stream] = *recorded
	case contract.EvAnswered:
		return a.calls.matchResponse(recorded, a.active)
	}
	t, completes := completedTarget(recorded)
	if !completes {
		return recorded
	}
	switch ev := *recorded; {
	case len(a.pending[t]) > 0:
		if version := a.pop(t); a.active {
			ev.Version = version
		}
		return &ev
	case a.active:
		a.earlyCompletions[t]++
		return nil
	}
	return recorded
}

// step runs a recorded step, and completes the writes for which the recording has no completion. same reports whether
// the outputs equal the recorded ones.
func (a *adapter) step(c *core.Core, s *recording.Step, fx *contract.Effects, same func() bool) (exact bool) {
	a.lookahead.step++
	if features := initialFeatures(s.Decision); features != nil {
		c.BeginWith(features)
	}
	if ev := a.translate(s.Event); ev != nil {
		c.Step(s.Now, ev, fx)
	}
	exact = same()
	a.active = a.active || !exact
	a.stores, a.disk, a.called = 0, 0, 0
	a.processEffects(c, s.Now, fx, exact)
	return exact
}

// processEffects registers the new outputs in fx, and completes the writes for which the recording has no completion.
func (a *adapter) processEffects(c *core.Core, now contract.Now, fx *contract.Effects, exact bool) {
	for a.stores < len(fx.Stores) || a.disk < len(fx.Disk) {
		var done contract.Event
		if a.stores < len(fx.Stores) {
			store := &fx.Stores[a.stores]
			done = contract.Event{Kind: contract.EvStored, Slot: store.Slot, Version: store.Version}
			a.stores++
		} else if a.disk++; fx.Disk[a.disk-1].Kind == contract.DiskCheckpoint {
			op := &fx.Disk[a.disk-1]
			done = contract.Event{Kind: contract.EvCheckpointed, Stream: op.Stream, Generation: op.Generation,
				UpTo: a.durable[op.Stream].UpTo}
		}
		if t, ok := completedTarget(&done); ok && !a.willComplete(t, done.Version, exact) && a.stores < maxAddedWrites {
			c.Step(now, &done, fx)
		}
	}
	a.calls.add(fx.Calls[a.called:])
	a.called = len(fx.Calls)
}

// completeOldestStore completes the oldest pending store early, because the current release may wait for a store that
// the recorded release did not wait for. It returns false if no store is pending.
func (a *adapter) completeOldestStore(c *core.Core, now contract.Now, fx *contract.Effects) bool {
	if len(a.slots) == 0 || a.stores >= maxAddedWrites {
		return false
	}
	t := writeTarget{slot: a.slots[0]}
	c.Step(now, &contract.Event{Kind: contract.EvStored, Slot: t.slot, Version: a.pop(t)}, fx)
	a.processEffects(c, now, fx, false)
	return true
}

// pop removes the oldest pending write of a target, and returns its version.
func (a *adapter) pop(t writeTarget) (version uint64) {
	version, a.pending[t] = a.pending[t][0], a.pending[t][1:]
	if i := slices.Index(a.slots, t.slot); i >= 0 {
		a.slots = slices.Delete(a.slots, i, i+1)
	}
	return version
}

// willComplete reports whether a later event of the recording completes a write. If so, it registers the write as
// pending.
func (a *adapter) willComplete(t writeTarget, version uint64, exact bool) bool {
	switch {
	case exact && (!a.active || a.lookahead.mentions(t)):
	case a.earlyCompletions[t] > 0:
		a.earlyCompletions[t]--
		return false
	case a.lookahead.remaining(t) <= len(a.pending[t]):
		return false
	}
	if a.pending[t] = append(a.pending[t], version); t.slot.Name != "" {
		a.slots = append(a.slots, t.slot)
	}
	return true
}

// initialFeatures returns the feature levels with which a recorded step created a cluster. The replay must use the same
// levels: a newer release enables more features, and their records would shift every later offset of the metadata log.
func initialFeatures(d *recording.Decision) (features []image.Record) {
	if d == nil {
		return nil
	}
	for _, r := range d.Metadata {
		if _, ok := r.(*image.FeatureLevelRecord); ok {
			features = append(features, r)
		}
	}
	return features
}

// maxPostponedStores is how many state files a release may write in a later step than the recorded one did.
const maxPostponedStores = 4

// explainsChecksum reports whether different state file and checkpoint writes alone can explain the recorded checksum
// of a step. It is used for steps whose outputs were not recorded.
func (a *adapter) explainsChecksum(sum byte, replayed *contract.Effects) bool {
	if a.stopped {
		return true
	}
	most := len(replayed.Stores)
	if a.lookahead.completesUnissued(a.pending) {
		most += maxPostponedStores
	}
	fx := *replayed
	for _, fx.Disk = range [][]contract.DiskOp{
		replayed.Disk, a.withoutAdded(replayed.Disk), slices.DeleteFunc(slices.Clone(fx.Disk), recording.Housekeeping),
	} {
		for stores := range most + 1 {
			if fx.Stores = make([]contract.Store, stores); recording.Sum(&fx) == sum {
				return true
			}
		}
	}
	return false
}

// withoutAdded omits the checkpoints that the adapter has completed.
func (a *adapter) withoutAdded(ops []contract.DiskOp) []contract.DiskOp {
	return slices.DeleteFunc(slices.Clone(ops), func(op contract.DiskOp) bool {
		return op.Kind == contract.DiskCheckpoint && len(a.pending[writeTarget{log: op.Stream}]) == 0
	})
}
