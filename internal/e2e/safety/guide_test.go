//go:build linux

package safety

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// guide is an operator who recovers a cluster by running only the commands that odradek prints.
type guide struct {
	*cluster
	dir string // has the binary, the configuration files and the object store
	// diagnoses are the command lines of odradek cluster diagnose, by the node that they examine. That of the cluster
	// has the key 0, and is the only one that no command has printed.
	diagnoses map[int]string
	byHand    map[string]func() // performs the manual steps that contain the key
	values    []string          // pairs of a placeholder and its value
}

type guideStep struct {
	Action, Text, Command string
	Node                  int
}

type guideReport struct {
	Findings []struct {
		Kind    string
		Options []struct {
			Name  string
			Steps []guideStep
		}
	}
}

// stepsOf returns the steps of the first option KIND/OPTION in a JSON report, or nil.
func stepsOf(text, choice string) []guideStep {
	var report guideReport
	_ = json.Unmarshal([]byte(text), &report) // after an error, it has no findings
	for _, f := range report.Findings {
		for _, o := range f.Options {
			if f.Kind+"/"+o.Name == choice {
				return o.Steps
			}
		}
	}
	return nil
}

// newGuide prepares a cluster. Its paths need quotes in a shell.
func newGuide(t *testing.T, l layout) *guide {
	g := &guide{cluster: newCluster(t, l), dir: t.TempDir(), byHand: map[string]func(){}}
	t.Cleanup(func() { g.kill(g.ids()...) })
	path, err := filepath.Abs(binary)
	g.check(err)
	g.check(os.Symlink(path, filepath.Join(g.dir, "odradek")))
	var addresses []string
	for _, id := range l.brokers {
		addresses = append(addresses, g.nodes[id].Clients)
	}
	g.diagnoses = map[int]string{0: "odradek cluster diagnose --timeout 1m --bootstrap " + strings.Join(addresses, ",")}
	for _, n := range g.nodes {
		n.Data += " o'clock"
		n.set("log.dirs="+n.Data, "admin.listener="+n.Admin, "offsets.topic.num.partitions=1")
	}
	return g
}

func (g *guide) check(err error) {
	g.t.Helper()
	if err != nil {
		g.t.Fatal(err)
	}
}

// configure writes the configuration files with further settings.
func (g *guide) configure(settings ...string) {
	for _, n := range g.nodes {
		n.set(settings...)
		n.Properties = filepath.Join(g.dir, fmt.Sprint(n.ID, ".properties"))
		g.check(os.WriteFile(n.Properties, []byte(strings.Join(n.AllSettings(), "\n")), 0o600))
	}
}

func (g *guide) launch(settings ...string) {
	g.configure(settings...)
	g.start(g.ids()...)
	g.awaitReady(g.ids()...)
}

func (g *guide) shell(line string) *exec.Cmd {
	cmd := exec.Command("sh", "-c", "exec "+line)
	cmd.Dir, cmd.Env = g.dir, append(os.Environ(), "PATH="+g.dir+":"+os.Getenv("PATH"))
	return cmd
}

// idleFiles describes the files that no running node can change.
func (g *guide) idleFiles(stopped []int) (list []string) {
	var roots []string
	for _, id := range stopped {
		roots = append(roots, filepath.Dir(g.nodes[id].Data))
	}
	if len(stopped) == len(g.nodes) {
		roots = append(roots, g.dir)
	}
	for _, root := range roots {
		g.check(filepath.Walk(root, func(path string, info fs.FileInfo, err error) error {
			if err == nil {
				list = append(list, fmt.Sprintln(path, info.Size(), info.ModTime()))
			}
			return err
		}))
	}
	return list
}

// diagnose runs a diagnosis, and checks that it changes no file.
func (g *guide) diagnose(id int) (stdout, stderr string, ok bool) {
	if g.diagnoses[id] == "" {
		g.t.Fatalf("no command has printed the diagnosis of node %d", id)
	}
	stopped := slices.DeleteFunc(g.ids(), func(id int) bool { return g.nodes[id].Running() })
	before, cmd, messages := g.idleFiles(stopped), g.shell(g.diagnoses[id]+" -o json"), new(strings.Builder)
	cmd.Stderr = messages
	out, err := cmd.Output()
	if after := g.idleFiles(stopped); !slices.Equal(before, after) {
		g.t.Fatalf("the diagnosis has changed the files\n%s\ninto\n%s", before, after)
	}
	return string(out), messages.String(), err == nil
}

// await repeats a diagnosis until it meets a condition.
func (g *guide) await(id int, what string, condition func(report string, ok bool) bool) {
	var stdout, stderr string
	defer func() {
		if g.t.Failed() {
			g.t.Log("the last diagnosis:", strings.Join(strings.Fields(stdout+stderr), " "))
		}
	}()
	eventually(g.t, "the diagnosis has "+what, func() (ok bool) {
		stdout, stderr, ok = g.diagnose(id)
		return condition(stdout, ok)
	})
}

// follow takes decisions of the form [NODE:]KIND/OPTION. For each, it waits for that option and performs its steps.
func (g *guide) follow(decisions ...string) {
	for _, decision := range decisions {
		id, choice := 0, decision
		if number, rest, ok := strings.Cut(decision, ":"); ok {
			id, _ = strconv.Atoi(number)
			choice = rest
		}
		var steps []guideStep
		g.await(id, decision, func(text string, _ bool) bool {
			steps = stepsOf(text, choice)
			return steps != nil
		})
		for _, s := range steps {
			g.perform(s)
		}
	}
}

func (g *guide) perform(s guideStep) {
	const config = "SERVER.PROPERTIES"
	g.t.Logf("%s: %s", s.Text, s.Command)
	n, line := g.nodes[s.Node], strings.NewReplacer(g.values...).Replace(s.Command)
	switch isDiagnosis := strings.HasPrefix(line, "odradek cluster diagnose"); {
	case s.Action == "manual":
		for text, do := range g.byHand {
			if strings.Contains(s.Text, text) {
				delete(g.byHand, text)
				do()
			}
		}
	case s.Action == "stop":
		n.stop()
	case s.Action == "start" && n == nil:
		for _, id := range g.controllers {
			if !g.nodes[id].Running() {
				s.Node = id
				g.perform(s)
			}
		}
	case s.Action == "start":
		n.Substitute = func() *exec.Cmd { return g.shell(strings.Replace(line, config, n.Properties, 1)) }
		n.start()
		n.Substitute = nil
	case isDiagnosis && strings.Contains(line, config):
		for id, other := range g.nodes {
			if n == nil || n == other {
				g.diagnoses[id] = strings.Replace(line, config, other.Properties, 1)
			}
		}
	case isDiagnosis:
		g.diagnoses[0] = line
	case strings.HasPrefix(line, "odradek cluster elect"): // it fails until the broker has reported its logs
		eventually(g.t, line+" succeeds", func() bool { return g.shell(line).Run() == nil })
	default:
		cmd := g.shell(line) // Exit code 10 reports damage that a later finding handles.
		if out, err := cmd.CombinedOutput(); err != nil && cmd.ProcessState.ExitCode() != 10 {
			g.t.Fatalf("%s: %v: %s", line, err, out)
		}
	}
}

// startInVain starts a node that must exit, and takes its diagnosis from the error.
func (g *guide) startInVain(n *node) {
	const hint = "to examine the node's data, run: "
	n.start()
	n.awaitExit(hint)
	_, rest, _ := strings.Cut(n.log(), hint)
	g.diagnoses[n.ID], _, _ = strings.Cut(rest, "\n")
}

// expectRecovered waits until the diagnosis finds no problem.
func (g *guide) expectRecovered() {
	g.await(0, "no problem", func(_ string, ok bool) bool { return ok })
	for text := range g.byHand {
		g.t.Errorf("no step contains %q", text)
	}
}
