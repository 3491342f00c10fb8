package table

import (
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"odradek/internal/testkit/need"
	"odradek/internal/testkit/pathcheck"
)

func TestRowsAreWellFormed(t *testing.T) {
	names := map[string]bool{"default": true, "build": true} // the runner uses these
	word := regexp.MustCompile(`^[a-z][a-z0-9-]*$`)
	var commands strings.Builder
	for _, c := range All() {
		if names[c.Name] || !word.MatchString(c.Name) {
			t.Errorf("%q: the name is taken, or is not a lowercase word", c.Name)
		}
		names[c.Name] = true
		if len(c.Features) == 0 || c.Command == "" || strings.ContainsAny(c.Command, "\t\n") {
			t.Errorf("%s: a row needs a feature and a command on one line", c.Name)
		}
		if (c.Tier == Manual) != (c.Reason != "") || (c.Tier == Manual) != (c.Takes == 0) {
			t.Errorf("%s: a manual row needs Reason, and every other row needs Takes", c.Name)
		}
		if strings.Contains(c.Command, "-skip") || c.Quick && c.Tier != Default && c.Tier != Full ||
			(c.Quick || c.Tier == Default) && len(c.Needs) > 0 {
			t.Errorf("%s: a row must not skip tests by name, and a quick or default row must need only Go", c.Name)
		}
		commands.WriteString(c.Command + "\n")
	}
	if len(manualRows) > 5 {
		t.Errorf("%d rows are manual, at most 5", len(manualRows))
	}
	if out, err := exec.Command(need.Tool(t, "bash"), "-n", "-c", commands.String()).CombinedOutput(); err != nil {
		t.Errorf("a command is not valid Bash: %v\n%s", err, out)
	}
}

func TestGateNamesLongRows(t *testing.T) {
	for _, name := range gateRows {
		if !slices.ContainsFunc(All(), func(c Check) bool { return c.Name == name && c.Tier == Long && c.Gate }) {
			t.Errorf("the gate names %s, which is not a long row", name)
		}
	}
}

func TestFeaturesHaveRows(t *testing.T) {
	for tier, wanted := range map[Tier][]string{
		Default: {"unit", "simulator", "failover"},
		Full: {"streams", "console-browser", "drain-under-load", "history", "confluent-serializers", "power-loss",
			"torture", "race-cluster", "kafka-suite"},
		Long: {"connect", "mirrormaker", "power-loss", "fuzz"},
	} {
		for _, feature := range wanted {
			has := func(c Check) bool { return c.Tier == tier && slices.Contains(c.Features, feature) }
			if !slices.ContainsFunc(All(), has) {
				t.Errorf("no %s row has the feature %s", tier, feature)
			}
		}
	}
}

// The subcommands of scripts/e2e have the same test in internal/e2e/cmd.
func TestEveryScriptHasARow(t *testing.T) {
	notChecks := []string{"test", "exhaustive", "differ", "kafka-suite", // other names of commands
		"bench-producers", "generate", "kafka-jars",
		"rdkafka-performance", "package", "testkits", "tools.mod", "tools.sum"}
	for _, name := range notChecks {
		pathcheck.Paths(t, "notChecks", "scripts/"+name)
	}
	scripts, err := os.ReadDir("../../../scripts")
	if err != nil {
		t.Fatal(err)
	}
	for _, script := range scripts {
		if name := script.Name(); !slices.Contains(notChecks, name) && !Runs("scripts/"+name) {
			t.Errorf("scripts/%s has no row; add one to internal/checks/table", name)
		}
	}
	if Runs("scripts/package") || Runs("scripts/nonesuch") {
		t.Error("Runs matches a command that no row has")
	}
}

func TestEveryLongRowCanBeAffected(t *testing.T) {
	for _, c := range All() {
		if c.Tier == Long && !slices.ContainsFunc(c.Features, func(f string) bool { return featurePaths[f] != nil }) {
			t.Errorf("%s: add the files of one of the features %v to featurePaths", c.Name, c.Features)
		}
	}
}

func TestRowsAreAffectedByTheirInputs(t *testing.T) {
	for path, name := range map[string]string{
		"docs/operations/scaling.md":             "reassignment",
		"docs/examples/cruise-control.rules.yml": "reassignment-kafka",
		"docs/get-started/docker.md":             "containers",
		"docs/reference/protocol.md":             "kafka-tools",
		"internal/e2e/cmd/apps/reader.go":        "flink",
		"internal/e2e/cmd/apps/postgres.go":      "debezium",
		"internal/e2e/cmd/beside/cluster.go":     "voters-mixed",
		"internal/e2e/cmd/beside/ledger.go":      "share-migration",
		"internal/e2e/cmd/gotests/gotests.go":    "streams-long",
		"internal/e2e/browser/browser.go":        "clients-long-1",
		"internal/e2e/compacted_test.go":         "connect",
		"scripts/kafka-jars":                     "kafka-suite-server",
		"scripts/client-tools":                   "share-groups-long",
	} {
		if !slices.ContainsFunc(All(), func(c Check) bool { return c.Name == name && c.AffectedBy(path) }) {
			t.Errorf("a change of %s does not select %s", path, name)
		}
	}
}

func TestBuildsFollowTheRows(t *testing.T) {
	if steps := Builds(defaultRows); len(steps) != 1 || steps[0].Name != "build-tests" {
		t.Errorf("the default tier must compile only the tests of the main module, but has the steps %v", steps)
	}
	if steps := Builds(All()); len(steps) != len(builds) {
		t.Errorf("a build matches no row; these do: %v", steps)
	}
}
