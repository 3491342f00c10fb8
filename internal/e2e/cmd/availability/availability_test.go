package availability

import (
	"testing"
	"time"
)

func TestAuditCountsEachAnomaly(t *testing.T) {
	a := newAudit()
	for _, number := range []int{0, 2, 2, 2, 1} {
		a.add(position{0, number}, producerEpoch{})
	}
	a.expect([]operation{{number: 1}, {number: 2}, {number: 3}}, 1)
	if a.lost != 1 || a.duplicates != 2 || a.reordered != 1 || a.verdict("Java", writes) == nil {
		t.Errorf("got %+v, want one lost, two duplicate and one reordered record", a)
	}
}

func TestOutageEndsWithARunOfNormalOperations(t *testing.T) {
	fault := time.Unix(0, 0)
	end := fault.Add(3 * time.Second)
	for name, done := range map[string][]operation{
		"slow operation":    {{0, fault, fault}, {1, fault, end}},
		"failed operations": {{1, end, end}},
	} {
		for i := range normalRun {
			if _, over := outage(done, fault); over {
				t.Fatalf("%s: the outage is over after %d normal operations", name, i)
			}
			done = append(done, operation{2 + i, end, end})
		}
		if length, over := outage(done, fault); !over || length != 3*time.Second {
			t.Errorf("%s: the outage is %v (over: %t), want 3s", name, length, over)
		}
	}
}
