package shrink

import (
	"strings"
	"testing"

	"odradek/sim"
)

// TestLeaders checks that the diagram of a multi-broker run shows the leaders of the partition that the finding names.
func TestLeaders(t *testing.T) {
	s := &Story{Part: "t0-1", Result: sim.Result{Virtual: 10 * sim.Second}}
	for _, entry := range []string{
		"1000000000 n1 \nReply x\nNote leader-changed topic=\"t0\" partitions=\"0,1\" from=\"2\" to=\"-1\"\n",
		"1100000000 n0 \nNote leader-changed topic=\"t0\" partitions=\"0,1\" from=\"2\" to=\"-1\"\n",
		"5000000000 n0 \nNote leader-changed topic=\"t0\" partitions=\"1\" from=\"-1\" to=\"3\"\n",
		"6000000000 n0 \nNote leader-changed topic=\"t1\" partitions=\"1\" from=\"1\" to=\"2\"\n",
	} {
		s.hear([]byte(entry))
	}
	picture := s.timeline()
	for _, want := range []string{"t0-1 leader", "broker 2, from 0.000 s", "no leader, from 1.000 s",
		"broker 3, from 5.000 s"} {
		if !strings.Contains(picture, want) {
			t.Errorf("the diagram does not contain %q", want)
		}
	}
	if s.Part = "t9-0"; strings.Contains(s.timeline(), "led by") {
		t.Error("the diagram shows a leader for a partition without leader changes")
	}
}
