package local

import (
	"odradek/core/contract"
	"odradek/core/tier"
	"odradek/sim/oracle"
)

// checkPurges verifies that no purge of the object store starts while the first restore point is being created. That
// restore point may need any object, and the metadata does not list it yet.
func (c *Checker) checkPurges(s *oracle.Step) {
	for i := range s.Effects.Jobs {
		job := &s.Effects.Jobs[i]
		if job.Kind != contract.JobTier || job.Tier.Kind != contract.TierPurge || s.Image == nil ||
			s.Image.Offset() != s.Core.Quorum().Applied { // the core may have decided with other metadata
			continue
		}
		if b := s.Image.Backup(); b.Oldest == 0 && b.Phase != tier.Idle {
			c.fail("O3", "a purge of objects starts while restore point %d, the only one, is being taken", b.Number)
		}
	}
}
