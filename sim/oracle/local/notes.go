package local

import (
	"odradek/core/contract"
	"odradek/sim/oracle"
)

// checkNotes verifies that the log messages about a failing and a recovered object store alternate, so an alert can
// rely on them.
func (c *Checker) checkNotes(s *oracle.Step) {
	for i := range s.Effects.Notes {
		kind := s.Effects.Notes[i].Kind
		if kind != contract.NoteStoreFailing && kind != contract.NoteStoreRecovered {
			continue
		}
		failing := kind == contract.NoteStoreFailing
		if failing == c.storeFailureLogged {
			c.fail("fields", "the node logs %q, but has not logged the opposite before", kind)
		}
		c.storeFailureLogged = failing
	}
}
