package replica

import (
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/replica/repair"
	"odradek/core/stream"
)

// Findings counts the scrubbed data and the detected corruption since startup.
type Findings struct {
	ScrubbedBytes, ScrubbedSegments int64
	ScrubFindings                   int64 // corrupt ranges that the scrubber found first
	DamagedRanges                   int64 // corrupt ranges from any source
}

// scrubState is the state of the background verification of closed segments.
type scrubState struct {
	repair.Scrubber
	left         []stream.ID // the logs that the current scan has not visited
	othersRead   bool        // the disk had other reads since the last chunk
	reading      bool        // a job of the background scrub is running
	deferred     bool        // the next read waits for the job of a verification
	lastLogged   Findings    // the counters at the last log message
	lastLoggedAt int64
}

// scrubReportMs is the maximum interval between log messages about the scrubber's progress.
const scrubReportMs = 24 * 3600 * 1000

// StartScrub schedules the next scan. It is first called when all logs are recovered and the node starts to serve.
func (l *Logs) StartScrub() {
	if period := l.Config.ScrubMs; period > 0 {
		l.After(env.Key(env.TimerScrub, 0), repair.ScanIntervalMs(period))
	}
}

// OthersRead records a disk read for a client or a follower.
func (l *Logs) OthersRead() { l.scrub.othersRead = true }

// ScrubDue reads the next chunk, or starts a scan for due segments.
func (l *Logs) ScrubDue() {
	if l.readNext() {
		return
	}
	l.scrub.BeginScan(l.Now.Wall, l.Config.ScrubMs)
	if l.scrub.left = l.SortedReplicas(); len(l.scrub.left) == 0 {
		l.StartScrub()
	}
}

// ScrubSlice scans up to n logs, and starts to read after the last one.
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
	if x.left = x.left[n:]; len(x.left) == 0 && !l.readNext() {
		l.StartScrub()
	}
}

// readNext starts to read the next chunk. It returns false if no segment is due.
func (l *Logs) readNext() bool {
	x := &l.scrub
	if _, due := x.First(); due && l.verifier.reading != nil {
		x.deferred = true
		return true
	}
	for due, ok := x.First(); ok; due, ok = x.First() {
		if rep := l.Replicas[due.Stream]; rep != nil && rep.isOnline() && !rep.Cutting() {
			segments := rep.Segments()
			if i := repair.Holding(segments, due.Base); i >= 0 && segments[i].Base == due.Base {
				l.startScrubJob(rep.ID, *x.Read(&segments[i], rep.Generation))
				x.reading = true
				return true
			}
		}
		x.Skip()
	}
	return false
}

func (l *Logs) startScrubJob(id stream.ID, piece contract.Scrub) {
	piece.Bytes = l.Config.Limits.Bytes(piece.Bytes)
	l.Effects.Jobs = append(l.Effects.Jobs, contract.Job{Kind: contract.JobScrub, ID: contract.JobID(l.NewID()),
		Stream: id, Scrub: &piece})
}

// ScrubTimerDue handles a timer of the background scrub or of the verifications.
func (l *Logs) ScrubTimerDue(id uint64) {
	if id != verifyTimer {
		l.ScrubDue()
		return
	}
	l.verifier.resting = false
	l.verifyNext()
}

// OnScrubJobDone handles the result of a JobScrub. It returns the replica as damaged if done.Lost is newly found
// corruption, and as verified if the job has completed its verification. Only one such job may run at a time, so the
// background scrub and the verifications take turns.
func (l *Logs) OnScrubJobDone(id stream.ID, done *contract.Scrubbed) (damaged, verified *Replica) {
	if l.verifier.reading != nil {
		damaged, verified = l.onVerificationRead(done)
	} else {
		l.scrub.reading = false
		damaged = l.OnScrubbed(id, done)
	}
	if l.scrub.deferred && l.Stop == env.Serving {
		l.scrub.deferred = false
		l.ScrubDue()
	}
	l.verifyNext()
	return damaged, verified
}

// OnScrubbed handles the result of a read. It returns the replica if done.Lost is newly found corruption.
func (l *Logs) OnScrubbed(id stream.ID, done *contract.Scrubbed) (damaged *Replica) {
	x := &l.scrub
	rep := l.Replicas[id]
	// If the generation has changed, a truncation may have caused the error.
	if rep != nil && rep.Generation == x.Generation && done.Lost.From < done.Lost.To && rep.IsNewCorruption(done.Lost) {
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
	if now := &l.Findings; l.NowMs()-x.lastLoggedAt >= min(l.Config.ScrubMs, scrubReportMs) {
		l.Note(contract.NoteScrubbed, env.Number("segments", now.ScrubbedSegments-x.lastLogged.ScrubbedSegments),
			env.Number("bytes", now.ScrubbedBytes-x.lastLogged.ScrubbedBytes),
			env.Number("damaged", now.ScrubFindings-x.lastLogged.ScrubFindings),
			env.Number("seconds", (l.NowMs()-x.lastLoggedAt)/1000))
		x.lastLogged, x.lastLoggedAt = *now, l.NowMs()
	}
	return damaged
}
