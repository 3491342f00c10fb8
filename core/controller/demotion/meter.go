// Package demotion finds brokers that are alive but stalled or slow (design records 94 and 124). Each broker measures
// its disks and links with a Meter, and sends a Report in its heartbeats. The controller's Detector compares the
// reports, and returns a Verdict. All times are monotonic milliseconds.
package demotion

import (
	"math"
	"slices"

	"odradek/core/record"
	"odradek/core/stream"
)

// Completion is the event that ends a wait. A later one implies the earlier one.
type Completion int

// The completions. The response to a probe counts as Synced.
const (
	Written Completion = iota
	Synced
)

const (
	recentSeconds  = 3
	medianSeconds  = 9
	historySeconds = 11

	sampleSpacingMs = 100
	keptSamples     = 8
	// smallBytes is the size below which the duration of an operation says nothing about bandwidth.
	smallBytes = 1 << 20
	// A device that has completed a long wait may take as long again, for as long as a demotion would last. A wait
	// above longestQueueMs was an outage instead.
	longestQueueMs = 10_000
	never          = math.MaxInt32
	// catchUpBytesPerMs is the bandwidth that even the smallest healthy disk has, 4 MiB per second.
	catchUpBytesPerMs = 4 << 10
)

// Waits summarizes a Meter. The figures of past seconds include the unfinished wait.
type Waits struct {
	OpenMs    int32 // the oldest unfinished wait
	RecentMs  int32 // the longest wait of 3 seconds
	MedianMs  int32 // the median of the longest waits in each of 9 seconds
	SecondMs  int32 // the second highest of the longest waits in each of 11 seconds
	SuccessMs int32 // the time since the latest completed sync began

	// BusyMs is the part of OpenMs in which the device has completed other work, or that its recent speed explains.
	BusyMs       int32
	KiBPerSecond int32 // written in the last 9 seconds, or in the last 4 if that is more

	// CatchesUp is set while a healthy disk may still be writing the data of a catch-up or a repair.
	CatchesUp bool
}

// Meter measures the waits for one log directory or one peer. It follows a few operations, always including the oldest
// and the latest. It forgets an operation that a later one overtakes: that one has waited for its log, not the disk.
type Meter struct {
	open    [Synced + 1][]sample // oldest first
	pace    [Synced + 1]pace
	history history

	bytes, completedBytes int64
	bytesAtSecond         [medianSeconds + 1]int64 // bytes at the start of each second, beginning with the current one

	catchUpBytes, catchUpAtMs int64 // the result of catchUpLeft at one time, and that time

	lastSync, lastSuccess moment
	lastWaitMs            int32 // of the latest completed sync
}

type moment struct {
	atMs int64
	set  bool
}

func (m moment) age(nowMs int64) int32 {
	if !m.set {
		return never
	}
	return int32(min(nowMs-m.atMs, never))
}

type sample struct {
	log     stream.ID
	end     record.Offset
	beganMs int64
	bytes   int64 // of the meter, including this operation
	ahead   int64 // the recent bytes that were not yet synced at its start
}

// pace is the latest evidence that a device works, and of its speed.
type pace struct {
	atMs, bytes      int64 // the time of the latest completion, and the meter's bytes at that time
	tookMs, moved    int64 // the wait of the latest completed sample, and the bytes that it has waited for
	longMs, longAtMs int64 // the longest recently completed wait, and its end
}

// queued returns the bytes that a sample waits for. A device may combine it with all that had arrived when the device
// became free. Later bytes do not count, or a producer could keep a hung disk busy forever.
func (p *pace) queued(s *sample) int64 { return s.ahead + max(p.bytes-s.bytes, 0) }

// busyMs returns how long an unfinished wait may take: until the latest completion, and then twice as long as the
// device has last needed for as much data, or has recently needed for any.
func (p *pace) busyMs(s *sample) int64 {
	expected := max(p.tookMs, p.tookMs*p.queued(s)/max(p.moved, smallBytes))
	if s.beganMs-p.longAtMs < firstHoldMs {
		expected = max(expected, p.longMs)
	}
	return max(p.atMs-s.beganMs, 0) + 2*expected
}

// complete records the end of a sample's wait. bytes is that of the meter.
func (p *pace) complete(nowMs, bytes int64, s *sample) {
	p.tookMs, p.moved = nowMs-s.beganMs, p.queued(s)
	p.atMs, p.bytes = nowMs, bytes
	if p.tookMs <= longestQueueMs && (p.tookMs >= p.longMs || nowMs-p.longAtMs >= firstHoldMs) {
		p.longMs, p.longAtMs = p.tookMs, nowMs
	}
}

// history holds the longest wait of each second, starting with the current one.
type history struct {
	second  int64
	longest [historySeconds]int32
}

// add enters a wait into each second that it has spanned, with its length at the end of that second.
func (h *history) add(s *sample, nowMs int64) {
	for i := range h.longest {
		waited := min(nowMs, (h.second-int64(i)+1)*1000) - s.beganMs
		if waited <= 0 {
			return
		}
		h.longest[i] = max(h.longest[i], int32(min(waited, never)))
	}
}

func (m *Meter) advance(nowMs int64) {
	h := &m.history
	for range min(nowMs/1000-h.second, historySeconds) {
		copy(h.longest[1:], h.longest[:])
		h.longest[0] = 0
		copy(m.bytesAtSecond[1:], m.bytesAtSecond[:])
		m.bytesAtSecond[0] = m.bytes
	}
	h.second = nowMs / 1000
}

// Load counts bytes that the disk must write.
func (m *Meter) Load(nowMs, bytes int64) {
	m.advance(nowMs)
	m.bytes += bytes
}

// LoadCatchUp counts bytes that the broker copies as fast as the disk allows. They excuse waits for as long as the
// smallest healthy disk needs to write them. A completed sync limits that to the longest queue.
func (m *Meter) LoadCatchUp(nowMs, bytes int64) {
	m.catchUpBytes, m.catchUpAtMs = m.catchUpLeft(nowMs)+bytes, nowMs
}

// catchUpLeft returns the bytes of LoadCatchUp that the smallest healthy disk has not written by a time. It
// includes those that have arrived since.
func (m *Meter) catchUpLeft(atMs int64) int64 {
	return max(m.catchUpBytes-max(atMs-m.catchUpAtMs, 0)*catchUpBytesPerMs, 0)
}

// Begin starts a wait until a log is written or synced up to end.
func (m *Meter) Begin(nowMs int64, log stream.ID, end record.Offset, until Completion) {
	m.advance(nowMs)
	open := m.open[until]
	switch n := len(open); {
	case n >= 2 && open[n-1].beganMs-open[n-2].beganMs < sampleSpacingMs:
		open = open[:n-1]
	case n == keptSamples:
		open = slices.Delete(open, 1, 2)
	}
	s := sample{log: log, end: end, beganMs: nowMs, bytes: m.bytes,
		ahead: m.bytes - max(m.completedBytes, m.bytesAtSecond[1])}
	m.open[until] = append(open, s)
	if until == Synced {
		m.lastSync = moment{nowMs, true}
	}
}

// Complete ends the waits for a log up to an offset, and those that they have overtaken.
func (m *Meter) Complete(nowMs int64, log stream.ID, upTo record.Offset, event Completion) {
	for until := Written; until <= event; until++ {
		for i, s := range slices.Backward(m.open[until]) {
			if s.end <= upTo && s.log == log {
				m.open[until] = slices.Delete(m.open[until], 0, i+1)
				m.finish(nowMs, &s, until)
				break
			}
		}
	}
}

// Progress records that the device has completed an operation, whether or not the meter follows it.
func (m *Meter) Progress(nowMs int64, event Completion) {
	for until := Written; until <= event; until++ {
		m.pace[until].atMs, m.pace[until].bytes = nowMs, m.bytes
	}
}

func (m *Meter) finish(nowMs int64, s *sample, event Completion) {
	m.advance(nowMs)
	m.history.add(s, nowMs)
	m.pace[event].complete(nowMs, m.bytes, s)
	if event == Synced {
		m.lastSuccess, m.completedBytes = moment{s.beganMs, true}, s.bytes
		m.lastWaitMs = m.lastSuccess.age(nowMs)
		mayBeQueued := longestQueueMs*catchUpBytesPerMs + m.bytes - s.bytes
		m.catchUpBytes, m.catchUpAtMs = min(m.catchUpLeft(nowMs), mayBeQueued), nowMs
		m.open[Written] = slices.DeleteFunc(m.open[Written], func(w sample) bool { return w.beganMs < s.beganMs })
	}
}

// Syncing reports whether a wait for a sync is unfinished.
func (m *Meter) Syncing() bool { return len(m.open[Synced]) > 0 }

// IdleMs returns the time since the latest wait for a sync began.
func (m *Meter) IdleMs(nowMs int64) int32 { return m.lastSync.age(nowMs) }

// Waits returns the current figures.
func (m *Meter) Waits(nowMs int64) Waits {
	m.advance(nowMs)
	w, h := Waits{SuccessMs: m.lastSuccess.age(nowMs), CatchesUp: m.catchUpLeft(nowMs) > 0}, m.history
	var unexplainedMs int64
	for until, open := range m.open {
		if len(open) > 0 {
			h.add(&open[0], nowMs)
			w.OpenMs = max(w.OpenMs, int32(min(nowMs-open[0].beganMs, never)))
			// A catch-up can fill the queue of a device before that has shown its speed.
			catchUpMs := min(m.catchUpLeft(open[0].beganMs)/catchUpBytesPerMs, longestQueueMs)
			unexplainedMs = max(unexplainedMs, nowMs-open[0].beganMs-max(m.pace[until].busyMs(&open[0]), catchUpMs))
		}
	}
	w.BusyMs = w.OpenMs - int32(min(unexplainedMs, never))
	rate := func(seconds int64) int64 { return (m.bytesAtSecond[0] - m.bytesAtSecond[seconds]) / seconds }
	w.KiBPerSecond = int32(max(rate(medianSeconds), rate(medianSeconds/2)) >> 10)
	w.RecentMs = slices.Max(h.longest[:recentSeconds])
	slices.Sort(h.longest[:medianSeconds])
	w.MedianMs = h.longest[medianSeconds/2]
	slices.Sort(h.longest[:])
	w.SecondMs = h.longest[historySeconds-2]
	return w
}

// LinkWaits is like Waits for a peer. All probes are alike, so a fast one shows that earlier slowness has ended.
func (m *Meter) LinkWaits(nowMs int64) Waits {
	w := m.Waits(nowMs)
	latestMs := m.lastWaitMs
	if w.OpenMs >= recentSeconds*1000 { // a younger wait may belong to another fault
		latestMs = max(latestMs, w.OpenMs)
	}
	w.MedianMs = min(w.MedianMs, latestMs)
	return w
}
