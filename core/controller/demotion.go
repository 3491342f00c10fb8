package controller

import (
	"slices"

	"odradek/core/controller/demotion"
	"odradek/core/controller/fitness"
	"odradek/core/image"
	"odradek/core/record"
)

// Verdict returns this controller's current verdict.
func (v *Sessions) Verdict() demotion.Verdict {
	if v == nil {
		return demotion.Verdict{}
	}
	return v.detector.Verdict
}

// VerdictFor returns the verdict that a broker must receive.
func (v *Sessions) VerdictFor(id record.NodeID) demotion.Verdict { return v.detector.VerdictFor(id) }

// Fitness returns the states of the brokers in an image.
func (v *Sessions) Fitness(img *image.Image) fitness.View {
	return fitness.View{Image: img, Demoted: v.Verdict().Demoted, Full: v.FullDirs()}
}

// ReviewWaits begins or ends demotions, and returns the resulting records. own is the report of this node's broker,
// which sends no periodic heartbeats.
func (s *State) ReviewWaits(img *image.Image, own *demotion.Report) (demotion.Change, []image.Record) {
	if b, ok := img.Broker(s.Self); ok && b.Incarnation == s.Incarnation {
		s.Sessions.detector.Receive(s.Now/1_000_000, b, own)
	}
	before := s.Sessions.Verdict().Demoted
	change := s.Sessions.detector.Review(s.Now/1_000_000, img, s.Config)
	if change == (demotion.Change{}) && before.Same(s.Sessions.Verdict().Demoted) {
		return change, nil
	}
	records := s.AvoidUnfit(img)
	if change.Ended != nil { // reassignments may have waited for the broker
		records = append(records, s.newElection(img, records...).leaderless()...)
	}
	return change, records
}

// AvoidUnfit returns the leader and ISR changes for all partitions whose ISR has a replica that is full, demoted or in
// maintenance.
func (s *State) AvoidUnfit(img *image.Image) (records []image.Record) {
	e := s.newElection(img)
	if !e.anyUnfit() {
		return nil
	}
	for t := range img.Topics() {
		for i, p := range t.Partitions {
			if !e.unfitInISR(p) {
				continue
			}
			if c := e.change(t, i, ask{}); c != nil {
				records = append(records, c)
			}
		}
	}
	return records
}

func (e *election) anyUnfit() bool {
	for b := range e.img.Brokers() {
		if demotion.InMaintenance(e.img, b.ID) {
			return true
		}
	}
	return len(e.full) > 0 || e.fit.Demoted != nil
}

func (e *election) unfitInISR(p *image.Partition) bool {
	return slices.ContainsFunc(p.Isr, func(id record.NodeID) bool {
		rank := e.fit.Of(id, p.DirectoryOf(id))
		return rank != fitness.Healthy && rank != fitness.Offline
	})
}

func (d *draft) dirOf(id record.NodeID) record.UUID {
	if i := slices.Index(d.replicas, id); i >= 0 && i < len(d.dirs) {
		return d.dirs[i]
	}
	return image.DirUnassigned
}

func (e *election) fitnessIn(d *draft, id record.NodeID) fitness.Rank {
	return e.fit.Of(id, d.dirOf(id))
}

// electFittest elects the fittest replica that can lead, and reports whether there is one. Among equals, it keeps the
// leader, or else follows the order of the assignment.
func (e *election) electFittest(d *draft, can func(record.NodeID) bool) (found bool) {
	found = can(d.leader)
	for _, id := range d.replicas {
		if (!found || e.fitnessIn(d, id) < e.fitnessIn(d, d.leader)) && can(id) {
			d.leader, found = id, true
		}
	}
	return found
}

// electAnyone elects a replica in an unclean election, and reports whether there is one.
func (e *election) electAnyone(d *draft, can func(record.NodeID) bool) bool {
	d.leader = record.NoNode
	return e.electFittest(d, can)
}

// removeDemotedFromISR removes each demoted follower from the ISR if the fitter members can do without it. It reports
// whether the leader epoch must be raised to redirect consumers away from such a follower.
func (e *election) removeDemotedFromISR(t *image.Topic, d *draft) (redirect bool) {
	if e.fit.Demoted == nil || d.leader == record.NoNode {
		return false
	}
	isr, minISR := d.isr, e.configs(t).MinInsyncFor(len(d.replicas)-len(d.adding))
	for _, id := range isr {
		if id != d.leader && e.fit.Dispensable(id, isr, d.dirOf, minISR) {
			d.isr = without(d.isr, id)
			redirect = redirect || e.mustRedirectConsumers(t, d.p, ask{leaves: &id})
		}
	}
	return redirect
}
