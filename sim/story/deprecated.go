package story

import (
	"time"

	"odradek/disk/archive"
)

// Asks is the former name of SymptomWords.
//
// Deprecated: Use SymptomWords.
const Asks = SymptomWords

// Wrong is the former name of MaxCorrection.
//
// Deprecated: Use MaxCorrection.
func (n *Node) Wrong() (largest time.Duration) { return n.MaxCorrection() }

// Takes is the former name of Matches.
//
// Deprecated: Use Matches.
func (f *Filter) Takes(h *Happening) bool { return f.Matches(h) }

// Who is the former name of NodeName.
//
// Deprecated: Use NodeName.
func (h *Happening) Who() string { return h.NodeName() }

// Tell is the former name of BuildTimeline.
//
// Deprecated: Use BuildTimeline.
func Tell(pieces []archive.Piece, o Options) *Story { return BuildTimeline(pieces, o) }
