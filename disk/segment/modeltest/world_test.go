package modeltest

import (
	"math/rand/v2"
	"slices"

	"odradek/core/record"
	"odradek/disk/vfs/memory"
)

type reporter interface {
	Fatalf(format string, args ...any)
	Logf(format string, args ...any)
}

// world is one case: a disk, the process that uses it, and the model of its logs.
type world struct {
	reporter
	settings
	source    *rand.PCG
	rng       *rand.Rand
	generated *generated

	disk    *memory.Disk
	p       *process // nil while the node is down
	starts  uint64
	logs    []*log
	stored  map[string]string // the contents of the checkpoint files by path, where they are known
	now     record.UnixMillis
	serial  int // makes IDs and values unique
	faults  faults
	damage  damage
	refused bool // damage keeps a log offline or makes it unpredictable, which ends the case
}

func run(t reporter, s script, g *generated) {
	w := &world{reporter: t, source: rand.NewPCG(s.Settings, 0), generated: g, disk: memory.New(),
		stored: map[string]string{}, now: 1000}
	w.rng = rand.New(w.source)
	w.settings = drawSettings(w.rng)
	w.Logf("%+v", w.settings)
	w.format()
	w.disk.Before = w.beforeFileOperation
	for _, seed := range slices.Concat(s.Steps...) {
		w.source.Seed(s.Settings, seed)
		w.untilExit(w.step)
	}
	// Everything that is promised by now must survive a last restart.
	w.source.Seed(s.Settings, 1)
	w.untilExit(func() { pick(w.rng, w.crash, w.crash, w.shutDown)(nil) })
	w.faults.left = 0
	w.untilExit(func() { w.start(false) })
	w.untilExit(func() { w.settleAndCheck(nil) })
}

func (w *world) step() {
	if w.p == nil {
		w.start(true)
		return
	}
	live := slices.DeleteFunc(slices.Clone(w.logs), func(l *log) bool { return l.phase >= deleting })
	switch {
	case w.p.failed: // The other work continues for a moment, and must promise nothing that it cannot keep.
		w.runHost(w.rng.IntN(20))
		w.crash(nil)
	case len(live) == 0:
		w.create(nil)
	default:
		w.drawAction(w.rng).do(w, pick(w.rng, live...))
	}
	w.runHost(w.rng.IntN(w.hostSteps))
}

// exit is the panic with which a crash leaves the code of the process.
type exit struct{}

// untilExit calls do, which ends early if the process does.
func (w *world) untilExit(do func()) {
	if w.refused {
		return
	}
	defer func() {
		if w.faults.exiting {
			w.faults.exiting = false
			if cause := recover(); cause != (exit{}) {
				panic(cause)
			}
		}
	}()
	do()
}

func (w *world) oneIn(n int) bool { return w.rng.IntN(n) == 0 }

// between returns an offset from low to high, including both.
func (w *world) between(low, high record.Offset) record.Offset {
	return low + record.Offset(w.rng.Int64N(int64(high-low)+1))
}

// newUUID repeats the serial number, because recovery takes two IDs that differ in one bit for the same one.
func (w *world) newUUID() record.UUID {
	w.serial++
	high, low := byte(w.serial>>8), byte(w.serial)
	return record.UUID{0: 0xaa, 10: high, 11: low, 14: high, 15: low}
}

func (w *world) must(err error) {
	if err != nil {
		w.Fatalf("%v", err)
	}
}
