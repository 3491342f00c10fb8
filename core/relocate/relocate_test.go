package relocate

import (
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/stream"
)

// broker has moves whose logs are all alike.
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

// step demands a step, answers it, and demands what it comes to.
func (b *broker) step(want contract.MoveStep, done contract.Moved, outcome Outcome) *contract.Move {
	b.t.Helper()
	step := b.next()
	if step == nil || step.Step != want {
		b.t.Fatalf("the step is %+v, want %v", step, want)
	}
	if got := b.Done(b.now, &done, b.log); got != outcome {
		b.t.Fatalf("%+v comes to %d, want %d", done, got, outcome)
	}
	return step
}

func (b *broker) announced() *Move {
	m := b.begin(0)
	b.step(contract.MoveCopy, contract.Moved{}, CaughtUp)
	return m
}

// All folders are made before anything is copied, and then the moves take turns.
func TestTurns(t *testing.T) {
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

// A copy takes over only where little is left, and nothing was in the way from before its last step.
func TestSwapWaits(t *testing.T) {
	b := &broker{t: t}
	m := b.announced()
	b.step(contract.MoveCopy, contract.Moved{}, GoesOn)
	for _, during := range []Log{{Ready: true}, {Ready: true, Generation: 1},
		{Ready: true, Generation: 1, Bytes: maxLagBytes + 1}} {
		b.next()
		if b.log = during; b.Done(b.now, &contract.Moved{}, b.log) != GoesOn {
			t.Fatalf("it goes on when the log has come to be %+v", during)
		}
	}
	b.step(contract.MoveCopy, contract.Moved{Size: 1}, Swap)
	if b.Swap(m, b.log); !b.Renames("t") || !b.Busy() || b.next() != nil {
		t.Fatal("others go on beside a swap")
	}
	if b.Done(b.now, &contract.Moved{Swapped: true}, b.log) != Swapped || b.Of(m.Stream) != nil || !b.Renames("t") {
		t.Fatal("it has not arrived")
	}
	if step := b.step(contract.MoveClear, contract.Moved{}, Ended); step.Keeps || b.Renames("t") || b.Busy() {
		t.Errorf("after %+v something is left", step)
	}
}

// The old folder is all by which a start can finish a move whose new directory has failed in it.
func TestOldFolderStays(t *testing.T) {
	b := &broker{t: t}
	b.Swap(b.announced(), b.log)
	b.Done(b.now, &contract.Moved{Swapped: true, Err: errcode.KafkaStorageError}, b.log)
	if step := b.step(contract.MoveClear, contract.Moved{}, Ended); !step.Keeps {
		t.Errorf("%+v", step)
	}
}

// A copy that the metadata may name stays until they do not, and while its log is offline.
func TestWithdrawn(t *testing.T) {
	b := &broker{t: t, log: Log{Named: true}}
	b.Withdraw(b.begin(0))
	b.step(contract.MoveDrop, contract.Moved{}, Ended) // nobody has heard of it
	b.Withdraw(b.announced())
	for _, b.log = range []Log{{Named: true}, {Failed: true}} {
		if step := b.next(); step != nil {
			t.Fatalf("%+v, though the log is %+v", step, b.log)
		}
	}
	b.log = Log{}
	b.step(contract.MoveDrop, contract.Moved{}, Ended)
}

// A log that goes during its swap leaves nothing, however that ends.
func TestGoneDuringSwap(t *testing.T) {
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
		t.Error("what was read during a cut counts as damage")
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
