package inject

import (
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// hitOperator is hit for the faults of the operator profile.
func (w *Injector) hitOperator(k scenario.FaultKind, b *cluster.Strike) bool {
	switch k {
	case scenario.RestoredBackup, scenario.RestoredSnapshot, scenario.WipedInService:
		w.beginRestore(k, b)
	}
	return false
}
