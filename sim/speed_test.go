package sim

import (
	"testing"

	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// BenchmarkSeeds runs the first seeds of each profile. To compare two source trees, use the same -benchtime Nx.
func BenchmarkSeeds(b *testing.B) {
	for _, name := range scenario.ProfileNames() {
		if (scenario.Profile{Name: name}).NeedsRelease() {
			continue
		}
		b.Run(name, func(b *testing.B) {
			shared, events := cluster.NewCodec(), 0
			for seed := uint64(0); b.Loop(); seed++ {
				events += int(Run(cluster.Config{Options: scenario.Draw(seed,
					scenario.Profile{Name: name, Rate: scenario.Usual}), Codec: shared}).Events)
			}
			b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "seeds/s")
			b.ReportMetric(float64(events)/float64(b.N), "events/seed")
		})
	}
}
