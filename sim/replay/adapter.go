package replay

import (
	"slices"

	"odradek/core"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/recording"
	"odradek/core/stream"
)

// maxAddedWrites bounds the writes that the adapter completes in one step, because each can cause another.
const maxAddedWrites = 100_000

// adapter lets a core replay the recording of another release, whose housekeeping differs. A recording has no
// completions for the state files and checkpoints that this release adds, and has completions for those that it omits
// or postpones. The adapter changes nothing until a step has differed from the recording.
type adapter struct {
	active  bool
	stopped bool // the node is shutting down, which is almost only housekeeping
	ahead   lookahead

	pending map[target][]uint64          // the writes that wait for a recorded completion, by version
	early   map[target]int               // recorded completions of writes that the core has not issued
	durable map[stream.ID]contract.Event // the latest Durable event of each log
	calls   callMatcher
	slots   []contract.Slot // of the pending stores, oldest first

	stores, disk, called int // how many effects of the current step the adapter has seen
}

// target is a state file, or the checkpoint of a log.
type target struct {
	slot contract.Slot
	log  stream.ID
}

func completedTarget(ev *contract.Event) (target, bool) {
	if ev.Kind == contract.EvStored {
		return target{slot: ev.Slot}, true
	}
	return target{log: ev.Stream}, ev.Kind == contract.EvCheckpointed
}

// reset prepares for a new core.
func (a *adapter) reset() {
	*a = adapter{pending: map[target][]uint64{}, early: map[target]int{}, durable: map[stream.ID]contract.Event{}}
}

// translate returns the event that the core must get for a recorded one, or nil if it must get none.
func (a *adapter) translate(recorded *contract.Event) *contract.Event {
	switch recorded.Kind {
	case contract.EvStop:
		a.stopped = true
	case contract.EvDurable:
		a.durable[recorded.Stream] = *recorded
	case contract.EvAnswered:
		return a.calls.answer(recorded, a.active)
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
		a.early[t]++
		return nil
	}
	return recorded
}

// step runs a recorded step, and completes the writes for which the recording has no completion. same reports whether
// the effects equal the recorded ones.
func (a *adapter) step(c *core.Core, s *recording.Step, fx *contract.Effects, same func() bool) (exact bool) {
	a.ahead.step++
	if features := initialFeatures(s.Decision); features != nil {
		c.BeginWith(features)
	}
	if ev := a.translate(s.Event); ev != nil {
		c.Step(s.Now, ev, fx)
	}
	exact = same()
	a.active = a.active || !exact
	a.stores, a.disk, a.called = 0, 0, 0
	a.follow(c, s.Now, fx, exact)
	return exact
}

// follow records new effects, and completes the writes among them that the recording does not complete.
func (a *adapter) follow(c *core.Core, now contract.Now, fx *contract.Effects, exact bool) {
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
		if t, ok := completedTarget(&done); ok && !a.await(t, done.Version, exact) && a.stores < maxAddedWrites {
			c.Step(now, &done, fx)
		}
	}
	a.calls.add(fx.Calls[a.called:])
	a.called = len(fx.Calls)
}

// hasten completes the oldest pending store, because this release may wait for one that the recorded release did not
// wait for. It returns false if none is pending.
func (a *adapter) hasten(c *core.Core, now contract.Now, fx *contract.Effects) bool {
	if len(a.slots) == 0 || a.stores >= maxAddedWrites {
		return false
	}
	t := target{slot: a.slots[0]}
	c.Step(now, &contract.Event{Kind: contract.EvStored, Slot: t.slot, Version: a.pop(t)}, fx)
	a.follow(c, now, fx, false)
	return true
}

// pop removes the oldest pending write of a target, and returns its version.
func (a *adapter) pop(t target) (version uint64) {
	version, a.pending[t] = a.pending[t][0], a.pending[t][1:]
	if i := slices.Index(a.slots, t.slot); i >= 0 {
		a.slots = slices.Delete(a.slots, i, i+1)
	}
	return version
}

// await reports whether a later event of the recording completes a write.
func (a *adapter) await(t target, version uint64, exact bool) bool {
	switch {
	case exact && (!a.active || a.ahead.mentions(t)):
	case a.early[t] > 0:
		a.early[t]--
		return false
	case a.ahead.remaining(t) <= len(a.pending[t]):
		return false
	}
	if a.pending[t] = append(a.pending[t], version); t.slot.Name != "" {
		a.slots = append(a.slots, t.slot)
	}
	return true
}

// initialFeatures returns the feature levels with which a step has created a cluster. A newer release enables more
// features, and their records would shift every later offset of the metadata log.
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

// explains reports whether housekeeping alone can account for the checksum of a step whose effects were not recorded.
func (a *adapter) explains(sum byte, replayed *contract.Effects) bool {
	if a.stopped {
		return true
	}
	most := len(replayed.Stores)
	if a.ahead.completesUnissued(a.pending) {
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
		return op.Kind == contract.DiskCheckpoint && len(a.pending[target{log: op.Stream}]) == 0
	})
}
