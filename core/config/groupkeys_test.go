package config

import (
	"slices"
	"testing"
)

func TestGroupSettings(t *testing.T) {
	node, err := ParseNode([]Entry{{Key: "group.consumer.assignors", Value: "org.apache.kafka.coordinator.group.assignor.RangeAssignor,uniform"}, {Key: "group.consumer.migration.policy", Value: "UPGRADE"},
		{Key: "group.consumer.max.session.timeout.ms", Value: "70000"}})
	if err != nil {
		t.Fatal(err)
	}
	if g := &node.Groups; len(g.Assignors) != 2 || g.Assignors[0] != "range" || !g.Upgrade || g.Downgrade {
		t.Errorf("%+v", g)
	}
	for value, want := range map[string]string{
		"70000": "",
		"70001": "consumer.session.timeout.ms must be in the range 45000 to 70000 inclusive.",
		"44999": "consumer.session.timeout.ms must be in the range 45000 to 70000 inclusive.",
		"soon":  "Invalid value soon for configuration consumer.session.timeout.ms: Not a number of type INT",
	} {
		got := ""
		if err := CheckGroupChange(node, nil, []Entry{{Key: GroupSession, Value: value}}); err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%s: %q, want %q", value, got, want)
		}
	}
	node.Groups.bounds["group.consumer.max.heartbeat.interval.ms"] = 100_000
	if err := CheckGroupChange(node, nil, []Entry{{Key: GroupHeartbeat, Value: "45000"}}); err == nil || err.Error() != "consumer.session.timeout.ms must be greater than consumer.heartbeat.interval.ms" {
		t.Errorf("a heartbeat interval equal to the session timeout: %v", err)
	}
	if err := CheckGroupChange(node, nil, []Entry{{Key: GroupHeartbeat, Value: "45000"}, {Key: GroupSession, Value: "60000"}}); err != nil {
		t.Errorf("with a longer session: %v", err)
	}
	var described []string
	for _, s := range GroupSettings(node, []Entry{{Key: GroupSession, Value: "50000"}})[:3] {
		for _, from := range s.Synonyms {
			described = append(described, from.Name+"="+from.Value)
		}
	}
	if !slices.Equal(described, []string{"group.consumer.assignment.interval.ms=1000", "group.consumer.heartbeat.interval.ms=2000", "consumer.session.timeout.ms=50000", "group.consumer.session.timeout.ms=45000"}) {
		t.Errorf("%v", described)
	}
}
