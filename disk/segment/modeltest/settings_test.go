package modeltest

import (
	"math"
	"math/rand/v2"

	"odradek/core/base/limit"
	"odradek/core/stream"
	"odradek/disk/segment"
	"odradek/disk/segment/tail"
)

// action is something that the core, a client or the environment does. do may find that it does not apply to the log.
type action struct {
	do        func(*world, *log)
	weight    int
	essential bool // no case omits it
}

var actions = []action{
	{(*world).produce, 30, true},
	{(*world).produceToAll, 6, false},
	{(*world).sync, 2, false},
	{(*world).newEpoch, 2, false},
	{(*world).rollEmpty, 2, false},
	{(*world).checkpoint, 4, false},
	{(*world).storeCheckpoints, 4, false},
	{(*world).truncate, 3, false},
	{(*world).truncateAll, 1, false},
	{(*world).deleteSegments, 1, false},
	{(*world).deleteRecords, 1, false},
	{(*world).purge, 1, false},
	{(*world).create, 3, false},
	{(*world).deleteLog, 1, false},
	{(*world).compact, 6, false},
	{(*world).move, 3, false},
	{(*world).repair, 4, true},
	{(*world).scrub, 1, false},
	{(*world).query, 5, true},
	{(*world).tick, 2, false},
	{(*world).limitSpace, 1, false},
	{(*world).settleAndCheck, 3, false},
	{(*world).removeJournal, 1, false},
	{(*world).crash, 2, false},
	{(*world).shutDown, 1, false},
	{(*world).armFault, 3, false},
	{(*world).corruptWhileRunning, 1, false},
	{(*world).removeWhileRunning, 1, false},
	{(*world).compactBetweenCopies, 3, false},
}

// settings is what stays the same during a case.
type settings struct {
	dirs       int
	options    segment.Options
	tails      tail.Config // without a budget, write-behind is off
	roll       stream.RollLimits
	hardLinks  bool
	prewrites  bool
	valueBytes int // the size of a large value
	hostSteps  int // the limit on the host's steps after each action
	syncShare  int // how many of four logs sync their appends
	txnShare   int // how many of four logs have transactions
	damageOdds int // one in this many restarts follows damage
	weights    []int
}

func pick[T any](rng *rand.Rand, values ...T) T { return values[rng.IntN(len(values))] }

func drawSettings(rng *rand.Rand) settings {
	s := settings{dirs: pick(rng, 1, 1, 2), hardLinks: rng.IntN(2) == 0, prewrites: rng.IntN(3) == 0,
		valueBytes: pick(rng, 10, 10, 200, 1200), hostSteps: pick(rng, 4, 12, 40, 40),
		syncShare: pick(rng, 1, 3, 4), txnShare: pick(rng, 0, 2, 4), damageOdds: pick(rng, 1, 2, 4, 1000)}
	index := stream.IndexLimits{Interval: pick[int32](rng, 1, 150, 600), Bytes: pick[int32](rng, 60, 400, 5000)}
	s.roll = stream.RollLimits{Bytes: pick[int32](rng, 200, 500, 2000, 1<<20), Ms: math.MaxInt32, Index: index}
	s.options = segment.Options{
		IndexInterval: int64(index.Interval), IndexBytes: int64(index.Bytes),
		SealAbove: pick[int64](rng, 1, 300, 0), SyncAllAbove: pick(rng, 1, 0), FillStep: pick[int64](rng, 0, 2000),
		JournalPart: pick[int64](rng, -1, 350, 1500, 5000, 5000, 8192), JournalLeast: pick(rng, 1, 1, 2),
		JournalPerLog: pick[int64](rng, 1, 1000), OverlapCommits: rng.IntN(3) > 0,
		MaxUnsyncedFiles: pick(rng, 0, 0, 2), Limits: pick[limit.Scale](rng, 0, 7, 9, 14, 20),
	}
	if rng.IntN(2) == 0 {
		s.options.Limits = s.options.Limits.Variant(1 + rng.IntN(1<<20))
	}
	if rng.IntN(2) == 0 {
		s.tails = tail.Config{Budget: pick[int64](rng, 300, 2000, 1<<20), PageSize: pick(rng, 16, 64, 512),
			BlockSize: 2048}
	}
	keeps := pick(rng, 1, 2, 3)
	if rng.IntN(6) == 0 { // Many records are durable only in the journal when it is damaged.
		s.options.JournalPart, s.options.JournalLeast, s.roll.Bytes = pick[int64](rng, 5000, 8192), 1, 1<<20
		s.syncShare, s.damageOdds, s.hostSteps, s.valueBytes, keeps = 4, 1, 40, 10, 1
	}
	for _, a := range actions {
		if a.essential || rng.IntN(4) < keeps {
			s.weights = append(s.weights, a.weight*pick(rng, 1, 1, 3))
		} else {
			s.weights = append(s.weights, 0)
		}
	}
	return s
}

func (s *settings) drawAction(rng *rand.Rand) action {
	total := 0
	for _, weight := range s.weights {
		total += weight
	}
	i := 0
	for n := rng.IntN(total); n >= s.weights[i]; i++ {
		n -= s.weights[i]
	}
	return actions[i]
}
