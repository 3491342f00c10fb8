package cli

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"odradek/core/config"
	"odradek/internal/base/freeport"
)

const firstDisk, secondDisk = "JEXY6aqzQY-32P5TStzaFg", "MvDxzVmcRsaTz33bUuRU6A"

func TestParseInitialControllers(t *testing.T) {
	cfg, _ := config.ParseNode(nil)
	for _, text := range []string{"1@[::1]:9093:" + firstDisk + ",2@b:9093:" + secondDisk,
		` "1@[::1]:9093:` + firstDisk + ", 2@b:9093:" + secondDisk + ",\"\r\n"} {
		voters, err := parseInitial(text, cfg)
		if err != nil || len(voters) != 2 || voters[0].Endpoints[0].Host != "::1" || voters[1].DirectoryID.String() != secondDisk {
			t.Errorf("%q: %+v, %v", text, voters, err)
		}
	}
}

func TestInvalidQuorumFlags(t *testing.T) {
	controller := []string{"controller.listener.names=C", "listeners=PLAINTEXT://127.0.0.1:0,C://127.0.0.1:0"}
	for _, c := range []struct {
		flags quorumFlags
		set   []string
		words string
	}{
		{quorumFlags{standalone: true, replace: true}, nil, "specify only one"},
		{quorumFlags{standalone: true}, nil, "controller.listener.names"},
		{quorumFlags{standalone: true}, append(controller, "controller.quorum.voters=1@127.0.0.1:1"),
			"configures a static quorum"},
		{quorumFlags{replace: true}, controller, "the only voter"},
		{quorumFlags{first: "pod-0"}, controller, "expected the node.id"},
		{quorumFlags{initial: "1@a:9093"}, controller, "expected ID@HOST:PORT:DIRECTORY-ID"},
		{quorumFlags{initial: "1"}, controller, "expected ID@HOST:PORT:DIRECTORY-ID"},
		{quorumFlags{initial: "2@a:9093:" + firstDisk}, controller, "does not list node 1"},
		{quorumFlags{initial: "1@a:9093:" + firstDisk + ",2@b:9093:" + firstDisk}, controller, "as another entry"},
		{quorumFlags{initial: "1@a:9093:" + firstDisk + ",2@b:9093:" + secondDisk}, controller, "no cluster ID is set"},
		{quorumFlags{}, append(controller, "controller.quorum.bootstrap.servers=2@127.0.0.1"), "expected HOST:PORT"},
	} {
		f := flagsFor(filepath.Join(t.TempDir(), "data"), c.set...)
		f.quorum = c.flags
		wantRefused(t, f, c.words)
	}
}

// A node without configured voters starts a dynamic quorum. A second node joins and leaves on its own, and the first
// continues as the only voter, also after a restart.
func TestQuorumGrowsAndShrinks(t *testing.T) {
	at, err := freeport.Addresses(2)
	if err != nil {
		t.Fatal(err)
	}
	node := func(id int, set ...string) *serveFlags {
		f := flagsFor(filepath.Join(t.TempDir(), "data"), append(set, "process.roles=controller", "controller.listener.names=C",
			"node.id="+string(rune('1'+id)), "listeners=C://"+at[id])...)
		f.cluster = "c"
		return f
	}
	awaitOutput := func(out *output, words string) {
		t.Helper()
		for until := time.Now().Add(time.Minute); !strings.Contains(out.String(), words); time.Sleep(time.Millisecond) {
			if time.Now().After(until) {
				t.Fatalf("the output lacks %q:\n%s", words, out)
			}
		}
	}
	first, second := node(0), node(1, "controller.quorum.bootstrap.servers="+at[0], "controller.quorum.auto.join.enable=true")
	second.quorum.leave = true
	endFirst, _ := serving(t, first)
	endSecond, out := serving(t, second)
	awaitOutput(out, ",2@"+at[1])
	if err := endSecond(); err != nil {
		t.Fatal(err)
	}
	awaitOutput(out, "left-quorum")
	if err := endFirst(); err != nil {
		t.Fatal(err)
	}
	endFirst, out = serving(t, first)
	awaitOutput(out, "voters=1@"+at[0])
	if err := endFirst(); err != nil || strings.Contains(out.String(), ",2@") {
		t.Errorf("%v:\n%s", err, out)
	}
}
