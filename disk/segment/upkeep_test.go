package segment

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
	"odradek/disk/vfs/memory"
)

// twoDirs is a node with two log directories. The partition orders-0 is created in the first.
type twoDirs struct {
	t      *testing.T
	disks  [2]*memory.Disk
	dirs   []*Dir
	upkeep *Upkeep
	in     stream.DirID // log directory that holds the partition
	all    []byte       // all of the partition's batches
	next   record.Offset
}

func (n *twoDirs) View(id stream.ID) (View, func(), bool) {
	v, ok := n.dirs[n.in].View(id)
	return v, func() {}, ok
}

func (n *twoDirs) Dir(id stream.DirID) *Dir { return n.dirs[id] }

func (n *twoDirs) With(dir stream.DirID, _ stream.ID, do func(*Dir)) { do(n.dirs[dir]) }

func newTwoDirs(t *testing.T) *twoDirs {
	n := &twoDirs{t: t, disks: [2]*memory.Disk{memory.New(), memory.New()}}
	n.start()
	n.do(contract.DiskOp{Kind: contract.DiskCreate, Topic: "orders"})
	for range 3 {
		n.append(4)
		n.do(contract.DiskOp{Kind: contract.DiskRoll, Base: n.next, State: &contract.LogState{
			Epochs: []stream.EpochStart{{Epoch: 0, Start: 0}}}})
	}
	n.append(2)
	return n
}

// start recovers both log directories, and returns the logs and copies that it finds.
func (n *twoDirs) start() (found []*contract.Opened, futures []contract.Future) {
	n.t.Helper()
	n.dirs, n.upkeep = nil, NewUpkeep(n)
	for i, disk := range n.disks {
		disk.Before = nil
		disk.Crash()
		n.dirs = append(n.dirs, OpenDirWith(disk.Mount(), stream.DirID(i),
			Options{IndexInterval: 400, IndexBytes: 8000, JournalLeast: 1, JournalPart: 4096}))
	}
	dirs, err := AllFolders(n.dirs)
	check(n.t, err)
	for i, d := range n.dirs {
		for _, f := range dirs[i] {
			l, o, err := d.Recover(f, &Scratch{})
			if check(n.t, err); l != nil {
				check(n.t, d.Add(l))
				found, n.in = append(found, o), d.id
			}
		}
	}
	Moved(n.dirs)
	futures, err = Futures(n.dirs)
	check(n.t, err)
	for _, d := range n.dirs {
		lost, err := d.Enlist()
		check(n.t, err)
		for _, f := range lost {
			found = append(found, f.Opened)
		}
	}
	return found, futures
}

func (n *twoDirs) do(op contract.DiskOp) {
	op.Stream = sid("a")
	n.dirs[n.in].writeAll([]contract.DiskOp{op})
	n.dirs[n.in].syncAll()
}

// append durably appends the given number of batches, each with three records.
func (n *twoDirs) append(batches int) {
	for range batches {
		s := spec{base: n.next, n: 3, pid: -1, pad: 40, ts: record.UnixMillis(1000 + len(n.all))}
		n.do(contract.DiskOp{Kind: contract.DiskAppend, Batch: build(s), Sync: true})
		n.all, n.next = append(n.all, stamped(s)...), n.next+3
	}
}

// batchBytes is the size of each batch.
var batchBytes = len(stamped(spec{n: 3, pid: -1, pad: 40}))

func (n *twoDirs) truncate(to record.Offset) {
	n.do(contract.DiskOp{Kind: contract.DiskTruncate, To: to})
	n.all, n.next = n.all[:int(to)/3*batchBytes], to
}

func (n *twoDirs) plan(step contract.MoveStep) *contract.Move {
	return &contract.Move{Future: contract.Future{Stream: sid("a"), Topic: "orders", Dir: 1, Name: record.UUID{7}},
		Step: step, Bytes: 500}
}

func (n *twoDirs) step(step contract.MoveStep) *contract.Moved {
	events := n.upkeep.Do(&contract.Job{Kind: contract.JobMove, Stream: sid("a"), Move: n.plan(step)})
	return events[len(events)-1].Moved
}

func (n *twoDirs) catchUp() {
	n.t.Helper()
	for done := n.step(contract.MoveCopy); done.Behind; done = n.step(contract.MoveCopy) {
		if done.Err != errcode.None {
			n.t.Fatal(done.Why)
		}
	}
}

func (n *twoDirs) handOver() *contract.Moved {
	op := contract.DiskOp{Kind: contract.DiskMove, Stream: sid("a"), Move: n.plan(contract.MoveSwap)}
	n.dirs[0].writeAll([]contract.DiskOp{op})
	h := n.dirs[0].HandOver(&op)
	for h.Step(n.upkeep) {
	}
	_, in, events := h.End()
	n.in = in
	return events[len(events)-1].Moved
}

// checkComplete verifies that the log holds exactly the appended batches.
func (n *twoDirs) checkComplete(when string) {
	n.t.Helper()
	v, _, _ := n.View(sid("a"))
	if got := v.Load(0, 1<<20); !bytes.Equal(got.Bytes, n.all) {
		n.t.Fatalf("%s: directory %d has %d bytes (%v), want the %d that were appended", when, n.in, len(got.Bytes),
			got.Err, len(n.all))
	}
}

// dirNames returns the partition's directories in the form "0" or "1-future": the log directory and the suffix.
func (n *twoDirs) dirNames() (names []string) {
	for i, disk := range n.disks {
		all, _ := disk.Names("")
		for _, name := range all {
			if rest, is := strings.CutPrefix(name, testFolder); is {
				names = append(names, "01"[i:i+1]+rest[min(len(rest), 33):])
			}
		}
	}
	return names
}

// failAt injects a fault at the nth operation from now on either disk. The result reports whether it has fired.
func (n *twoDirs) failAt(nth int, fault func() error) (fired *bool) {
	fired = new(bool)
	for _, disk := range n.disks {
		disk.Before = func(memory.Op) error {
			if nth--; nth != -1 {
				return nil
			}
			*fired = true
			return fault()
		}
	}
	return fired
}

func (n *twoDirs) losePower(seed int) func() error {
	return func() error {
		rng := rand.New(rand.NewPCG(uint64(seed), 1))
		for _, disk := range n.disks {
			disk.PowerLoss(rng.IntN)
		}
		return nil
	}
}

// A copy follows its log through appends, truncations and rolls, and accepts appends after the handover.
func TestCopyFollowsItsLog(t *testing.T) {
	n := newTwoDirs(t)
	n.catchUp()
	n.truncate(18)
	n.append(5)
	n.catchUp()
	n.append(1)
	if done := n.handOver(); !done.Swapped || done.End != n.next || done.Copied != int64(batchBytes) {
		t.Fatalf("%+v, want one batch to be left for the handover", done)
	}
	n.append(3)
	n.checkComplete("moved")
	n.step(contract.MoveClear)
	if found, futures := n.start(); len(found) != 1 || len(futures) > 0 || !slices.Equal(n.dirNames(), []string{"1"}) {
		t.Fatalf("recovery finds %d logs and %d copies in %v", len(found), len(futures), n.dirNames())
	}
	n.checkComplete("after a restart")
}

// After a power loss or an I/O error at any operation of a handover, recovery finds exactly one log with all records.
// It reports a copy that has not taken over.
func TestHandoverInterrupted(t *testing.T) {
	in := map[stream.DirID]int{}
	for at, fired := 0, new(true); *fired; at++ {
		for seed := range 4 {
			n := newTwoDirs(t)
			n.catchUp()
			n.append(2)
			fault := n.losePower(seed)
			if seed == 0 {
				fault = func() error { return vfs.ErrIO }
			}
			fired = n.failAt(at, fault)
			if done := n.handOver(); done.Err == errcode.None {
				n.step(contract.MoveClear)
			}
			found, futures := n.start()
			if want := [][]string{{"0", "1-future"}, {"1"}}[n.in]; len(found) != 1 || found[0].Damage != "" ||
				!slices.Equal(n.dirNames(), want) || len(futures) != len(want)-1 {
				t.Fatalf("at operation %d: %d logs and %d copies in %v", at, len(found), len(futures), n.dirNames())
			}
			n.checkComplete("interrupted")
			in[n.in]++
		}
	}
	if in[0] < 40 || in[1] < 40 {
		t.Errorf("too few runs ended in one of the log directories: %v", in)
	}
}

// If a disk is lost at any operation of a handover, the log is either complete on the other disk or reported as lost. A
// partial copy never counts as the log, and a leftover copy keeps the partition from being recreated empty.
func TestHandoverLosesADirectory(t *testing.T) {
	for lost := range 2 {
		for at, fired := 0, new(true); *fired; at++ {
			n := newTwoDirs(t)
			n.catchUp()
			n.append(2)
			fired = n.failAt(at, n.losePower(at))
			n.handOver()
			n.disks[lost] = memory.New()
			found, _ := n.start()
			switch {
			case len(found) != 1:
				t.Fatalf("directory %d lost at operation %d: %d logs in %v", lost, at, len(found), n.dirNames())
			case found[0].Damage == "":
				n.checkComplete("one directory lost")
			case !slices.Equal(n.dirNames(), [][]string{{"1-future"}, {"0-moved"}}[lost]):
				t.Fatalf("directory %d lost at operation %d: the log is lost, in %v", lost, at, n.dirNames())
			}
		}
	}
}

// A copy with an empty snapshot would forget its producers once its earlier segments are deleted.
func TestMoveCopiesNoUnreadableSnapshot(t *testing.T) {
	n := newTwoDirs(t)
	n.disks[0].Before = func(op memory.Op) error {
		if op.Kind == memory.OpOpen && strings.HasSuffix(op.Path, formats.SnapshotSuffix) {
			return vfs.ErrIO
		}
		return nil
	}
	done := n.step(contract.MoveCopy)
	for done.Behind && done.Err == 0 {
		done = n.step(contract.MoveCopy)
	}
	if done.Err == 0 {
		t.Error("the copy is complete")
	}
}

// TestJournalSkipsSuccessorLog checks that a log's journal entries are not replayed into its successor: the same log
// after a move and a truncation, or a recreated log.
func TestJournalSkipsSuccessorLog(t *testing.T) {
	for _, moves := range []bool{true, false} {
		n := newTwoDirs(t)
		n.append(2)
		if n.dirs[0].logs[sid("a")].entered == 0 {
			t.Fatal("test setup: the journal has no entry for the log")
		}
		if moves {
			n.catchUp()
			n.handOver()
			n.step(contract.MoveClear)
			n.truncate(39)
		} else {
			n.do(contract.DiskOp{Kind: contract.DiskDelete, All: true, Returns: true})
			n.do(contract.DiskOp{Kind: contract.DiskCreate, Topic: "orders"})
			n.all, n.next = nil, 36
			n.append(1)
		}
		if found, _ := n.start(); found[0].LogEnd != 39 || len(found[0].Lost) > 0 {
			t.Errorf("moved: %t; recovery finds %s", moves, printOpened(found[0]))
		}
	}
}

// TestNewerDuplicateWins checks that the newer of two directories of one log survives in either log directory, and
// that a move preserves its creation epoch.
func TestNewerDuplicateWins(t *testing.T) {
	for later := range stream.DirID(2) {
		n := newTwoDirs(t)
		n.do(contract.DiskOp{Kind: contract.DiskDelete, All: true, Returns: true})
		for _, dir := range []stream.DirID{1 - later, later} {
			n.in, n.all, n.next = dir, nil, 0
			epoch, batches := int32(9), 5
			if dir == later {
				epoch, batches = 12, 1
			}
			n.do(contract.DiskOp{Kind: contract.DiskCreate, Topic: "orders", Made: epoch})
			n.append(batches)
		}
		if found, _ := n.start(); len(found) != 1 || n.in != later || len(n.dirNames()) != 1 {
			t.Fatalf("%d logs in %v, want the one in %d", len(found), n.dirNames(), later)
		}
		if n.checkComplete("duplicates"); later == 0 {
			n.catchUp()
			n.handOver()
			if names, _ := n.disks[1].Names(testFolder); creationEpoch(names) != 12 {
				t.Errorf("the moved directory lost its creation epoch: %v", names)
			}
		}
	}
}

const secondSegment = testFolder + "/00000000000000000012.log"

// scrub scrubs the second segment and returns its corrupt offset ranges.
func (n *twoDirs) scrub() (lost [][2]record.Offset) {
	v, _, _ := n.View(sid("a"))
	plan := contract.Scrub{Base: 12, File: v.sealed[1].number, Next: 12, Bytes: 300}
	for {
		done := n.upkeep.Do(&contract.Job{Kind: contract.JobScrub, Stream: sid("a"), Scrub: &plan})[0].Scrubbed
		if done.Lost.From < done.Lost.To {
			lost = append(lost, [2]record.Offset{done.Lost.From, done.Lost.To})
		}
		if plan.Pos, plan.Next = done.Pos, done.Next; done.Done {
			return lost
		}
	}
}

// repair repairs the second segment and returns the number of bytes that the repair requested.
func (n *twoDirs) repair() (taken int) {
	for plan := (contract.Mend{Base: 12, Bytes: 300}); ; {
		events := n.upkeep.Do(&contract.Job{Kind: contract.JobMend, Stream: sid("a"), Mend: &plan})
		done := events[len(events)-1].Mended
		if done.Err != errcode.None {
			return taken
		}
		if done.Done {
			break
		}
		if plan.Batches = nil; done.Wants.From < done.Wants.To { // Supply one batch at a time.
			plan.Batches = n.all[int(done.Wants.From)/3*batchBytes:][:batchBytes]
		}
		taken += len(plan.Batches)
	}
	n.do(contract.DiskOp{Kind: contract.DiskSwap, Base: 12, Mended: true})
	if s := n.dirs[0].BeginSwap(); s != nil {
		for s.Step() {
		}
		n.dirs[0].EndSwap(s, nil)
	}
	return taken
}

// TestEveryFlippedByteIsRepaired corrupts each byte of a batch. A scrub must find exactly that batch, a copy must
// reject it, and a repair must request only that batch. The leader epoch is skipped because no CRC covers it.
func TestEveryFlippedByteIsRepaired(t *testing.T) {
	for at := range 4 * batchBytes {
		in := at % batchBytes
		if in >= 12 && in < 16 || in > 70 && at%16 != 0 {
			continue
		}
		n := newTwoDirs(t)
		check(t, n.disks[0].Flip(secondSegment, int64(at), at%8))
		from := 12 + 3*record.Offset(at/batchBytes)
		if lost := n.scrub(); !slices.Equal(lost, [][2]record.Offset{{from, from + 3}}) {
			t.Fatalf("byte %d of the batch at %d: the scrub found %v", in, from, lost)
		}
		done := n.step(contract.MoveCopy)
		for done.Behind && done.Err == errcode.None {
			done = n.step(contract.MoveCopy)
		}
		if done.Err != errcode.CorruptMessage || done.Lost.From != from {
			t.Fatalf("byte %d of the batch at %d: a copy ends with %+v", in, from, done)
		}
		if taken := n.repair(); taken != batchBytes || len(n.scrub()) > 0 {
			t.Fatalf("byte %d of the batch at %d: the repair requested %d bytes and left %v corrupt", in, from, taken,
				n.scrub())
		}
		n.checkComplete("repaired")
	}
}

// Two failed reads do not count as corruption. A permanently unreadable sector does, up to the end of its block, which
// has the rest of this segment.
func TestScrubOfBadReads(t *testing.T) {
	n := newTwoDirs(t)
	bad := func(times int) {
		n.disks[0].Before = func(op memory.Op) error {
			if at := int64(batchBytes + 100); op.Kind != memory.OpRead || op.Off > at || op.Off+op.Len <= at {
				return nil
			}
			if times--; times < 0 {
				return nil
			}
			return vfs.ErrIO
		}
	}
	if bad(2); len(n.scrub()) > 0 {
		t.Error("two failed reads were reported as corruption")
	}
	bad(1000)
	if lost := n.scrub(); !slices.Equal(lost, [][2]record.Offset{{15, 24}}) {
		t.Errorf("the scrub found %v, want the batches from offset 15 on", lost)
	}
	if taken := n.repair(); taken != 3*batchBytes {
		t.Errorf("the repair requested %d bytes, want three batches", taken)
	}
}

// TestRepairInterrupted checks that a power loss at any point of a repair leaves the segment either unchanged or fully
// repaired.
func TestRepairInterrupted(t *testing.T) {
	for at, fired := 0, new(true); *fired; at++ {
		n := newTwoDirs(t)
		check(t, n.disks[0].Flip(secondSegment, int64(batchBytes+100), 1))
		fired = n.failAt(at, n.losePower(at))
		n.repair()
		found, _ := n.start()
		if lost := found[0].Lost; len(lost) == 0 {
			n.checkComplete("repaired")
		} else if len(lost) != 1 || lost[0].From != 15 || lost[0].To != 18 || !*fired {
			t.Fatalf("at operation %d: %s", at, printOpened(found[0]))
		}
	}
}

// TestDeleteOfRecreatedLogWaitsForCommit covers a group commit in flight that writes a log's first journal entry. If
// the Delete did not wait, recovery would replay that entry into the recreated log.
func TestDeleteOfRecreatedLogWaitsForCommit(t *testing.T) {
	id := stream.ID{Partition: 1}
	d := &Dir{logs: map[stream.ID]*Log{id: {}}, round: &Round{}}
	if !d.mustWait(&contract.DiskOp{Kind: contract.DiskDelete, Stream: id, All: true, Returns: true}) {
		t.Error("the Delete does not wait for the group commit in flight")
	}
}

// TestMoveBeforeLogIsCreated requests a move before the log's directory exists, and then restarts. No log may be
// reported as lost, so that the partition is simply created.
func TestMoveBeforeLogIsCreated(t *testing.T) {
	n := &twoDirs{t: t, disks: [2]*memory.Disk{memory.New(), memory.New()}}
	n.start()
	if done := n.step(contract.MoveCopy); done.Err == errcode.None {
		t.Fatal("copying a nonexistent log succeeded")
	}
	if found, futures := n.start(); len(found)+len(futures) > 0 {
		t.Errorf("recovery finds %d logs and %d copies", len(found), len(futures))
	}
}

func TestScrubReadsTheActiveSegment(t *testing.T) {
	n := newTwoDirs(t)
	v, _, _ := n.View(sid("a"))
	plan := contract.Scrub{Base: v.last.base, File: v.last.number, Next: v.last.base, Bytes: 1 << 20}
	done := n.upkeep.Do(&contract.Job{Kind: contract.JobScrub, Stream: sid("a"), Scrub: &plan})[0].Scrubbed
	if !done.Done || done.Read == 0 || done.Next != v.Next() || done.Lost.From < done.Lost.To {
		t.Errorf("the scrub ends with %+v, want intact batches up to offset %d", done, v.Next())
	}
}

// The recovery point moves with the log, and only a label then protects a transaction index below it.
func TestHandoverMakesItsLabelsDurable(t *testing.T) {
	n := newTwoDirs(t)
	n.catchUp()
	n.handOver()
	if names, _ := n.disks[1].DurableNames("orders-0"); !slices.ContainsFunc(names, formats.IsLabel) {
		t.Errorf("the durable files are %v", names)
	}
}

// A replay compares its entries with each directory of their name, also in another log directory.
func TestUnreadableNamesakeFailsNoReplay(t *testing.T) {
	n := newTwoDirs(t)
	n.catchUp()
	n.disks[0].Crash()
	plan := n.plan(contract.MoveCopy).Future
	check(t, n.disks[1].Mount().Rename(copyName(&plan, futureSuffix), "orders-0"))
	check(t, n.disks[1].Mount().SyncAll())
	check(t, n.disks[1].MakeUnreadable("orders-0/"+formats.LogName(36), 0, int64(2*batchBytes)))
	dirs := []*Dir{OpenDirWith(n.disks[0].Mount(), 0, Options{JournalPart: 4096}), OpenDir(n.disks[1].Mount(), 1)}
	_, err := dirs[0].Replay(dirs)
	check(t, err)
}

// Recovery identifies the copy by that file if a crash interrupts the handover.
func TestRetriedCopyCompletesItsMetadataFile(t *testing.T) {
	n := newTwoDirs(t)
	n.disks[1].Before = func(op memory.Op) error {
		if op.Kind == memory.OpWrite {
			n.disks[1].Before = nil
			return vfs.ErrNoSpace
		}
		return nil
	}
	n.step(contract.MoveCopy)
	n.catchUp()
	plan := n.plan(contract.MoveCopy).Future
	if id, err := n.dirs[1].streamIn(copyName(&plan, futureSuffix), 0); id.Topic != plan.Stream.Topic {
		t.Errorf("the copy belongs to %v: %v", id, err)
	}
}
