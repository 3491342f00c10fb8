package demotion

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"odradek/core/image"
	"odradek/core/record"
)

const (
	outlierFactor = 4
	// sharedOnsetMs is the time within which a shared fault is assumed to reach all brokers.
	sharedOnsetMs = 300
	// busyFactor is how many times more than any other a disk must write to be busy instead of slow.
	busyFactor = 2
)

// badWaits returns the waits that prolong a broker's demotion. A stall always does. Slowness does unless all other
// brokers share it, as in an overload. There is no allowance for CPU time, which could hide a lasting fault.
func (s *survey) badWaits(id record.NodeID) (own, shared []finding) {
	for _, kind := range []*devices{&s.disks, &s.links} {
		for _, m := range kind.all {
			c, ms := s.Classify(m.Waits, 0)
			isFarBetter := func(o measurement) bool { return !o.involves(id) && ms/outlierFactor >= o.SecondMs }
			isOther := func(o measurement) bool { return !o.involves(id) }
			switch {
			case c == Normal || !kind.concerns(&m, id):
			case c == Stalled || slices.ContainsFunc(kind.all, isFarBetter) || !slices.ContainsFunc(kind.all, isOther):
				own = append(own, finding{m, c, ms})
			default:
				shared = append(shared, finding{m, c, ms})
			}
		}
	}
	return own, shared
}

// finding is a bad wait that is far worse than the waits of the other brokers.
type finding struct {
	measurement
	condition Condition
	ms        int32
}

// worstOf returns the first finding with the worst condition, or the zero value.
func worstOf(found []finding) finding {
	if len(found) == 0 {
		return finding{}
	}
	return slices.MaxFunc(found, func(a, b finding) int { return cmp.Compare(a.condition, b.condition) })
}

// outlier returns the worst broker with findings, or nil. It prefers a stalled one, then one that is already demoted,
// and then the probed end of a link. It leaves out the brokers in devices.stalled.
func (s *survey) outlier(current *Demotion) (worst *image.Broker, findings []finding) {
	var worstRank []int
	for _, b := range s.brokers {
		found := s.findings(b.ID)
		if len(found) == 0 || s.isStalled(b.ID) {
			continue
		}
		probed := 0
		for _, f := range found {
			probed += count(f.to == b.ID)
		}
		rank := []int{int(worstOf(found).condition), count(current.Of(b.ID)), probed}
		if slices.Compare(rank, worstRank) > 0 {
			worst, findings, worstRank = b, found, rank
		}
	}
	return worst, findings
}

func (s *survey) findings(id record.NodeID) (found []finding) {
	for _, kind := range []*devices{&s.disks, &s.links} {
		for i := range kind.all {
			if m := &kind.all[i]; kind.concerns(m, id) {
				c, ms := s.Classify(m.Waits, m.lateMs)
				if f := (finding{*m, c, ms}); c != Normal && s.standsOut(&f, kind, id) && !s.isBusy(&f) {
					found = append(found, f)
				}
			}
		}
	}
	return found
}

// standsOut compares a bad wait with the waits that involve neither its broker nor a stalled one. It ignores a tenth of
// the brokers. A demoted broker cannot hide a stall.
func (s *survey) standsOut(f *finding, kind *devices, id record.NodeID) bool {
	ignored, compared := slices.Clone(kind.stalled), false
	for i := range kind.all {
		other := &kind.all[i]
		isDemoted := s.before.Of(other.from) || s.before.Of(other.to)
		switch {
		case other.involves(id) || other.involvesAny(ignored):
		case f.farWorseThan(other):
			compared = true
		case isDemoted && f.condition == Stalled:
		case len(ignored)-len(kind.stalled) < len(s.brokers)/10:
			ignored = append(ignored, other.to)
		default:
			return false
		}
	}
	return compared
}

// isBusy reports whether a disk is slow while its broker catches up, or while it writes far more than those of the
// other brokers. Such a load does not follow the leaderships, so a demotion would not reveal it.
func (s *survey) isBusy(f *finding) bool {
	writesAsMuch := func(other measurement) bool {
		return other.from != f.from && busyFactor*int64(other.KiBPerSecond)+smallBytes>>10 > int64(f.KiBPerSecond)
	}
	return f.condition == Slow && f.disk != nil && (f.CatchesUp || !slices.ContainsFunc(s.disks.all, writesAsMuch))
}

// farWorseThan is false unless the other disk or link has worked during the fault. An idle one proves nothing.
func (f *finding) farWorseThan(other *measurement) bool {
	sinceSuccess := int64(other.SuccessMs) + other.ageMs
	if f.condition == Stalled {
		return sinceSuccess+sharedOnsetMs < int64(f.ms)+f.ageMs && f.ms/outlierFactor >= other.RecentMs
	}
	return sinceSuccess <= recentSeconds*1000 && f.ms/outlierFactor >= other.SecondMs
}

// affectedDirs returns the Dirs for a broker's findings. They include those of its current demotion, if there is one.
func affectedDirs(b *image.Broker, findings []finding, current *Demotion) (dirs []record.UUID) {
	whole := current.OfAll(b.ID)
	if current != nil {
		dirs = slices.Clone(current.Dirs)
	}
	for _, f := range findings {
		if f.disk != nil && !slices.Contains(dirs, f.disk.ID) {
			dirs = append(dirs, f.disk.ID)
		}
		whole = whole || f.disk == nil || f.disk.Metadata
	}
	// A new replica has no directory yet, so only a demotion of the whole broker covers it.
	if whole || !slices.ContainsFunc(b.LogDirs, func(dir record.UUID) bool { return !slices.Contains(dirs, dir) }) {
		return nil
	}
	return dirs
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
