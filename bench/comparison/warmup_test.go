package comparison

import (
	"slices"
	"testing"
)

func TestKafkaWarmsUpWithWhatIsMeasured(t *testing.T) {
	for _, want := range []struct {
		nodes   int
		cell    string
		entrant Entrant
	}{
		{1, "produce/16Kx1KB", KafkaDefault}, {1, "produce/16Kx1KB", KafkaFlushed}, {1, "catchup/16K", KafkaDefault},
		{3, "three/16Kx1KB", KafkaDefault}, {3, "three/16Kx1KB", KafkaFlushed},
	} {
		w := &warmer{Arena: &Arena{Cells: Cells()}, team: team{side: Kafka, nodes: want.nodes}}
		w.chooseLoads()
		matches := func(load turn) bool { return load.cell.Name == want.cell && load.entrant == want.entrant }
		if !slices.ContainsFunc(w.others, matches) {
			t.Errorf("the warm-up does not run %s on %v", want.cell, want.entrant)
		}
	}
}
