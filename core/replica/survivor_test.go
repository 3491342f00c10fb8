package replica

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/replica/partition"
	"odradek/internal/testkit/parts"
)

func TestOnlyANewCopyNeedsNoVerification(t *testing.T) {
	for name, c := range map[string]struct { // any order
		recovered bool
		adding    []record.NodeID
		holds     bool
	}{
		"a new copy":                      {false, []record.NodeID{1}, false},
		"a copy that recovery has opened": {true, []record.NodeID{1}, true},
		"an original replica":             {false, nil, true},
	} {
		p := parts.New(t)
		l := New(p.Env, p.Dirs, p.Metadata)
		if !c.recovered {
			p.Log = &contract.Opened{Topic: "a"}
		}
		rep := l.Open(p.ID, p.Topic, p.Log, c.recovered)
		p.Assigned.Replicas, p.Assigned.Adding, p.Assigned.Survives = []record.NodeID{1, 2}, c.adding, true
		rep.Assign(p.Assigned, 0, &partition.Facts{})
		l.ReviewVerification(rep)
		rep.Append(&record.Batch{Count: 1, Size: 70}, 0, 0)
		rep.OnWritten(rep.Generation, rep.Ends.Log, &partition.Facts{})
		if got := l.HoldsRemoval(rep); got != c.holds {
			t.Errorf("%s holds the removal: %t, want %t", name, got, c.holds)
		}
	}
}
