// Package recording encodes and decodes the events that the core receives. A recording is sufficient to replay every
// decision, but contains neither payloads nor secrets (see core/base/mask). Start with Writer and Reader.
//
// A recording consists of pieces, each of which can be read independently:
//
//	piece = Magic, head, [state], steps
//	step  = event or gap, [outcome]
//
// Each item starts with a tag. The rest is encoded by core/recording/values, or as a repeat of an earlier event. An
// event is written before its Step runs, so the recording includes an event that crashes the process.
//
// See design record 27.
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

// Magic starts each piece. Its digit is the format version. Version 1 has no repeats, and version 2 has no tagProduce.
const Magic = "odradek-recording-3\n"

// The tags of items.
const (
	tagHead     = 1
	tagState    = 2 // a length, followed by the output of Core.AppendState
	tagEvent    = 3
	tagGap      = 4 // an event of which only the kind was written
	tagDecision = 5 // the outputs of the Step; a sum follows
	tagWritten  = 6 // this and the next three tags are repeats
	tagDurable  = 7
	tagProduce2 = 8 // from format 2, which stores every number
	tagProduce  = 9
	tagSum      = 0x80 // with the sum in its lower bits
)

// Values are delta-encoded within a context. Each event kind and each API key has its own, because their values are
// similar.
const (
	contextHead = iota
	contextDecision
	contextGap
	contextEvents
	contextRequests = 48
)

// Head identifies the process that wrote a piece.
type Head struct {
	Release     string // the release of the program
	Revision    string
	Go          string
	Cluster     string
	Node        record.NodeID
	Incarnation record.UUID
	Piece       int64 // the sequence number within the process; piece 0 starts with the Boot
	Began       contract.Now
	Stands      bool // a replay can start at this piece
	Users       bool // user names are not masked
}

// told is an event with its time.
type told struct {
	Now   contract.Now
	Event *contract.Event
}

// forms holds the type descriptions of the items.
type forms struct {
	head     values.Form[Head]
	told     values.Form[told]
	decision values.Form[Decision]
}

func newForms() forms {
	return forms{values.FormOf[Head](), values.FormOf[told](), values.FormOf[Decision]()}
}

// Examples returns a value of each type that an interface in an event or an output may hold.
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
