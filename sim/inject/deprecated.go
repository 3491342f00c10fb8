package inject

import (
	"odradek/core/prng"
	"odradek/sim/cluster"
)

// DrawBlow is the former name of RandomFaultParams.
//
// Deprecated: Use RandomFaultParams.
func (w *Injector) DrawBlow(rng *prng.Source) cluster.Strike { return w.RandomFaultParams(rng) }
