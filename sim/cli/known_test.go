package cli

import (
	"testing"

	"odradek/sim"
	"odradek/sim/scenario"
)

// With transaction.version 1, the oracles excuse the anomalies of delayed requests. A delayed EndTxn must cause none.
func TestDelayedEndTxnCausesNoAnomaly(t *testing.T) {
	t.Parallel()
	for seed, runs := uint64(0), 0; runs < 6; seed++ {
		o := scenario.Draw(seed, scenario.Profile{Name: scenario.Txns, Rate: scenario.Usual})
		if o.Txns.Version > 1 || !o.Txns.OnlyEnds {
			continue
		}
		runs++
		if known := sim.Run(sim.Config{Options: o}).Known; len(known) > 0 {
			t.Errorf("seed %d: %v", seed, known)
		}
	}
}
