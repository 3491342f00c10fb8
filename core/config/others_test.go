package config

import (
	"slices"
	"testing"
)

// A controller without voters must not form a new cluster if its bootstrap servers include other nodes.
func TestOtherControllers(t *testing.T) {
	isHere := func(host string) bool { return host == "localhost" || host == "node-1" }
	for _, c := range []struct{ servers, voters, want string }{
		{"", "", ""},
		{"localhost:9093", "", ""},
		{"node-1:9093, localhost:9093", "", ""},
		{"10.0.0.1:9093", "", ""}, // the node's own listener address
		{"localhost:9094", "", "localhost:9094"},
		{"node-2:9093", "", "node-2:9093"},
		{"node-1:9093,node-2:9093", "", "node-2:9093"},
		{"nonsense", "", "nonsense"},
		{"node-1:9093,node-2:9093", "1@node-1:9093", ""},
	} {
		entries := []Entry{{Key: "node.id", Value: "1"}, {Key: "listeners", Value: "PLAINTEXT://:9092,CONTROLLER://10.0.0.1:9093"}, {Key: "controller.listener.names", Value: "CONTROLLER"},
			{Key: "controller.quorum.bootstrap.servers", Value: c.servers}, {Key: "controller.quorum.voters", Value: c.voters}}
		n, err := ParseNode(entries)
		if err != nil {
			t.Fatal(err)
		}
		var want []string
		if c.want != "" {
			want = []string{c.want}
		}
		if got := n.OtherControllers(entries, isHere); !slices.Equal(got, want) {
			t.Errorf("servers %q, voters %q: others are %q, want %q", c.servers, c.voters, got, want)
		}
	}
}
