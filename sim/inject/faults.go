package inject

import (
	"fmt"

	"odradek/core/base/prng"
	"odradek/core/record"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// NextFault schedules the next fault of a kind at a random time.
func (w *Injector) NextFault(k scenario.FaultKind) {
	mean := w.Opt.Faults[k]
	if mean == 0 || k.IsLast() {
		return
	}
	at := w.Opt.Spells.After(max(w.Now, w.Opt.Settles), Time(w.Faults[k].N(uint64(2*mean)))+Millisecond)
	if at < w.Opt.Safety && w.Cfg.Edit == nil {
		w.At(cluster.Event{Kind: cluster.EvFault, At: at, N: uint64(k)})
	}
}

// inject injects one fault, unless the fault phase is over. The random numbers that a kind consumes do not depend on
// whether the fault can take effect at the moment.
func (w *Injector) inject(k scenario.FaultKind) {
	if w.Phase != cluster.PhaseSafety {
		return
	}
	w.fire(k)
}

// fire generates the parameters of a fault, schedules the next fault of its kind, and applies it.
func (w *Injector) fire(k scenario.FaultKind) {
	w.RecordDecision(k, scenario.FromKind, w.Faults[k].Drawn())
	b := w.RandomFaultParams(&w.Faults[k])
	w.NextFault(k)
	w.applyAndCount(k, &b)
}

// RandomFaultParams generates the random parameters of one fault.
func (w *Injector) RandomFaultParams(rng *prng.Source) cluster.Strike {
	return cluster.Strike{RNG: rng, N: w.Nodes[rng.IntN(len(w.Nodes))], Size: Time(rng.N(uint64(Second))),
		Small: rng.IntN(40), Half: rng.IntN(2) == 0}
}

func (w *Injector) applyAndCount(k scenario.FaultKind, b *cluster.Strike) {
	if w.apply(k, b) {
		w.RecordFault(k, b.N.Name)
	}
}

// apply applies a fault, and reports whether it took effect at once. A fault that waits for a later operation is
// counted when that operation happens.
func (w *Injector) apply(k scenario.FaultKind, b *cluster.Strike) bool {
	n := b.N
	switch k {
	case scenario.ProcessCrash, scenario.PowerLoss, scenario.CleanRestart:
		return n.Strike(k)
	case scenario.PowerLossAt:
		n.CutAt = n.Disk.Ops() + 1 + b.Small
	case scenario.WriteError, scenario.SyncError, scenario.ShortWrite, scenario.MisdirectedRead, scenario.StaleRead:
		armDisk(n, k, w.failingDir(b.Small), b.Half && k != scenario.MisdirectedRead && k != scenario.StaleRead, b.Size)
	case scenario.ConnReset:
		return w.onOpenLink(b.RNG, func(ch *cluster.Channel) { ch.Reset(b.Half) })
	case scenario.ConnStall:
		return w.onOpenLink(b.RNG, func(ch *cluster.Channel) { ch.Stall(b.Half, b.Size) })
	case scenario.HalfOpen:
		return w.onOpenLink(b.RNG, func(ch *cluster.Channel) { ch.HalfOpen(b.Half, 20*Second+20*b.Size) })
	case scenario.ReplyLost:
		w.onOpenLink(b.RNG, func(ch *cluster.Channel) { ch.LosesReply = true })
	case scenario.SwizzleClog:
		return w.stallConnections(b)
	case scenario.OneWayCut:
		blockOneWay(n, b.Half, b.Size+Second/10)
		return true
	case scenario.BitRot:
		return w.Rot(n, b)
	case scenario.MisdirectedWrite:
		return w.misdirect(n, b)
	case scenario.IndexRot, scenario.StateRot, scenario.CheckpointRot:
		return spoilFile(n, k, b)
	case scenario.StorageFault:
		w.injectStorageFault(b)
	case scenario.IsolateNode:
		return w.Isolate(n, 4*b.Size+Second/2)
	case scenario.SplitNodes:
		return w.split(b.RNG, 4*b.Size+Second/2)
	case scenario.CutWay:
		return w.cutOneWay(n, b.Small, 4*b.Size+Second/2)
	case scenario.LossyWays:
		w.LossyUntil = w.Now + 5*b.Size
		return true
	case scenario.RollingRestart:
		return w.roll(b)
	case scenario.WipeNode:
		return LosesDisk(n)
	case scenario.Darkness:
		return w.darken()
	case scenario.WipeDir:
		return losesDir(n)
	case scenario.LeaderDeposed:
		return w.depose(b)
	case scenario.FoldersMoved:
		return crashAndMoveDirs(n, b)
	case scenario.IndexesGone:
		return crashAndDeleteIndexes(n, b)
	case scenario.NodePause:
		n.PausedUntil = max(n.PausedUntil, w.Now+b.Size)
		return true
	case scenario.DiskFull:
		return reportDiskFull(n, b, cluster.FullAt)
	case scenario.NoSpace:
		limitDiskSpace(n, int64(b.Small)*50, 2*b.Size)
	case scenario.SlowDisk:
		n.SlowUntil, n.SlowBy = w.Now+2*b.Size, Time(10+5*b.Small)
		return true
	case scenario.ClockJump:
		n.Skew += record.UnixMillis(int64(b.Size/Microsecond)%20_000) - 10_000
		return true
	case scenario.ClockSkew:
		skewClock(n, int64(b.Size/Microsecond)%200_000-100_000, 10*b.Size)
		return true
	}
	return w.applyOperatorFault(k, b)
}

// failingDir chooses the directory in which a write or fsync fails. With two directories, it prefers the second,
// because the node keeps running without that one.
func (w *Injector) failingDir(choice int) string {
	if w.Opt.Dirs > 1 && choice%4 > 0 {
		return "d1/"
	}
	return ""
}

// onOpenLink calls do with a random connection that neither side knows to be broken. It returns false if there is none.
func (w *Injector) onOpenLink(rng *prng.Source, do func(*cluster.Channel)) bool {
	choice := rng.Uint64()
	open := w.OpenLinks()
	if len(open) == 0 {
		return false
	}
	ch := open[choice%uint64(len(open))]
	w.Note(ch.Name, fmt.Sprintf("hit, of %d", len(open)))
	do(ch)
	return true
}

// stallConnections stalls a random subset of the connections one after another, in both directions, and then resumes
// them in a different order.
func (w *Injector) stallConnections(b *cluster.Strike) bool {
	open := w.OpenLinks()
	gap := b.Size / 20
	for i := range open {
		choice, last := b.RNG.IntN(3), Time(b.RNG.N(uint64(b.Size+Second)))
		if choice > 0 {
			until := w.Now + Time(len(open))*gap + last
			w.After(Time(i)*gap, cluster.Event{Kind: cluster.EvClog, Who: open[i].ID, N: uint64(until)})
		}
	}
	return len(open) > 1
}
