package replica

import (
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/repair"
	"odradek/core/stream"
)

// Findings counts, since the start, what was read to find damage, and what was found.
type Findings struct {
	ScrubbedBytes, ScrubbedSegments int64
	ScrubFindings                   int64 // ranges of which nobody knew
	DamagedRanges                   int64 // whoever has found them
}

// scrubbing is the reading of sealed segments that nobody has asked for.
type scrubbing struct {
	repair.Scrubber
	left       []stream.ID // logs that a look has not come to
	othersRead bool        // since the last piece
	told       Findings    // as operators last heard
	toldAt     int64
}

// scrubToldMs is the longest time between two lines that say what the scrub has read.
const scrubToldMs = 24 * 3600 * 1000

// StartScrub sets the first look. It begins when the node serves, which is when all logs are known.
func (l *Logs) StartScrub() {
	if period := l.Config.ScrubMs; period > 0 {
		l.After(env.Key(env.TimerScrub, 0), repair.LookMs(period))
	}
}

// OthersRead notes that the disk has read for a client or a follower.
func (l *Logs) OthersRead() { l.scrub.othersRead = true }

// ScrubDue reads on, or looks for what is due.
func (l *Logs) ScrubDue() {
	if l.readOn() {
		return
	}
	l.scrub.BeginLook(l.Now.Wall, l.Config.ScrubMs)
	if l.scrub.left = l.SortedReplicas(); len(l.scrub.left) == 0 {
		l.StartScrub()
	}
}

// ScrubSlice looks at up to n logs, and begins to read after the last one.
func (l *Logs) ScrubSlice(n int) {
	x := &l.scrub
	if len(x.left) == 0 {
		return
	}
	n = min(n, len(x.left))
	for _, id := range x.left[:n] {
		if rep, ok := l.Replicas[id]; ok {
			x.Offer(id, rep.Segments(), l.Config.ScrubMs)
		}
	}
	if x.left = x.left[n:]; len(x.left) == 0 && !l.readOn() {
		l.StartScrub()
	}
}

// readOn has the next piece read; false: nothing is due.
func (l *Logs) readOn() bool {
	x := &l.scrub
	for due, ok := x.First(); ok; due, ok = x.First() {
		if rep := l.Replicas[due.Stream]; rep != nil && rep.stands() && !rep.Cutting() {
			segments := rep.Segments()
			if i := repair.Holding(segments, due.Base); i >= 0 && segments[i].Base == due.Base {
				piece := x.Read(&segments[i], rep.Generation)
				piece.Bytes = l.Config.Limits.Bytes(piece.Bytes)
				l.Effects.Jobs = append(l.Effects.Jobs, contract.Job{Kind: contract.JobScrub,
					ID: contract.JobID(l.NewID()), Stream: rep.ID, Scrub: piece})
				return true
			}
		}
		x.Skip()
	}
	return false
}

// OnScrubbed takes what was read. It returns the replica if that was found damaged, at done.Lost.
func (l *Logs) OnScrubbed(id stream.ID, done *contract.Scrubbed) (damaged *Replica) {
	x := &l.scrub
	rep := l.Replicas[id]
	// A cut may have taken the bytes from under the reader.
	if rep != nil && rep.Generation == x.Generation && done.Lost.From < done.Lost.To && rep.IsNews(done.Lost) {
		damaged = rep
		l.Findings.ScrubFindings++
	}
	if l.Findings.ScrubbedBytes += done.Read; done.Done {
		l.Findings.ScrubbedSegments++
	}
	wait := x.Done(done, l.Config.ScrubMs, x.othersRead)
	if _, more := x.First(); more {
		l.After(env.Key(env.TimerScrub, 0), max(wait, 1))
	} else {
		l.StartScrub()
	}
	x.othersRead = false
	if now := &l.Findings; l.NowMs()-x.toldAt >= min(l.Config.ScrubMs, scrubToldMs) {
		l.Note(contract.NoteScrubbed, env.Number("segments", now.ScrubbedSegments-x.told.ScrubbedSegments),
			env.Number("bytes", now.ScrubbedBytes-x.told.ScrubbedBytes),
			env.Number("damaged", now.ScrubFindings-x.told.ScrubFindings),
			env.Number("seconds", (l.NowMs()-x.toldAt)/1000))
		x.told, x.toldAt = *now, l.NowMs()
	}
	return damaged
}
