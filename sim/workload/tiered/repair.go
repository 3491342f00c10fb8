package tiered

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/tier/tiermsg"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/objectstore"
)

func (s *script) awaitBrokers() {
	s.Insist(func() bool {
		return s.everyBroker(tiermsg.Status, func(*tiermsg.ManageTierResponse) bool { return true })
	})
}

// failStore makes single requests fail for a while. A long job may not succeed until then.
func (s *script) failStore(store *objectstore.Store) {
	store.Faulty = true
	launch(s.w, s.rng, s.name+"-store", func(s *script) {
		s.Sleep(6 * second)
		store.Faulty = false
	})
}

// claim does what odradek tier claim does, and repeats it if the store fails.
func (s *script) claim(o tiermsg.Options) {
	var last *tiermsg.ManageTierResponse
	owns := func(resp *tiermsg.ManageTierResponse) bool {
		last = resp
		return !resp.Conflict && !resp.Claiming && resp.Survey.Error == ""
	}
	if !s.Within(catchUpBound, func() bool {
		return s.manageWith(1, tiermsg.Claim, o) != nil &&
			s.Within(3*second, func() bool { return s.everyBroker(tiermsg.Status, owns) })
	}) {
		s.w.Fail(cluster.Liveness, "O4", fmt.Sprintf("a claim does not succeed: %+v", last))
	}
}

// verify does what odradek tier verify does. It shows each status to see, which may be nil.
func (s *script) verify(readData bool, see func(*tiermsg.ManageTierResponse)) {
	o := tiermsg.Options{ReadData: readData}
	for broker := 1; broker <= s.w.Opt.BrokerCount(); broker++ {
		s.Insist(func() bool { return s.manageWith(broker, tiermsg.Verify, o) != nil })
	}
	var last *tiermsg.ManageTierResponse
	if !s.Within(catchUpBound, func() bool {
		return s.everyBroker(tiermsg.Status, func(resp *tiermsg.ManageTierResponse) bool {
			if last = resp; see != nil {
				see(resp)
			}
			return !resp.Checking &&
				!slices.ContainsFunc(resp.Partitions, func(p tiermsg.PartitionStatus) bool { return p.Auditing })
		})
	}) {
		s.w.Fail(cluster.Liveness, "O4", fmt.Sprintf("a verification does not finish: %+v", last))
	}
}

// awaitPoint demands a complete point that begins after the call.
func (r *run) awaitPoint(s *script) {
	number, last := r.check.Image.Backup().Number, ""
	if !s.Within(catchUpBound, func() bool {
		for broker := 1; broker <= s.w.Opt.BrokerCount(); broker++ {
			if resp := s.manage(broker, tiermsg.Status); resp != nil && resp.BackupBlocked != "" {
				last = resp.BackupBlocked
			}
		}
		return r.check.Image.Backup().Complete.Number > number
	}) {
		r.stuck("B1", "no complete point is stored although the cluster is healthy: %s", last)
	}
}

// repairBackup verifies the content of a store that has lost objects, and waits for a new point. That point must be
// restorable unless the cluster reports it as damaged, which it may do only if records have no copy (B3).
func (r *run) repairBackup(s *script) {
	if !s.Within(catchUpBound, func() bool {
		s.verify(true, nil)
		r.awaitPoint(s)
		if r.check.Image.Backup().NewestIsDamaged() {
			r.w.Reach(mark.PointDamaged)
			return r.copies.Irreparable(r.opt.Excluded)
		}
		r.points.CheckRestorable()
		return true
	}) {
		r.stuck("B3", "point %d is still damaged although every record has a copy", r.check.Image.Backup().Damaged)
	}
}

// awaitExpiry demands that the points which have been replaced leave the store, whatever the clocks have shown (O4).
func (r *run) awaitExpiry(s *script) {
	number := r.check.Image.Backup().Complete.Number
	if !s.Within(catchUpBound, func() bool {
		r.giveUpKeptPoint(s)
		return s.Within(second, func() bool { return r.points.Unexpired(number) == "" })
	}) {
		r.stuck("O4", "%s does not expire, although point %d has replaced it", r.points.Unexpired(number), number)
	}
}

// giveUpKeptPoint follows the manual if the cluster reports a point that does not expire, and records are lost.
func (r *run) giveUpKeptPoint(s *script) {
	kept := func(f tiermsg.Failure) bool { return strings.Contains(f.Reason, "does not expire") }
	for broker := 1; r.objects.Removed() && broker <= s.w.Opt.BrokerCount(); broker++ {
		resp := s.manage(broker, tiermsg.Status)
		if resp != nil && slices.ContainsFunc(resp.Failures, kept) && r.copies.Irreparable(r.opt.Excluded) {
			r.copies.GivenUp = true
			r.w.Reach(mark.PointGivenUp)
			s.manageWith(broker, tiermsg.Verify, tiermsg.Options{DeleteUnknown: true})
		}
	}
}
