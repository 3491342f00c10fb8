package relocate

import (
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/stream"
)

// broker drives log directory moves. All of its partitions share one log state.
type broker struct {
	Moves
	t   *testing.T
	now int64
	log Log
}

func (b *broker) begin(partition int32) *Move {
	return b.Begin(contract.Future{Stream: stream.ID{Partition: partition}, Topic: "t", Dir: 1}, 0)
}

func (b *broker) next() *contract.Move {
	b.now += PauseMs
	return b.Next(b.now, 100, false, func(*Move) Log { return b.log })
}

// step checks the next step, completes it with done, and checks the outcome.
func (b *broker) step(want contract.MoveStep, done contract.Moved, outcome Outcome) *contract.Move {
	b.t.Helper()
	step := b.next()
	if step == nil || step.Step != want {
		b.t.Fatalf("the step is %+v, want %v", step, want)
	}
	if got := b.Done(b.now, &done, b.log); got != outcome {
		b.t.Fatalf("%+v results in %d, want %d", done, got, outcome)
	}
	return step
}

func (b *broker) announced() *Move {
	m := b.begin(0)
	b.step(contract.MoveCopy, contract.Moved{}, CaughtUp)
	return m
}

// All target directories are created before any data is copied. After that, the moves alternate.
func TestMovesAlternate(t *testing.T) {
	b := &broker{t: t}
	b.begin(0)
	b.begin(1)
	for i := range 6 {
		step := b.step(contract.MoveCopy, contract.Moved{Behind: true}, GoesOn)
		if step.Stream.Partition != int32(i%2) || (step.Bytes == 0) != (i < 2) {
			t.Errorf("step %d is %+v", i, step)
		}
	}
	if step := b.Next(b.now, 0, false, nil); step != nil {
		t.Errorf("%+v passes the throttle", step)
	}
}

// The copy replaces the log only if its lag is small, and the log was ready and was not truncated during the last step.
func TestSwapWaitsUntilCopyHasCaughtUp(t *testing.T) {
	b := &broker{t: t}
	m := b.announced()
	b.step(contract.MoveCopy, contract.Moved{}, GoesOn)
	for _, during := range []Log{{Ready: true}, {Ready: true, Generation: 1},
		{Ready: true, Generation: 1, Bytes: maxLagBytes + 1}} {
		b.next()
		if b.log = during; b.Done(b.now, &contract.Moved{}, b.log) != GoesOn {
			t.Fatalf("the move did not keep copying with the log %+v", during)
		}
	}
	b.step(contract.MoveCopy, contract.Moved{Size: 1}, Swap)
	if b.Swap(m, b.log); !b.Renames("t") || !b.Busy() || b.next() != nil {
		t.Fatal("other steps run during a swap")
	}
	if b.Done(b.now, &contract.Moved{Swapped: true}, b.log) != Swapped || b.Of(m.Stream) != nil || !b.Renames("t") {
		t.Fatal("the swap did not complete")
	}
	if step := b.step(contract.MoveClear, contract.Moved{}, Ended); step.Keeps || b.Renames("t") || b.Busy() {
		t.Errorf("after %+v something is left", step)
	}
}

// If the target log directory fails during the swap, the next startup needs the old directory to finish the move.
func TestOldDirectoryIsKeptAfterFailedSwap(t *testing.T) {
	b := &broker{t: t}
	b.Swap(b.announced(), b.log)
	b.Done(b.now, &contract.Moved{Swapped: true, Err: errcode.KafkaStorageError}, b.log)
	if step := b.step(contract.MoveClear, contract.Moved{}, Ended); !step.Keeps {
		t.Errorf("%+v", step)
	}
}

// The copy of a canceled move is kept while the metadata may refer to it, and while its log is offline.
func TestCanceledCopyIsKeptWhileReferenced(t *testing.T) {
	b := &broker{t: t, log: Log{Named: true}}
	b.Withdraw(b.begin(0))
	b.step(contract.MoveDrop, contract.Moved{}, Ended) // the controller was never notified of this copy
	b.Withdraw(b.announced())
	for _, b.log = range []Log{{Named: true}, {Failed: true}} {
		if step := b.next(); step != nil {
			t.Fatalf("%+v, though the log is %+v", step, b.log)
		}
	}
	b.log = Log{}
	b.step(contract.MoveDrop, contract.Moved{}, Ended)
}

// A log that is deleted during its swap leaves no files behind, whether or not the swap succeeds.
func TestLogDeletedDuringSwapIsCleanedUp(t *testing.T) {
	for swapped, then := range map[bool]contract.MoveStep{true: contract.MoveClear, false: contract.MoveDrop} {
		b := &broker{t: t}
		m := b.announced()
		b.Swap(m, b.log)
		b.Withdraw(m)
		b.Done(b.now, &contract.Moved{Swapped: swapped}, b.log)
		if b.step(then, contract.Moved{}, Ended); len(b.All()) > 0 {
			t.Errorf("swapped: %t; a move is left", swapped)
		}
	}
}

func TestFailures(t *testing.T) {
	b := &broker{t: t}
	b.begin(0)
	b.step(contract.MoveCopy, contract.Moved{Err: errcode.CorruptMessage}, Damaged)
	b.next()
	if b.log.Generation++; b.Done(b.now, &contract.Moved{Err: errcode.CorruptMessage}, b.log) != GoesOn {
		t.Error("a read during a truncation counts as corruption")
	}
	for range maxFailures - 3 {
		b.step(contract.MoveCopy, contract.Moved{Err: errcode.OffsetNotAvailable}, GoesOn)
	}
	b.step(contract.MoveCopy, contract.Moved{Err: errcode.OffsetNotAvailable}, Failed)
}

func TestFits(t *testing.T) {
	if long := strings.Repeat("x", 213); !(Partition{long, 9}).Fits() || (Partition{long, 10}).Fits() {
		t.Error("a name of 255 bytes is the longest")
	}
}
