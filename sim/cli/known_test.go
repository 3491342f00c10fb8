package cli

import (
	"testing"

	"odradek/internal/testkit/need"
	"odradek/sim"
	"odradek/sim/scenario"
)

// With transaction.version 1, the oracles excuse the anomalies of delayed requests. A delayed EndTxn must cause none.
func TestDelayedEndTxnCausesNoAnomaly(t *testing.T) {
	t.Parallel()
	for seed, runs := uint64(0), 0; runs < need.Count(2, 20); seed++ {
		o := scenario.Draw(seed, scenario.Profile{Name: scenario.Txns, Rate: scenario.Usual})
		if o.Txns.Version > 1 || !o.Txns.OnlyEnds {
			continue
		}
		runs++
		for _, k := range sim.Run(sim.Config{Options: o}).Known {
			if !k.ByMarker {
				t.Errorf("seed %d: %v", seed, k)
			}
		}
	}
}
