package planner

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"odradek/internal/testkit/need"
)

// plantedMistakes are deliberate bugs, written as edits of the planner's source code. The property test must detect
// each of them.
var plantedMistakes = []struct{ name, file, old, new string }{
	{"ignores the quorum", "safety.go", "cmp.Or(s.quorumNeeds(id), ", "cmp.Or("},
	{"ignores the ISR", "safety.go", "slices.Contains(p.ISR, other) && s.up(other)", "s.up(other)"},
	{"trusts a stale ISR", "safety.go", "slices.Contains(p.ISR, other) && s.up(other)",
		"slices.Contains(p.ISR, other)"},
	{"counts a terminating pod", "safety.go", " && !pod.Terminating", ""},
	{"waits for a topic that is never safe", "safety.go", "min(p.MinISR, others)", "p.MinISR"},
	{"allows an eviction during a restart", "decision.go", "disrupts && s.Evictable", "false"},
	{"allows two evictions during a scale-down", "decision.go", " && !spare", " && (!spare || true)"},
	{"stops a running node without a survey", "restart.go", "s.Survey == nil && p.Running", "false"},
	{"stops a fenced voter", "restart.go", "return s.quorumNeeds(p.ID)", `return ""`},
	{"never replaces a broken pod", "restart.go", "if !p.Outdated ||", "if true ||"},
	{"spreads a broken template", "restart.go", "s.whyKeepTemplate(p), ", ""},
	{"replaces a pod after one exit", "restart.go", "case p.Restarting:", "case false:"},
	{"trusts a pod in a crash loop", "rollout.go", "(!p.Ready || p.Unstable)", "!p.Ready"},
	{"waits for a quorum that needs the update", "rollout.go", "return lead <= 0", "return false"},
	{"lets an eviction spread a template", "evictions.go", "len(suspects) > 0", "false"},
	{"fills a volume before it has grown", "scale.go", "slices.Contains(s.Growing, id)", "false"},
	{"reports only the first obstacle", "decision.go", `d.Message += "; " + step.Message`, ""},
	{"restarts the active controller early", "restart.go", "len(outdated) > 1", "false"},
	{"starts an impossible drain", "scale.go", "return s.Survey.DrainObstacle", `return ""`},
	{"removes a node with replicas", "scale.go", "count > 0", "count < 0"},
	{"removes a node with a vote", "scale.go", "s.removeVoter(id)\n\t}\n\treturn s.resize",
		"s.resize(id, \"\")\n\t}\n\treturn s.resize"},
	{"removes a vote that the quorum needs", "scale.go", "caughtUp < majority(others)", "others == 0"},
	{"does not cordon an empty broker", "scale.go", "ContainsFunc(leaving, accepts)",
		"ContainsFunc(leaving[:0], accepts)"},
	{"does not record a drain", "scale.go", "!s.Progress.Moving || s.Progress.Settled > s.Desired", "false"},
	{"undoes a user's drain", "scale.go", "range joining {", "range ids(0, s.Desired) {"},
	{"keeps a regained vote", "scale.go", "if s.Survey.votes(id) {\n\t\treturn s.removeVoter(id)\n\t}\n\tif _,",
		"if _,"},
	{"never restores a removed pod", "decision.go", "s.Progress.Registered > s.Replicas &&", "false &&"},
}

// TestPlantedMistakes compiles the planner with each mistake, and expects the property test to report a violation.
func TestPlantedMistakes(t *testing.T) {
	need.Long(t)
	violation := regexp.MustCompile(`violation: .{0,100}`)
	for _, m := range plantedMistakes {
		t.Run(m.name, func(t *testing.T) {
			out, err := exec.Command("go", "test", "-vet=off", "-overlay", overlay(t, m.file, m.old, m.new),
				"-run", "TestPlannerIsSafeAndConverges", ".", "-rapid.seed=1", "-rapid.checks=50000",
				"-rapid.nofailfile", "-rapid.shrinktime=0s").CombinedOutput()
			if err == nil || !violation.Match(out) {
				t.Fatalf("the property test has not detected the mistake:\n%.2000s", out)
			}
			t.Logf("%s", violation.Find(out))
		})
	}
}

// TestPlantedMistakesApply checks that each edit still matches the source code. Unlike TestPlantedMistakes, it is fast
// enough for the default test run.
func TestPlantedMistakesApply(t *testing.T) {
	for _, m := range plantedMistakes {
		overlay(t, m.file, m.old, m.new)
	}
}

// overlay returns a file for go test -overlay that replaces a text in a source file.
func overlay(t *testing.T, file, old, new string) string {
	t.Helper()
	source, err := os.ReadFile(file)
	if err != nil || strings.Count(string(source), old) != 1 {
		t.Fatalf("%s must contain %q once (%v)", file, old, err)
	}
	dir := t.TempDir()
	edited, path := filepath.Join(dir, file), filepath.Join(dir, "overlay.json")
	text, err := json.Marshal(map[string]any{"Replace": map[string]string{file: edited}})
	if err = errors.Join(err, os.WriteFile(path, text, 0o644),
		os.WriteFile(edited, []byte(strings.Replace(string(source), old, new, 1)), 0o644)); err != nil {
		t.Fatal(err)
	}
	return path
}
