package lifecycle

import (
	"math"
	"slices"

	"odradek/core/contract"
	"odradek/core/controller/demotion"
	"odradek/core/env"
)

// This file has the broker's part in demotions: it reports its waits, and follows the verdict (design record 94).

const (
	measureMs     = 250
	measureSoloMs = 1000 // a single broker only reports its waits
)

type measuring struct {
	dueMs      int64 // of the next measurement
	notReadyMs int64 // the last measurement before the broker was ready
	returnedMs int64 // when the first heartbeat response after an expired session arrived, or 0
	fenced     bool  // according to the last heartbeat response

	secured        bool  // acknowledgements are held, and unsecured is 0
	unsecured      int64 // see SetUnsecured
	verdict        demotion.Verdict
	verdictChanged bool
	status         *demotion.Status
}

// StartMeasuring schedules the next call of Measure.
func (l *Lifecycle) StartMeasuring() {
	ms := int64(measureSoloMs)
	if l.hasOtherBroker() || l.Stage != env.StageReady {
		ms = measureMs
	}
	if l.Stage != env.StageReady {
		l.waits.notReadyMs = l.NowMs()
	}
	l.waits.dueMs = l.NowMs() + ms
	l.After(env.Key(env.TimerMeasure, 0), ms)
}

func (l *Lifecycle) hasOtherBroker() bool {
	for b := range l.Committed.Brokers() {
		if b.ID != l.Self && !b.Fenced {
			return true
		}
	}
	return false
}

// Measure probes the disks and the peers of a broker, and updates the Status. A controller only reports its disk.
func (l *Lifecycle) Measure() {
	if l.Config.Broker && l.Stage >= env.StageUnfencing {
		l.logdir.Probe(l.waits.verdict.Compare || l.Demoted().Of(l.Self), demotion.ThresholdsOf(l.NodeConfig()))
		l.probePeers()
	}
	if l.Stage >= env.StageUnfencing {
		l.UpdateStatus()
	}
	l.StartMeasuring()
}

// noteReturn records that a heartbeat response ends this broker's isolation. The controller that has fenced it
// discounts the waits of that time, but its successor would blame them on the peers.
func (l *Lifecycle) noteReturn() {
	if l.Stage == env.StageReady && l.NowMs()-l.lastHeartbeat > l.Config.Replication.SessionMs {
		l.waits.returnedMs = l.NowMs()
	}
}

// Report returns this broker's current waits.
func (l *Lifecycle) Report() *demotion.Report {
	lateMs := max(l.NowMs()-l.waits.dueMs, 0) // after a pause, other events can precede the timers
	for _, t := range l.overload.late {
		lateMs = max(lateMs, t.ms)
	}
	r := &demotion.Report{LateMs: int32(min(lateMs, math.MaxInt32)), Disks: l.logdir.DiskWaits(),
		ReadyMs:  int32(min(l.NowMs()-l.waits.notReadyMs, math.MaxInt32)),
		Exposure: l.exposure(), Unsecured: l.waits.unsecured, Metadata: l.Committed.Offset()}
	for i := range l.probes {
		waits := l.probes[i].meter.LinkWaits(l.NowMs())
		if l.waits.returnedMs != 0 {
			waits = waits.SinceUnfencing(int32(min(l.NowMs()-l.waits.returnedMs, math.MaxInt32)))
		}
		r.Links = append(r.Links, demotion.Link{Waits: waits, To: l.probes[i].to})
	}
	return r
}

// Status returns the result of the last measurement, or nil.
func (l *Lifecycle) Status() *demotion.Status { return l.waits.status }

// Demoted returns the cluster's demotions, as the active controller last reported them, or nil.
func (l *Lifecycle) Demoted() *demotion.Demotion { return l.waits.verdict.Demoted }

// SetVerdict applies the verdict of the active controller.
func (l *Lifecycle) SetVerdict(v demotion.Verdict) {
	changed := !v.Demoted.Same(l.Demoted())
	l.waits.verdict = v
	l.updateHold()
	if changed && l.Config.Broker {
		l.waits.verdictChanged = true
		l.UpdateStatus()
	}
}

// TakeVerdictChanged reports whether the demoted replicas have changed since the last call.
func (l *Lifecycle) TakeVerdictChanged() bool {
	if !l.waits.verdictChanged {
		return false
	}
	l.waits.verdictChanged = false
	return true
}

// UpdateStatus replaces the Status, and begins or ends a withdrawal.
func (l *Lifecycle) UpdateStatus() {
	s := &demotion.Status{Report: *l.Report(), Thresholds: demotion.ThresholdsOf(l.NodeConfig()), Demoted: l.Demoted(),
		Overload: l.waits.verdict.Overload, Self: l.Self, Maintenance: demotion.InMaintenance(l.Committed, l.Self)}
	if l.Config.Broker && l.NodeConfig().DemotionEnabled && l.hasOtherBroker() {
		s.FencedAfterMs = s.Thresholds.StallMs + l.sharedGraceMs()
		s.Withdrawn = l.mustWithdraw(s)
	}
	path := env.Text("path", l.logdir.Dirs[contract.MetadataDir].Path)
	if s.Withdrawn && !l.Withdrawn {
		l.Note(contract.NoteWithdrawn, path)
	} else if l.Withdrawn && !s.Withdrawn {
		l.Note(contract.NoteWithdrawalEnded, path)
	}
	l.Withdrawn, l.waits.status = s.Withdrawn, s
}

// mustWithdraw reports whether this broker has been deposed, but cannot store the metadata that names its successors.
func (l *Lifecycle) mustWithdraw(s *demotion.Status) bool {
	disks := s.Report.Disks
	if l.Active || len(disks) == 0 || !disks[0].Metadata {
		return false
	}
	if l.Withdrawn { // the broker needs time to catch up, and one completed write is no recovery
		return int64(disks[0].RecentMs) >= s.Thresholds.StallMs
	}
	if c, _ := s.Thresholds.Classify(disks[0].Waits, s.Report.LateMs); c != demotion.Stalled {
		return false
	}
	// Without its disk, a node may be unable to find a new controller. If all disks hang, a peer can be ahead of it
	// only by the records that were in flight at the onset.
	afterOnsetMs := min(l.lastHeartbeat, l.NowMs()-int64(disks[0].OpenMs)) + s.Thresholds.StallMs/2
	isAhead := func(p probe) bool { return p.metadata > l.Committed.Offset() && p.advancedMs > afterOnsetMs }
	leftBehind := l.NowMs()-l.lastHeartbeat > s.FencedAfterMs && slices.ContainsFunc(l.probes, isAhead)
	return s.Demoted.OfAll(l.Self) || l.waits.fenced || leftBehind
}
