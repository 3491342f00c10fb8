// Package doubt decides when a node may delete a kept journal or the marker of a hole (design record 116). Both show
// that logs may lack their newest records, until other brokers have supplied the end of each log. Start with New.
package doubt

import (
	"slices"
	"strings"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// File lists the open doubts of a log directory, so that they stay open after a restart. The host writes it at startup,
// and must durably remove it before the node responds as a leader whenever one of them needs an operator.
const File = "odradek-doubts"

// State tells who can end a doubt.
type State int8

// The states. Only Open changes.
const (
	NeedsOperator State = iota // no other broker can confirm the logs, so the files stay
	Open                       // other brokers have yet to confirm some logs
	Resolved                   // the node may delete the files
)

// Finding is a kept journal or a hole that recovery has reported.
type Finding struct {
	Name          string      // of its first file, relative to the log directory
	Logs          []stream.ID // those that may lack records
	IsNew         bool        // this recovery has found the damage, and no earlier one
	HasUnreplayed bool        // the journal has records that are in no log
}

// Doubt follows one finding.
type Doubt struct {
	Name    string
	State   State
	Waiting []stream.ID // the logs that another broker has yet to confirm
}

// New returns the doubt about a finding. stored is the content of File. An earlier finding that it does not list needs
// an operator, because the node may have led since.
func New(f Finding, stored []byte) Doubt {
	hasNotLed := f.IsNew || slices.Contains(strings.Split(string(stored), "\n"), f.Name)
	if !hasNotLed || f.HasUnreplayed || len(f.Logs) == 0 {
		return Doubt{Name: f.Name, State: NeedsOperator}
	}
	return Doubt{Name: f.Name, State: Open, Waiting: slices.Clone(f.Logs)}
}

// AppendTo adds the doubt to the content of File, if it is open.
func (d *Doubt) AppendTo(stored []byte) []byte {
	if d.State != Open {
		return stored
	}
	return append(stored, d.Name+"\n"...)
}

// Review drops the logs that another broker has confirmed, and reports whether the state has changed. If this node
// leads a log first, nothing can confirm it any more, because the other replicas then follow this one. The node must be
// ready, because an earlier image may be one from before the crash.
func (d *Doubt) Review(img *image.Image, self record.NodeID, voters []record.NodeID) (changed bool) {
	if d.State != Open {
		return false
	}
	leads := false
	d.Waiting = slices.DeleteFunc(d.Waiting, func(id stream.ID) bool {
		if id == stream.Metadata {
			return !slices.Equal(voters, []record.NodeID{self})
		}
		t, ok := img.TopicByID(id.Topic)
		if !ok || int(id.Partition) >= len(t.Partitions) {
			return true
		}
		p := t.Partitions[id.Partition]
		leads = leads || p.Leader == self
		isLedByOther := p.Leader != self && p.Leader != record.NoNode
		return isLedByOther && (slices.Contains(p.Isr, self) || !slices.Contains(p.Replicas, self))
	})
	switch {
	case leads:
		d.State = NeedsOperator
	case len(d.Waiting) == 0:
		d.State = Resolved
	}
	return d.State != Open
}
