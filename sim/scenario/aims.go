package scenario

import (
	"fmt"

	"odradek/core/prng"
)

// Occasion is something under way at which a blow can be aimed.
type Occasion uint8

const (
	OnFetch        Occasion = iota // a follower asks its leader for records
	OnCopy                         // a follower appends what it was sent
	OnCut                          // a replica's log is cut
	OnAppend                       // a leader appends what a client sent
	OnAcknowledge                  // a client is told that its records are there
	OnElection                     // a node hears of another leader
	OnMembers                      // a node hears of another ISR
	OnProposal                     // a leader proposes an ISR
	OnCheckpoint                   // a checkpoint file is stored
	OnVote                         // a controller asks for votes
	OnRegistration                 // a broker registers
	// a coordinator writes to its log; this and what follows only where a world is about coordinators
	OnCoordinate
	OnLoad       // a coordinator reads its log
	OnVerify     // a leader asks whether a transaction is open
	OnMarker     // a coordinator sends markers
	OnShareRead  // a leader loads a share partition
	OnShareWrite // a leader stores the state of a share partition
	OnDeadLetter // a leader writes dead letters
	Occasions
)

var occasionNames = [Occasions]string{"fetch", "copy", "cut", "append", "acknowledge", "election", "members",
	"proposal", "checkpoint", "vote", "registration",
	"coordinator's write", "load", "verification", "marker", "share state read", "share state write", "dead letter"}

// Aim is a blow that falls when something is under way for the nth time: since the blow before it fell, or
// since the world began.
type Aim struct {
	At    Occasion
	Nth   int
	Then  bool // after the one before
	Whom  Whom
	After Time
	Sleep bool // it hears of nothing for long: others lead meanwhile, one after another
}

// Whom a blow hits.
type Whom uint8

const (
	WhoActs  Whom = iota // the node that is at it
	WhoElse              // the other side: who is asked, or led before
	WhoAgain             // who was hit last
	WhoLeads             // the leader of the first partition
	Whoms
)

func (a Aim) String() string {
	since := ""
	if a.Then {
		since = "then "
	}
	if a.Sleep {
		since += "with a long duration, "
	}
	return fmt.Sprintf("%sinject the fault at %s (occurrence %d), after a delay of %s, on %s",
		since, occasionNames[a.At], a.Nth, a.After,
		[Whoms]string{"the acting node", "its peer", "the previous target", "the leader"}[a.Whom])
}

func drawAim(rng *prng.Source) Aim {
	a := Aim{At: Occasion(rng.IntN(int(OnCoordinate))), Nth: 1 + rng.IntN(3), Then: rng.IntN(2) == 0,
		Whom:  Whom(rng.IntN(int(Whoms))),
		After: 1 + Time(rng.N(uint64(Pick(rng, 10*Microsecond, Millisecond, 50*Millisecond, 300*Millisecond))))}
	if frequent := a.At == OnFetch || a.At == OnAppend || a.At == OnCopy || a.At == OnAcknowledge ||
		a.At == OnCheckpoint; frequent && !a.Then {
		a.Nth = 1 + rng.IntN(30)
	}
	return a
}

// AimKinds are the faults that fall so.
var AimKinds = []FaultKind{ProcessCrash, ProcessCrash, PowerLoss, PowerLoss, PowerLossAt, PowerLossAt, CleanRestart,
	CleanRestart, NodePause, NodePause, IsolateNode, IsolateNode, IsolateNode, CutWay, CutWay,
	SplitNodes, ConnReset, Darkness, WipeNode, SlowDisk}
