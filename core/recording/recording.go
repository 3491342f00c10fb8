// Package recording writes what a core is told as bytes, and reads it back: enough for a second core
// to take every decision again, and neither payloads nor secrets (core/mask).
//
// A recording is pieces, each of which can be read by itself:
//
//	piece = Magic, head, [state], steps
//	step  = event or gap, [outcome]
//
// Every item begins with a tag; what follows is written by core/recording/values, or is a repeat of an
// earlier event. An event is written before its Step, so the one that ends a process is there.
package recording

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/recording/values"
	"odradek/core/tier/tiermsg"
)

// Magic begins a piece. Its digit is the format: 1 has no repeats, 2 no tagProduce.
const Magic = "odradek-recording-3\n"

// The tags of items.
const (
	tagHead     = 1
	tagState    = 2 // its length, then what Core.AppendState has written
	tagEvent    = 3
	tagGap      = 4 // an event of which only the kind was written
	tagDecision = 5 // the effects of the Step; a sum follows
	tagWritten  = 6 // repeats
	tagDurable  = 7
	tagProduce2 = 8 // of format 2, with all its numbers
	tagProduce  = 9
	tagSum      = 0x80 // with the sum in its lower bits
)

// The contexts of values. Events of one kind are alike, and requests of one key.
const (
	contextHead = iota
	contextDecision
	contextGap
	contextEvents
	contextRequests = 48
)

// Head says whose piece it is.
type Head struct {
	Release     string // of the program
	Revision    string
	Go          string
	Cluster     string
	Node        record.NodeID
	Incarnation record.UUID
	Piece       int64 // of the incarnation, from 0: that one begins with the Boot
	Began       contract.Now
	Stands      bool // a replay can begin here
	Users       bool // their names are as they were
}

// told is an event with its time.
type told struct {
	Now   contract.Now
	Event *contract.Event
}

// forms are those of the items.
type forms struct {
	head     values.Form[Head]
	told     values.Form[told]
	decision values.Form[Decision]
}

func newForms() forms {
	return forms{values.FormOf[Head](), values.FormOf[told](), values.FormOf[Decision]()}
}

// Examples has a value of each type that an interface in an event or an effect may hold.
func Examples() []any {
	all := image.Examples()
	for key := range int16(kmsg.MaxKey + 1) {
		if r := kmsg.RequestForKey(key); r != nil {
			all = append(all, r, r.ResponseKind())
		}
	}
	for _, key := range []api.Key{api.AlterTier, api.ManageTier, api.RestoreBackup, api.MirrorAppend, api.AlterMirror,
		api.DescribeMirrors} {
		r := tiermsg.RequestForKey(key)
		all = append(all, r, r.ResponseKind())
	}
	return all
}

var types = &values.Types{Examples: Examples}
