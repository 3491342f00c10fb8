package runtime

import (
	"log/slog"
	"strings"
	"testing"

	"odradek/core/config"
)

// TestOpenController checks that with allow.everyone.if.no.acl.found, a single unauthenticated controller starts.
// Several would deny each other's requests.
func TestOpenController(t *testing.T) {
	for _, c := range []struct {
		voters, everyone string
		starts           bool
	}{{"1@h:1", "true", true}, {"1@h:1", "false", false}, {"1@h:1,2@i:1,3@j:1", "true", false}} {
		entries := []config.Entry{{Key: "listeners", Value: "PLAINTEXT://127.0.0.1:1,CONTROLLER://127.0.0.1:2"},
			{Key: "controller.listener.names", Value: "CONTROLLER"},
			{Key: "controller.quorum.voters", Value: c.voters},
			{Key: "authorizer.class.name", Value: "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
			{Key: "allow.everyone.if.no.acl.found", Value: c.everyone}, {Key: "super.users", Value: "User:admin"}}
		cfg, err := config.ParseNode(entries)
		if err != nil {
			t.Fatal(err)
		}
		logs := new(logLines)
		err = new(guard).read(cfg, entries, slog.New(slog.NewTextHandler(logs, nil)))
		if (err == nil) != c.starts {
			t.Errorf("voters %s, allow.everyone.if.no.acl.found=%s: %v", c.voters, c.everyone, err)
		}
		if c.starts && !strings.Contains(strings.Join(logs.with("WARN"), ""), "CLUSTER_ACTION") {
			t.Error("no warning about future ACLs")
		}
	}
}

// TestUnadvertisedListener checks the warning for a broker that advertises only some of its listeners.
func TestUnadvertisedListener(t *testing.T) {
	for voters, want := range map[string]int{"1@h:1": 0, "1@h:1,2@i:1,3@j:1": 1} { // any order: independent
		cfg, err := config.ParseNode([]config.Entry{{Key: "controller.quorum.voters", Value: voters},
			{Key: "listeners", Value: "IN://:1,OUT://:2,CONTROLLER://:3"},
			{Key: "controller.listener.names", Value: "CONTROLLER"},
			{Key: "listener.security.protocol.map", Value: "IN:PLAINTEXT,OUT:PLAINTEXT"},
			{Key: "advertised.listeners", Value: "IN://h:1"}})
		if err != nil {
			t.Fatal(err)
		}
		logs := new(logLines)
		(&Node{cfg: cfg, log: slog.New(slog.NewTextHandler(logs, nil))}).tellUnadvertised()
		if output := logs.with("listener=OUT"); len(output) != want || len(logs.with("")) != want {
			t.Errorf("controllers %s: %q", voters, logs.with(""))
		}
	}
}
