package comparison

import "testing"

func TestOverloaded(t *testing.T) {
	for _, c := range []struct {
		cell, metric string
		run          Values
		want         bool
	}{
		{"e2e/10Kx1KB", "e2e_p99", Values{"records_rate": 9990, "late_p50": 0.1}, false},
		{"e2e/10Kx1KB", "e2e_p99", Values{"records_rate": 9400, "late_p50": 0.1}, true},
		{"e2e/10Kx1KB", "e2e_p50", Values{"records_rate": 10_000, "late_p50": 12}, true},
		{"shape/50-keyed", "ack_p50", Values{"records_rate": 50_000, "late_p50": 12}, false}, // 5 ms are linger
		{"shape/50-keyed", "cpu_per_gb", Values{"records_rate": 1}, false},
		{"shape/retention", "ack_p99", Values{"records_rate": 50_000}, false},
		{"shape/retention", "ack_p99", Values{"records_rate": 20_000}, true},
		{"shape/drain", "ack_p99", Values{"records_rate": 20_000}, false},
		{"produce/16Kx1KB", "ack_p99", Values{"records_rate": 1e6}, true},
		{"produce/16Kx1KB", "records_rate", Values{"records_rate": 1e6}, false},
		{"rounds/p1000", "round_p99", Values{}, false},
	} {
		cells, err := Pick(Cells(), nil, []string{c.cell})
		if err != nil {
			t.Fatal(err)
		}
		if got := cells[0].Overloaded(c.metric, c.run); got != c.want {
			t.Errorf("%s, %s with %v: overloaded is %t", c.cell, c.metric, c.run, got)
		}
	}
}
