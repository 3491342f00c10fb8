package segment

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/segment/formats"
	"odradek/disk/segment/internal/journal"
	"odradek/disk/segment/tail"
	"odradek/disk/vfs"
	"odradek/disk/vfs/memory"
	"odradek/internal/testkit/need"
)

// stages stands in for the goroutines of the store with write-behind. It holds the work that they have taken.
type stages struct {
	commits []*Commit
	round   *Round
	writes  []TailWrite
}

// withTails returns options for write-behind with a new pool.
func withTails(o Options, budget int64) Options {
	o.Tails = tail.NewPool(tail.Config{Budget: budget, PageSize: 64, BlockSize: 4096})
	o.OverlapCommits, o.JournalStart = true, 1<<40
	return o
}

// onBothPaths runs a test without and with write-behind.
func onBothPaths(t *testing.T, name string, test func(*testing.T, Options)) {
	t.Run(name, func(t *testing.T) { test(t, Options{}) })
	t.Run(name+" with write-behind", func(t *testing.T) { test(t, withTails(Options{}, 1<<20)) })
}

// openBehind starts a process with write-behind. The disk corrupts nothing, so no warning may report a loss.
func (w *world) openBehind() *Dir {
	*w.stages = stages{}
	d := OpenDirWith(w.disk.Mount(), 0, withTails(Options{IndexInterval: 400, IndexBytes: 8000,
		JournalPart: []int64{1024, 1024, 4096}[w.seed%3], JournalPerLog: []int64{1, 1, 1, 8000}[w.seed%4],
		FillStep: []int64{0, 4000}[w.rng.IntN(2)], SealAbove: []int64{1, 500, 0}[w.rng.IntN(3)],
		SyncAllAbove: 2 * w.rng.IntN(2)}, []int64{600, 1 << 20}[w.rng.IntN(2)]))
	d.OnWarning(func(x Warning) {
		if strings.Contains(x.Message, "corrupt") || strings.Contains(x.Message, "acknowledged") {
			w.fatalf("unexpected warning: %+v", x)
		}
	})
	return d
}

func (w *world) beginCommit() bool {
	if c := w.dir.BeginCommit(); c != nil {
		w.stages.commits = append(w.stages.commits, c)
		return true
	}
	return false
}

func (w *world) endCommit(i int) bool {
	c := w.stages.commits[i]
	w.stages.commits = slices.Delete(w.stages.commits, i, i+1)
	c.Run()
	w.take(w.dir.EndCommit(c, nil))
	return w.dir.Err() == nil
}

// endRound ends the round in flight, or else runs a new one. It returns false if no round is due.
func (w *world) endRound() bool {
	r := w.stages.round
	if w.stages.round = nil; r == nil {
		r = w.dir.BeginSync()
	}
	if r != nil {
		r.Run()
		w.take(w.dir.EndSync(r, nil))
	}
	return r != nil
}

// quiesce runs commits and rounds until none is due.
func (w *world) quiesce() bool {
	for range 1000 {
		if w.beginCommit(); len(w.stages.commits) > 0 {
			w.endCommit(len(w.stages.commits) - 1)
		} else if !w.endRound() {
			return w.dir.Err() == nil
		}
	}
	w.fatalf("commits or rounds do not end")
	return false
}

// awaitRound does what the store does while an operation is blocked: only the end of a round resumes it.
func (w *world) awaitRound() bool {
	for w.dir.Failed() && len(w.stages.commits) > 0 { // No round succeeds until the failure is reported.
		w.endCommit(0)
	}
	for !w.endRound() && w.dir.Err() == nil {
		if w.beginCommit(); len(w.stages.commits) == 0 {
			w.fatalf("an operation waits and no round is due")
		}
		w.endCommit(0)
	}
	return w.dir.Err() == nil
}

// stepStages takes one step of a commit, a round or a tail write.
func (w *world) stepStages() bool {
	s := w.stages
	switch n := w.rng.IntN(12); {
	case n < 5:
		w.beginCommit()
	case n < 6 && len(s.commits) > 0:
		s.commits[len(s.commits)-1].Run()
	case n < 8 && len(s.commits) > 0:
		w.endCommit(w.rng.IntN(len(s.commits)))
	case n < 10 && s.round == nil:
		s.round = w.dir.BeginSync()
	case n < 10:
		w.endRound()
	case len(s.writes) == 0:
		w.dir.AgeTails()
		s.writes = w.dir.TailWrites(nil)
	default:
		if err := s.writes[0].Run(); err != nil {
			w.dir.GiveUp(s.writes[0].Stream, err, nil)
		}
		s.writes = s.writes[1:]
	}
	return w.dir.Err() == nil
}

// smallAppend returns an append that may stay in the tail, and adds it to the model.
func (w *world) smallAppend(m *model) contract.DiskOp {
	b := build(spec{base: m.next(), n: 1, epoch: w.epoch, pid: -1, pad: w.rng.IntN(150),
		ts: record.UnixMillis(w.disk.Ops())})
	m.batches = append(m.batches, modelBatch{base: b.BaseOffset, next: b.NextOffset(), data: b.Data})
	return contract.DiskOp{Kind: contract.DiskAppend, Stream: m.id, Generation: m.gen, Batch: b, Sync: true,
		Deferrable: true}
}

// stepBehind takes one random step. Operations other than small appends make up one step in rare.
func (w *world) stepBehind(rare int) bool {
	if len(w.models) == 0 || w.rng.IntN(rare) == 0 {
		return w.step()
	}
	m := w.models[w.rng.IntN(len(w.models))]
	switch n := w.rng.IntN(200); {
	case n < 50:
		return w.write(w.smallAppend(m))
	case n < 53: // every append becomes durable without further operations
		if !w.write(w.smallAppend(m)) || !w.quiesce() {
			return false
		} else if m.durable != m.next() {
			w.fatalf("%s is durable up to %d of %d, and no work is due", m.topic, m.durable, m.next())
		}
	case n < 54:
		return w.write(w.smallAppend(m), contract.DiskOp{Kind: contract.DiskMove, Stream: m.id})
	case n < 56:
		return w.truncate(m)
	case n < 59:
		w.dir.SetScarce(w.rng.IntN(5) == 0)
		w.take(w.dir.Reclaim(noneBusy, nil))
	default:
		return w.stepStages()
	}
	return w.dir.Err() == nil
}

// shutDown ends the work like Store.Close, which begins no commit any more, and checks that no journal remains.
func (w *world) shutDown() bool {
	if w.dir.WantAll(); !w.quiesce() || w.dir.EndJournal() != nil {
		return false
	}
	names, _ := w.disk.DurableNames("")
	text, _ := w.disk.DurableData(formats.StreamsFile)
	if slices.Contains(names, JournalGuard) || slices.Contains(names, journal.Folder) ||
		journal.HasGuardedVersion(text) {
		w.fatalf("a graceful shutdown leaves the journal or a guard: %v", names)
	}
	for _, m := range w.models {
		if m.durable = m.next(); w.needsJournal(m) {
			w.fatalf("a graceful shutdown leaves records of %s outside its segment", m.topic)
		}
	}
	return true
}

// needsJournal reports whether the durable contents of a log's last segment lack an acknowledged batch.
func (w *world) needsJournal(m *model) bool {
	folder, last := formats.FolderName(m.topic, 0), record.Offset(0)
	names, _ := w.disk.DurableNames(folder)
	for _, name := range names {
		if base, is := formats.ParseLog(name); is {
			last = max(last, base)
		}
	}
	data, _ := w.disk.DurableData(folder + "/" + formats.LogName(last))
	return !m.doomed && slices.ContainsFunc(m.batches, func(b modelBatch) bool {
		return b.base >= last && b.next <= m.durable && !bytes.Contains(data, b.data)
	})
}

// checkGuards checks that no other broker can start on segments that lack acknowledged records. It reports whether
// they lack any.
func (w *world) checkGuards() bool {
	if !slices.ContainsFunc(w.models, w.needsJournal) {
		return false
	}
	names, _ := w.disk.DurableNames("")
	if text, _ := w.disk.DurableData(formats.StreamsFile); !slices.Contains(names, JournalGuard) ||
		!journal.HasGuardedVersion(text) {
		w.fatalf("acknowledged records are only in the journal, but a guard is not durable: %v, %.12q", names, text)
	}
	return true
}

// injectAt makes the file operation with the given number end the process or fail. If noSpace is positive, one in that
// many writes to the journal's files also fails with ENOSPC. The result is set once the fault has occurred.
func (w *world) injectAt(at int, fault string, noSpace int) *bool {
	fired := new(bool)
	w.disk.Before = func(op memory.Op) error {
		allocates := op.Kind == memory.OpWrite || op.Kind == memory.OpCreate || op.Kind == memory.OpMkdir
		if noSpace > 0 && allocates && strings.HasPrefix(op.Path, "odradek-journal") && w.rng.IntN(noSpace) == 0 {
			return vfs.ErrNoSpace
		}
		if op.N < at || *fired {
			return nil
		}
		switch *fired = true; {
		case fault == "power loss":
			w.disk.PowerLoss(w.rng.IntN)
		case fault == "crash":
			w.disk.Crash()
		case op.Kind == memory.OpSyncData:
			w.disk.FailSync(op.Path)
		case op.Kind == memory.OpWrite:
			w.disk.FailWrite(op.Path, w.rng.Int64N(op.Len+1))
		default:
			return errors.New("injected fault")
		}
		return nil
	}
	return fired
}

// restartBehind recovers the directory, in a first attempt with a crash, and compares it with the model.
func (w *world) restartBehind() {
	w.injectAt(w.disk.Ops()+1+w.rng.IntN(60), []string{"power loss", "crash"}[w.rng.IntN(2)], 0)
	_, _ = recoverAll(w.open()) // the next recovery shows any damage
	w.disk.Before = nil
	w.disk.Crash()
	w.checkGuards()
	if !w.reopen() || !w.storePoints() {
		_, err := recoverAll(w.open())
		w.fatalf("recovery fails: %v", err)
	}
}

// processBehind runs one process up to a fault or a graceful shutdown, and counts the states that it has reached.
func (w *world) processBehind(reached map[string]int) {
	w.restartBehind()
	fault := []string{"power loss", "power loss", "crash", "I/O error"}[w.rng.IntN(4)]
	fired := w.injectAt(w.disk.Ops()+1+w.rng.IntN(500), fault, []int{0, 0, 12}[w.rng.IntN(3)])
	rare, steps := []int{8, 60}[w.rng.IntN(2)], w.rng.IntN(1500)
	count := func(state string, is bool) {
		if is {
			reached[state]++
		}
	}
	for ; steps > 0 && w.stepBehind(rare); steps-- {
		j := &w.dir.journal
		count("overlapping commits", len(w.dir.commits) == maxCommits)
		count("commit during a round", len(w.dir.commits) > 0 && w.dir.round != nil)
		count("abandoned journal", j.abandoned)
		count("reused slot", j.slots[0] != 0)
		count("largest journal", len(j.slots) == maxJournalParts)
		if pool := w.dir.Tails(); pool.Used() > pool.Limit() {
			w.fatalf("the tails use %d bytes, and the limit is %d", pool.Used(), pool.Limit())
		}
	}
	stopped := steps == 0 && w.shutDown()
	if count("graceful shutdown", stopped); !stopped && !*fired {
		w.fatalf("the directory has failed without a fault: %v", w.dir.Err())
	}
	for _, c := range w.stages.commits { // a failed directory must acknowledge nothing more
		c.Run()
		w.take(w.dir.EndCommit(c, nil))
	}
	if w.disk.Before = nil; fault == "crash" {
		w.disk.Crash()
	} else {
		w.disk.PowerLoss(w.rng.IntN)
	}
	count("records only in the journal", w.checkGuards())
}

// TestWriteBehindAtAnyFault interleaves commits, rounds and tail writes with all operations on logs. Each process ends
// with a power loss, a crash, a failed file operation or a graceful shutdown. Acknowledged records must survive, and
// truncated ones must not return.
func TestWriteBehindAtAnyFault(t *testing.T) {
	reached := map[string]int{}
	for seed := range need.Count[uint64](150, 3000) {
		w := &world{t: t, seed: seed, rng: rand.New(rand.NewPCG(seed, 89)), disk: memory.New(),
			points: map[string]record.Offset{}, stages: &stages{}}
		for range 3 {
			w.processBehind(reached)
		}
		w.restartBehind()
	}
	if t.Log(reached); len(reached) < 7 {
		t.Error("the seeds have not reached all seven states")
	}
}

// behindScenes are the scenes of TestEveryCrashSubset that exist only with write-behind.
func behindScenes() []scene {
	synced := func(w *world) bool { return w.make("t0") && w.put(1, true) && w.sync() }
	commits := func(n int) func(*world) bool {
		return func(w *world) bool {
			ok := synced(w)
			for i := 0; i < n && ok; i++ {
				ok = w.put(1, true) && w.sync()
			}
			return ok
		}
	}
	begin := func(w *world) bool { return w.put(1, true) && (w.beginCommit() || w.dir.Err() == nil) }
	beginTwo := func(w *world) bool { first := begin(w); return first && begin(w) }
	cut := func(w *world) bool {
		m := w.models[0]
		m.before, m.batches, m.durable, m.gen = m.batches, m.batches[:1:1], 2, m.gen+1
		return w.write(contract.DiskOp{Kind: contract.DiskTruncate, Stream: m.id, Generation: m.gen, To: 2})
	}
	return []scene{
		{"commits out of order", commits(1), func(w *world) bool { return beginTwo(w) && w.sync() }},
		{"truncation during a commit", commits(1), func(w *world) bool {
			return begin(w) && cut(w) && begin(w) && w.sync()
		}},
		{"roll during a commit", commits(1), func(w *world) bool {
			return begin(w) && w.roll() && begin(w) && w.sync()
		}},
		{"reuse of a slot", commits(8), func(w *world) bool { return beginTwo(w) && w.sync() }},
		{"graceful shutdown", commits(1), func(w *world) bool { return begin(w) && w.put(1, true) && w.shutDown() }},
		{"replay", commits(2), func(w *world) bool { w.disk.Crash(); return w.reopen() }},
	}
}

// newBehindWorld returns a directory with the given number of logs, whose next appends go to the journal.
func newBehindWorld(t *testing.T, logs int) *world {
	w := &world{t: t, rng: rand.New(rand.NewPCG(1, 1)), disk: memory.New(), points: map[string]record.Offset{},
		stages: &stages{}}
	w.reopen()
	for i := range logs {
		w.make(fmt.Sprint("t", i))
		w.write(w.smallAppend(w.models[i]))
	}
	w.quiesce()
	return w
}

// A round that syncs a log's whole file leaves the log in the journal if a commit has added an entry meanwhile.
func TestShutdownRemovesTheJournalAfterACommitDuringARound(t *testing.T) {
	w := newBehindWorld(t, 1)
	m := w.models[0]
	w.write(w.smallAppend(m), contract.DiskOp{Kind: contract.DiskCheckpoint, Stream: m.id, State: m.state()})
	if w.stages.round = w.dir.BeginSync(); w.stages.round == nil || !w.beginCommit() {
		t.Fatal("test setup: the round and the commit do not overlap")
	}
	if !w.quiesce() || !w.shutDown() {
		t.Fatal(w.dir.Err())
	}
}

// If the first write to a reused slot finds no space, the slot keeps its old entries. A truncation must void them.
func TestTruncationAfterFailedReuseOfASlot(t *testing.T) {
	w := newBehindWorld(t, 2)
	m, other := w.models[0], w.models[1]
	w.write(w.smallAppend(m))
	w.disk.Before = func(op memory.Op) error {
		if op.Kind == memory.OpWrite && op.Path == journal.File && w.dir.journal.slots[0] != 0 {
			return vfs.ErrNoSpace
		}
		return nil
	}
	for !w.dir.journal.abandoned {
		w.quiesce()
		if w.write(w.smallAppend(other)); w.beginCommit() {
			w.endCommit(0)
		}
	}
	m.batches, m.durable = m.batches[:1], 1
	w.write(contract.DiskOp{Kind: contract.DiskTruncate, Stream: m.id, To: 1})
	w.disk.Before = nil
	w.disk.Crash()
	if !w.reopen() || m.next() != 1 {
		t.Fatalf("the log ends at %d after a truncation to 1", m.next())
	}
}

// If another process removes the guard, the check ends the commit in flight and syncs the logs. The next commit
// restores the guard.
func TestGuardRemovedDuringACommit(t *testing.T) {
	w := newBehindWorld(t, 1)
	m := w.models[0]
	w.write(w.smallAppend(m))
	w.quiesce()
	w.write(w.smallAppend(m))
	w.beginCommit()
	check(t, w.dir.removeFolder(JournalGuard))
	if w.take(w.dir.CheckJournal(nil)); m.durable != m.next() || w.needsJournal(m) {
		t.Fatalf("the log is durable up to %d of %d, or depends on an unguarded journal", m.durable, m.next())
	}
	if w.write(w.smallAppend(m)); !w.quiesce() || !w.checkGuards() {
		t.Errorf("the next append has not used the journal: %v", w.dir.Err())
	}
}

// A move removes an abandoned journal, on which the logs of the round in flight still depend.
func TestMoveKeepsAnAbandonedJournalDuringARound(t *testing.T) {
	w := newBehindWorld(t, 2)
	m, moved := w.models[0], w.models[1]
	w.write(w.smallAppend(m))
	w.quiesce()
	acknowledged := m.next()
	w.dir.journal.abandoned = true
	if w.dir.BeginSync() == nil {
		t.Fatal("test setup: no round frees the journal")
	}
	w.dir.Write([]contract.DiskOp{{Kind: contract.DiskMove, Stream: moved.id}}, nil)
	w.disk.Crash()
	if !w.reopen() || m.next() != acknowledged {
		t.Fatalf("the log ends at %d, want %d", m.next(), acknowledged)
	}
}
