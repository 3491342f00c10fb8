package commands

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"odradek/clientlib/odradektest"
	client "odradek/internal/admin/cli"
	"odradek/sim/scenario"
)

func run(t *testing.T, args ...string) (out, stderrText string, err error) {
	t.Helper()
	var stdout, stderr bytes.Buffer
	cmd := Root(nil)
	cmd.SetArgs(args)
	cmd.SetOut(&stdout)
	cmd.SetErr(&stderr)
	err = cmd.ExecuteContext(t.Context())
	return stdout.String(), stderr.String(), err
}

// Rehearsing an upgrade simulates a running cluster with its reported configuration, and does not change the cluster.
func TestRehearse(t *testing.T) {
	k := odradektest.Start(t, odradektest.Nodes(3), odradektest.Set("replica.fetch.max.bytes", "4096"),
		odradektest.Topic("orders", 5, "compression.type=lz4", "unclean.leader.election.enable=true"),
		odradektest.Topic("alike", 1, "compression.type=lz4"), odradektest.Topic("users", 1, "cleanup.policy=compact"))
	levels := func() string {
		out, _, err := run(t, "cluster", "features", "upgrade", "--dry-run", "--bootstrap", k.Addr())
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	before, file := levels(), filepath.Join(t.TempDir(), "cluster.json")
	out, stderrText, err := run(t, "cluster", "features", "upgrade", "--rehearse", "--seeds", "0-1", "--save", file,
		"-o", "json", "--bootstrap", k.Addr())
	var reported client.Rehearsed
	if err != nil || json.Unmarshal([]byte(out), &reported) != nil {
		t.Fatalf("%v\n%s%s", err, out, stderrText)
	}
	raised := []client.Raised{{Name: "metadata.version", From: 29, To: 33}}
	if reported.Seeds != 2 || reported.Raised != 2 || !slices.Equal(reported.Levels, raised) ||
		!slices.Contains(reported.LeftOut, "unclean.leader.election.enable") {
		t.Errorf("%+v", reported)
	}
	if after := levels(); after != before || before == "" {
		t.Errorf("the available upgrades changed from %q to %q", before, after)
	}
	var own scenario.Rehearsal
	if text, err := os.ReadFile(file); err != nil || json.Unmarshal(text, &own) != nil {
		t.Fatalf("%v: %s", err, text)
	}
	nodes := []scenario.Roles{{Broker: true}, {Broker: true}, {Broker: true}, {Voter: true}}
	if !slices.Equal(own.Nodes, nodes) || own.Settings["replica.fetch.max.bytes"] != "4096" || len(own.Topics) != 2 {
		t.Errorf("%+v", own)
	}
	out, _, err = run(t, "sim", "--rehearsal", file, "--seed", "1", "--shadow=false")
	if err != nil || !strings.Contains(out, "node replica.fetch.max.bytes=4096\n") ||
		!strings.Contains(out, `"users"`) {
		t.Errorf("%v\n%s", err, out)
	}

	for want, args := range map[string][]string{
		"require --rehearse":     {"--seeds", "0-1"},
		"cannot be combined":     {"--rehearse", "--dry-run"},
		"range FIRST-LAST":       {"--rehearse", "--seeds", "7"},
		"--profile voters":       {"--rehearse", "kraft.version=1"},
		"unknown feature":        {"--rehearse", "fluff=1"},
		"cannot lower the level": {"--rehearse", "metadata.version=20"},
		"the levels 7-33":        {"--rehearse", "metadata.version=99"},
	} {
		_, _, err := run(t, append([]string{"cluster", "features", "upgrade", "--bootstrap", k.Addr()}, args...)...)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: %v, want %q", args, err, want)
		}
	}
	if after := levels(); after != before {
		t.Errorf("the available upgrades changed from %q to %q", before, after)
	}
}
