package scenario

import (
	"fmt"

	"odradek/core/base/prng"
)

// Trigger is a kind of operation that can trigger a targeted fault.
type Trigger uint8

const (
	OnFetch        Trigger = iota // a follower fetches from its leader
	OnCopy                        // a follower appends fetched records
	OnCut                         // a replica truncates its log
	OnAppend                      // a leader appends a client's records
	OnAcknowledge                 // a leader acknowledges a client's records
	OnElection                    // a node learns of a new leader
	OnMembers                     // a node learns of a new ISR
	OnProposal                    // a leader proposes an ISR
	OnCheckpoint                  // a checkpoint file is stored
	OnVote                        // a controller requests votes
	OnRegistration                // a broker registers
	// OnCoordinate is a coordinator's write to its log. This and the following triggers are used only in scenarios that
	// stress coordinators.
	OnCoordinate
	OnLoad       // a coordinator loads its log
	OnVerify     // a leader verifies that a transaction is open
	OnMarker     // a coordinator sends markers
	OnShareRead  // a leader loads a share partition
	OnShareWrite // a leader stores the state of a share partition
	OnDeadLetter // a leader writes dead letters
	Occasions
)

var triggerNames = [Occasions]string{"fetch", "copy", "cut", "append", "acknowledge", "election", "members",
	"proposal", "checkpoint", "vote", "registration",
	"coordinator's write", "load", "verification", "marker", "share state read", "share state write", "dead letter"}

// TargetedFault is a targeted fault, which is triggered by the Nth occurrence of an operation. Occurrences are counted
// from the start of the run, or from the previous targeted fault if Then is set.
type TargetedFault struct {
	At    Trigger
	Nth   int
	Then  bool // start counting after the previous targeted fault
	Whom  FaultTarget
	After Time
	Sleep bool // pause or isolate the node for so long that several other leaders come and go
}

// FaultTarget selects the node that a targeted fault hits.
type FaultTarget uint8

const (
	WhoActs  FaultTarget = iota // the node that performs the operation
	WhoElse                     // its peer: the recipient of the request, or the previous leader
	WhoAgain                    // the previous target
	WhoLeads                    // the leader of the first partition
	Whoms
)

func (a TargetedFault) String() string {
	since := ""
	if a.Then {
		since = "then "
	}
	if a.Sleep {
		since += "with a long duration, "
	}
	return fmt.Sprintf("%sinject the fault at %s (occurrence %d), after a delay of %s, on %s",
		since, triggerNames[a.At], a.Nth, a.After,
		[Whoms]string{"the acting node", "its peer", "the previous target", "the leader"}[a.Whom])
}

func generateTargetedFault(rng *prng.Source) TargetedFault {
	a := TargetedFault{At: Trigger(rng.IntN(int(OnCoordinate))), Nth: 1 + rng.IntN(3), Then: rng.IntN(2) == 0,
		Whom:  FaultTarget(rng.IntN(int(Whoms))),
		After: 1 + Time(rng.N(uint64(Pick(rng, 10*Microsecond, Millisecond, 50*Millisecond, 300*Millisecond))))}
	if frequent := a.At == OnFetch || a.At == OnAppend || a.At == OnCopy || a.At == OnAcknowledge ||
		a.At == OnCheckpoint; frequent && !a.Then {
		a.Nth = 1 + rng.IntN(30)
	}
	return a
}

// AimKinds are the kinds that a targeted fault can have. A kind that is listed twice is twice as likely.
var AimKinds = []FaultKind{ProcessCrash, ProcessCrash, PowerLoss, PowerLoss, PowerLossAt, PowerLossAt,
	CleanRestart,
	CleanRestart, NodePause, NodePause, IsolateNode, IsolateNode, IsolateNode, CutWay, CutWay,
	SplitNodes, ConnReset, Darkness, WipeNode, SlowDisk}
