package tiered

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/image"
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

// failStore makes individual requests to the store fail at random for six seconds. A job with many requests may not
// succeed until then.
func (s *script) failStore(store *objectstore.Store) {
	store.Faulty = true
	launch(s.w, s.rng, s.name+"-store", func(s *script) {
		s.Sleep(6 * second)
		store.Faulty = false
	})
}

// claim simulates `odradek tier claim`, and repeats it if the store fails.
func (s *script) claim(o tiermsg.Options) {
	var last *tiermsg.ManageTierResponse
	owns := func(resp *tiermsg.ManageTierResponse) bool {
		last = resp
		return !resp.Conflict && !resp.Claiming && resp.Survey.Error == ""
	}
	if !s.Within(catchUpBound, func() bool {
		return s.manageTierWithOptions(1, tiermsg.Claim, o) != nil &&
			s.Within(3*second, func() bool { return s.everyBroker(tiermsg.Status, owns) })
	}) {
		s.w.Fail(cluster.Liveness, "O4", fmt.Sprintf("a claim does not succeed: %+v", last))
	}
}

// verify simulates `odradek tier verify`. It passes each status response to onStatus, which may be nil.
func (s *script) verify(readData bool, onStatus func(*tiermsg.ManageTierResponse)) {
	o := tiermsg.Options{ReadData: readData}
	for broker := 1; broker <= s.w.Opt.BrokerCount(); broker++ {
		s.Insist(func() bool { return s.manageTierWithOptions(broker, tiermsg.Verify, o) != nil })
	}
	var last *tiermsg.ManageTierResponse
	if !s.Within(catchUpBound, func() bool {
		return s.everyBroker(tiermsg.Status, func(resp *tiermsg.ManageTierResponse) bool {
			if last = resp; onStatus != nil {
				onStatus(resp)
			}
			return !resp.Checking &&
				!slices.ContainsFunc(resp.Partitions, func(p tiermsg.PartitionStatus) bool { return p.Auditing })
		})
	}) {
		s.w.Fail(cluster.Liveness, "O4", fmt.Sprintf("a verification does not finish: %+v", last))
	}
}

// awaitRestorePoint waits for a complete restore point that begins after the call, and fails the run if there is none
// in time.
func (r *run) awaitRestorePoint(s *script) {
	number, last := r.check.Image.Backup().Number, ""
	if !s.Within(catchUpBound, func() bool {
		for broker := 1; broker <= s.w.Opt.BrokerCount(); broker++ {
			if resp := s.manageTier(broker, tiermsg.Status); resp != nil && resp.BackupBlocked != "" {
				last = resp.BackupBlocked
			}
		}
		return r.check.Image.Backup().Complete.Number > number
	}) {
		r.stuck("B1", "no complete point is stored although the cluster is healthy: %s", last)
	}
}

// repairBackup verifies the content of a store that has lost objects, and waits for a new restore point. That restore
// point must be restorable unless the cluster reports it as damaged. The cluster may do that only if some records have
// no copy left (oracle B3).
func (r *run) repairBackup(s *script) {
	if !s.Within(catchUpBound, func() bool {
		before := r.check.Image
		s.verify(true, nil)
		interrupted := leaderChanged(before, r.check.Image)
		r.awaitRestorePoint(s)
		if r.check.Image.Backup().NewestIsDamaged() {
			r.w.Reach(mark.PointDamaged)
			return r.w.Exempt(r.copies.HasIrreparableLoss(r.opt.Excluded), mark.ExemptLostObject)
		}
		if interrupted && r.points.ReadNewest() != nil {
			return false // `odradek tier verify` also repeats its request to a new leader
		}
		r.points.CheckRestorable()
		return true
	}) {
		r.stuck("B3", "point %d is still damaged although every record has a copy", r.check.Image.Backup().Damaged)
	}
}

// leaderChanged reports whether a partition has different leaders in two metadata images.
func leaderChanged(before, after *image.Image) bool {
	for t := range before.Topics() {
		now, exists := after.TopicByID(t.ID)
		for i := 0; exists && i < len(t.Partitions); i++ {
			if now.Partitions[i].Leader != t.Partitions[i].Leader {
				return true
			}
		}
	}
	return false
}

// awaitExpiry verifies that replaced restore points are deleted from the store, even after clock jumps (oracle O4).
func (r *run) awaitExpiry(s *script) {
	number := r.check.Image.Backup().Complete.Number
	if !s.Within(catchUpBound, func() bool {
		r.deleteUnfinishedRestores(s) // no point expires during a restore
		r.deleteRetainedPoint(s)
		return s.Within(second, func() bool { return r.points.FindUnexpiredPoint(number) == "" })
	}) {
		r.stuck("O4", "%s does not expire, although point %d has replaced it", r.points.FindUnexpiredPoint(number),
			number)
	}
}

// deleteRetainedPoint follows the manual's procedure for a restore point that does not expire because it has the last
// copy of lost records. It verifies the content if a replica can repair the object, and otherwise requests the
// deletion.
func (r *run) deleteRetainedPoint(s *script) {
	kept := func(f tiermsg.Failure) bool { return strings.Contains(f.Reason, "does not expire") }
	for broker := 1; r.objects.Removed() && broker <= s.w.Opt.BrokerCount(); broker++ {
		switch resp := s.manageTier(broker, tiermsg.Status); {
		case resp == nil || !slices.ContainsFunc(resp.Failures, kept):
		case !r.copies.HasIrreparableLoss(r.opt.Excluded):
			s.verify(true, nil)
		default:
			r.copies.LossAccepted = true
			r.w.Reach(mark.PointGivenUp)
			s.manageTierWithOptions(broker, tiermsg.Verify, tiermsg.Options{DeleteUnknown: true})
		}
	}
}
