package contract

import (
	"math"

	"odradek/core/record"
)

// These log events report the comparison of a node's wall clock with its past and with the other nodes' clocks.
const (
	// NoteClockWrong reports that this node's clock disagrees with the majority, which pauses deletion by time.
	NoteClockWrong NoteKind = "clock-wrong"
	// NoteClocksDisputed reports that no majority of the clocks agrees, which pauses deletion by time.
	NoteClocksDisputed NoteKind = "clocks-disputed"
	// NoteClockAccepted reports that deletion by time resumes.
	NoteClockAccepted NoteKind = "clock-accepted"
	// NoteClockJumped reports a forward jump of the clock, or a long downtime, which delays deletion by time.
	NoteClockJumped NoteKind = "clock-jumped"
)

// ExpireAt makes the compaction remove only the tombstones and markers that have expired at an earlier time than Now.
// The delete horizon of new ones stays the same, so they do not expire early when the node adopts a jump of its clock.
func (c *Compaction) ExpireAt(earlier record.UnixMillis) {
	c.RetentionMs += min(int64(c.Now-earlier), math.MaxInt64-c.RetentionMs)
	c.Now = earlier
}
