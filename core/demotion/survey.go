package demotion

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/config"
	"odradek/core/image"
	"odradek/core/record"
)

const (
	outlierFactor = 4
	// sharedOnsetMs is the time within which a shared fault is assumed to reach all brokers.
	sharedOnsetMs = 300
	// reconnectMs is the time in which a broker that was isolated reaches its peers again.
	reconnectMs = 5000
)

// coverage describes the reports of the unfenced brokers.
type coverage int

const (
	complete coverage = iota
	partial           // a report is overdue
	mixed             // a broker sends heartbeats without reports
)

// survey holds the measurements of the unfenced brokers at one time.
type survey struct {
	Thresholds
	coverage     coverage
	brokers      []*image.Broker
	disks, links []measurement
}

// measurement is what the broker from has measured about the broker to. For a disk, they are the same.
type measurement struct {
	Waits
	from, to record.NodeID
	disk     *Disk // nil for a link
	lateMs   int32
	ageMs    int64 // of the report
}

func (m *measurement) involves(id record.NodeID) bool { return m.from == id || m.to == id }

func (d *Detector) survey(nowMs int64, img *image.Image, cfg *config.Node) *survey {
	s, current := &survey{Thresholds: ThresholdsOf(cfg)}, map[record.NodeID]*Report{}
	for b := range img.Brokers() {
		switch r, ok := d.reports[b.ID]; {
		case b.Fenced || b.InControlledShutdown:
		case ok && r.epoch == b.Epoch && r.Report == nil:
			s.coverage = mixed
		case !ok || r.epoch != b.Epoch || nowMs-r.atMs > cfg.Replication.SessionMs:
			s.coverage = max(s.coverage, partial)
		default:
			s.brokers, current[b.ID] = append(s.brokers, b), r.Report
		}
	}
	for _, b := range s.brokers {
		r := d.reports[b.ID]
		for i := range r.Disks {
			s.disks = append(s.disks, measurement{r.Disks[i].Waits, b.ID, b.ID, &r.Disks[i], r.LateMs, nowMs - r.atMs})
		}
		for _, l := range r.Links {
			if peer := current[l.To]; peer != nil {
				l.Waits = l.SinceUnfencing(r.fenced.age(r.atMs))
				s.links = append(s.links, measurement{l.within(peer.ReadyMs), b.ID, l.To, nil,
					max(r.LateMs, peer.LateMs), nowMs - r.atMs})
			}
		}
	}
	return s
}

// within discounts the waits that are older than ms. A broker is unfenced before it opens its listeners.
func (w Waits) within(ms int32) Waits {
	w.OpenMs = min(w.OpenMs, ms)
	if ms < (medianSeconds/2+1)*1000 {
		w.MedianMs = 0
	}
	return w
}

// SinceUnfencing discounts the waits of a broker's isolation, if it was unfenced only ms ago.
func (w Waits) SinceUnfencing(ms int32) Waits {
	if ms >= reconnectMs {
		return w
	}
	if w.OpenMs > ms {
		w.OpenMs = 0
	}
	w.MedianMs = 0
	return w
}

// badWaits returns the waits that prolong a broker's demotion. A stall always does. Slowness does unless all other
// brokers share it, as in an overload. There is no allowance for CPU time, which could hide a lasting fault.
func (s *survey) badWaits(id record.NodeID) (found []finding) {
	for _, all := range [][]measurement{s.disks, s.links} {
		for _, m := range all {
			c, ms := s.Classify(m.Waits, 0)
			isFarBetter := func(o measurement) bool { return !o.involves(id) && ms/outlierFactor >= o.SecondMs }
			isOther := func(o measurement) bool { return !o.involves(id) }
			if m.involves(id) && c != Normal &&
				(c == Stalled || slices.ContainsFunc(all, isFarBetter) || !slices.ContainsFunc(all, isOther)) {
				found = append(found, finding{m, c, ms})
			}
		}
	}
	return found
}

// finding is a bad wait that is far worse than the waits of the other brokers.
type finding struct {
	measurement
	condition Condition
	ms        int32
}

// outlier returns the demotion that the measurements call for, or nil. Among several brokers, it prefers a stalled one,
// then the one that is already demoted, and then the probed end of a link.
func (s *survey) outlier(current *Demotion) (worst *Demotion) {
	var worstRank []int
	for _, b := range s.brokers {
		findings := append(s.findings(s.disks, b.ID), s.findings(s.links, b.ID)...)
		if len(findings) == 0 {
			continue
		}
		condition, demoted, probed := Normal, 0, 0
		if current.Of(b.ID) {
			demoted = 1
		}
		for _, f := range findings {
			condition = max(condition, f.condition)
			if f.to == b.ID {
				probed++
			}
		}
		if rank := []int{int(condition), demoted, probed}; slices.Compare(rank, worstRank) > 0 {
			worst, worstRank = demote(b, findings, current), rank
		}
	}
	return worst
}

func (s *survey) findings(all []measurement, id record.NodeID) (found []finding) {
	for i := range all {
		if m := &all[i]; m.involves(id) {
			c, ms := s.Classify(m.Waits, m.lateMs)
			if f := (finding{*m, c, ms}); c != Normal && s.standsOut(&f, all, id) {
				found = append(found, f)
			}
		}
	}
	return found
}

// standsOut compares a bad wait with the waits that do not involve its broker. It ignores a tenth of the brokers.
func (s *survey) standsOut(f *finding, all []measurement, id record.NodeID) bool {
	var ignored []record.NodeID
	compared := false
	for i := range all {
		switch other := &all[i]; {
		case other.involves(id) || slices.ContainsFunc(ignored, other.involves):
		case f.farWorseThan(other):
			compared = true
		case len(ignored) < len(s.brokers)/10:
			ignored = append(ignored, other.to)
		default:
			return false
		}
	}
	return compared
}

// farWorseThan is false unless the other disk or link has worked during the fault. An idle one proves nothing.
func (f *finding) farWorseThan(other *measurement) bool {
	sinceSuccess := int64(other.SuccessMs) + other.ageMs
	if f.condition == Stalled {
		return sinceSuccess+sharedOnsetMs < int64(f.ms)+f.ageMs && f.ms/outlierFactor >= other.RecentMs
	}
	return sinceSuccess <= recentSeconds*1000 && f.ms/outlierFactor >= other.SecondMs
}

// demote returns the demotion for a broker's findings. It includes the directories that are already demoted.
func demote(b *image.Broker, findings []finding, current *Demotion) *Demotion {
	if current.OfAll(b.ID) {
		return current
	}
	d, whole := &Demotion{Broker: b.ID, Epoch: b.Epoch, Reason: describe(findings)}, false
	if current.Of(b.ID) {
		d.Dirs = slices.Clone(current.Dirs)
	}
	for _, f := range findings {
		if f.disk != nil && !slices.Contains(d.Dirs, f.disk.ID) {
			d.Dirs = append(d.Dirs, f.disk.ID)
		}
		whole = whole || f.disk == nil || f.disk.Metadata
	}
	// A new replica has no directory yet, so only a demotion of the whole broker covers it.
	if whole || !slices.ContainsFunc(b.LogDirs, func(dir record.UUID) bool { return !slices.Contains(d.Dirs, dir) }) {
		d.Dirs = nil
	}
	return d
}

// describe names the first three findings.
func describe(findings []finding) string {
	var reasons []string
	for _, f := range findings[:min(len(findings), 3)] {
		subject := fmt.Sprintf("the link from broker %d to broker %d", f.from, f.to)
		if f.disk != nil {
			subject = "its log directory " + f.disk.Path
		}
		reasons = append(reasons, subject+" "+f.condition.Describe(f.ms))
	}
	return strings.Join(reasons, ", and ")
}
