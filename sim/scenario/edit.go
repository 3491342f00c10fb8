package scenario

import (
	"fmt"
	"slices"
)

// Edit is the list of what a run decides beyond its options: which faults strike, what clients give, how long it lasts. A run writes its own down (Result.Decisions).
// A run that is given one does what it says and draws none of it, so that parts can be left out and the rest happens when it did. The whole list of a seed gives the
// run of that seed, event for event.
type Edit struct {
	Faults  []Blow       `json:"faults" input:"nullable"`  // in the order in which they fall
	Clients []ClientEdit `json:"clients" input:"nullable"` // by client
	Ends    Time         `json:"ends"`                     // when faults stop, at the latest
	CalmNet bool         `json:"calm-network,omitempty"`
	CalmHD  bool         `json:"calm-disk,omitempty"` // and the host's delays
	Salt    uint64       `json:"salt,omitempty"`      // draws other delays, and other things that a power loss keeps
}

// Blow is one fault: which, when, and where its generator stood.
type Blow struct {
	Kind  Fault  `json:"kind"`
	At    Time   `json:"at"`
	From  Origin `json:"from"`
	Drawn uint64 `json:"drawn"`
	Node  int32  `json:"node,omitempty"`  // FromStart: which starts; FromAim: which is hit
	Other int32  `json:"other,omitempty"` // FromAim: which it has to do with
}

// Fault is a kind of fault as others know it; it is written as its name.
type Fault int

// Origin is what has a fault fall.
type Origin string

// The origins.
const (
	FromKind  Origin = "kind" // the kind's own generator
	FromTopUp Origin = "top-up"
	FromStart Origin = "start" // a process starts
	FromAim   Origin = "aim"   // something is under way
	FromEnd   Origin = "end"   // faults stop: what one copy cannot replace
)

func (f Fault) String() string { return FaultTable[f].Name }

// MarshalText writes a kind as its name.
func (f Fault) MarshalText() ([]byte, error) { return []byte(f.String()), nil }

// UnmarshalText reads one.
func (f *Fault) UnmarshalText(name []byte) error {
	i := slices.Index(FaultNames(), string(name))
	if *f = Fault(i); i < 0 {
		return fmt.Errorf("unknown fault kind %q", name)
	}
	return nil
}

// ClientEdit is what one client does. Whatever it does not, it makes its topic.
type ClientEdit struct {
	Batches  []Give `json:"batches" input:"nullable"`
	NoReads  bool   `json:"no-reads,omitempty"`
	Steady   bool   `json:"steady,omitempty"` // it reads, and neither seeks nor pauses nor is at something else
	NoChurn  bool   `json:"no-churn,omitempty"`
	NoAlters bool   `json:"no-alters,omitempty"`
	NoTrims  bool   `json:"no-trims,omitempty"`
	NoRights bool   `json:"no-rights,omitempty"`
}

// Give is one batch: when it was given, and where the client's generator stood.
type Give struct {
	At    Time   `json:"at"`
	Drawn uint64 `json:"drawn"`
}

// Clone returns a copy that shares nothing.
func (e *Edit) Clone() Edit {
	c := *e
	c.Faults, c.Clients = slices.Clone(e.Faults), slices.Clone(e.Clients)
	for i := range c.Clients {
		c.Clients[i].Batches = slices.Clone(c.Clients[i].Batches)
	}
	return c
}

// Check finds what cannot be carried out in a world of these options.
func (e *Edit) Check(o *Options) error {
	if len(e.Clients) != len(o.Clients) {
		return fmt.Errorf("the saved run does not match this seed: the file has %d clients, but the seed generates %d",
			len(e.Clients), len(o.Clients))
	}
	for i, b := range e.Faults {
		if !slices.Contains([]Origin{FromKind, FromTopUp, FromStart, FromAim, FromEnd}, b.From) {
			return fmt.Errorf("fault %d in the saved run has an unknown value for its origin: %q", i, b.From)
		}
		if FaultKind(b.Kind).IsLast() != (b.From == FromEnd) {
			return fmt.Errorf("fault %d in the saved run is invalid: a fault of kind %s cannot have the origin %q",
				i, b.Kind, b.From)
		}
	}
	return nil
}
