package cli

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"odradek/core/recording"
	"odradek/disk/archive"
	"odradek/internal/testkit/need"
	"odradek/sim"
	"odradek/sim/cluster"
	"odradek/sim/replay/timeline"
	"odradek/sim/scenario"
)

// recordSeed runs a seed and returns the recording chunks of all its nodes.
func recordSeed(t *testing.T, profile string, seed uint64, change func(*scenario.Options)) (pieces [][]byte) {
	t.Helper()
	cfg := sim.Config{Options: scenario.Draw(seed, scenario.Profile{Name: profile, Rate: scenario.Usual}), Shadow: true,
		Capture: &cluster.Capture{DisksAt: cluster.EndOfRun}}
	if change != nil {
		change(&cfg.Options)
	}
	if r := sim.Run(cfg); r.Outcome != sim.OK {
		t.Fatalf("seed %d: %s: %s", seed, r.Oracle, r.Found)
	}
	for _, n := range cfg.Capture.Nodes {
		pieces = append(pieces, n.Chunks...)
	}
	return pieces
}

func writeRecording(t *testing.T, pieces [][]byte) string {
	t.Helper()
	var packed []byte
	for _, piece := range pieces {
		packed = archive.Pack(packed, piece)
	}
	path := filepath.Join(t.TempDir(), "all nodes.odr")
	if err := os.WriteFile(path, packed, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// execute runs a command with the given input, and returns all its output and its exit code.
func execute(cmd *cobra.Command, input string, args ...string) (string, int) {
	var out bytes.Buffer
	cmd.SetOut(&out)
	cmd.SetErr(&out)
	cmd.SetIn(strings.NewReader(input))
	cmd.SetArgs(args)
	cmd.SilenceUsage = true
	var coded interface{ ExitCode() int }
	switch err := cmd.Execute(); {
	case errors.As(err, &coded):
		return out.String(), coded.ExitCode()
	case err != nil:
		return out.String(), 1
	}
	return out.String(), 0
}

// withCrashesAndClockSkew configures three nodes that have widely differing clocks and that crash.
func withCrashesAndClockSkew(o *scenario.Options) {
	like := scenario.Incident{Mishap: scenario.Ends, Nodes: []scenario.NodeOptions{{Voter: true, Broker: true},
		{Voter: true, Broker: true, SkewMs: 20_000}, {Voter: true, Broker: true, SkewMs: -7000}},
		Topics: []scenario.IncidentTopic{{Partitions: 2, Replicas: 3, MinInsync: 3, Durable: true,
			Producers: []scenario.IncidentProducer{{Acks: -1, Idempotent: true}}}}}
	o.Profile.Like = &like
	*o = scenario.Draw(o.Seed, o.Profile)
}

func TestReplay(t *testing.T) {
	need.Slow(t)
	pieces := recordSeed(t, scenario.Cluster, 2, withCrashesAndClockSkew)
	path := writeRecording(t, pieces)
	whole, code := execute(Replay(), "", path, path) // Naming a file twice has no effect.
	leads := regexp.MustCompile(`(?m)^(\S+) .* t0\S*( \S+)?: the leader changes from node \d to node`).
		FindStringSubmatch(whole)
	if code != 0 || leads == nil || strings.Count(whole, "all replayed") != strings.Count(whole, " from 20") {
		t.Fatalf("exit code %d:\n%s", code, whole)
	}
	page := filepath.Join(t.TempDir(), "story.html")
	for _, c := range []struct {
		args  []string
		input string
		code  int
		want  string
	}{
		{nil, "", 0, `node 2: .*its clock was (19\.9|20\.0) s ahead`},
		{nil, "", 0, `node 3: .*its clock was (6\.9|7\.0) s behind`},
		{[]string{"WHY", "t0", "Leader", "--at", leads[1]}, "",
			0, `the leader changes from.*because.*the node's recording ends without a graceful shutdown`},
		{[]string{"why", "no-such-topic"}, "", 1, `no matching errors or delays`},
		{[]string{"why", "one", "two"}, "", 2, `at most one partition`},
		{[]string{"--from", "-1d", "--to", "now"}, "", 0, `the leader changes from`},
		{[]string{"--at", "at night"}, "", 2, `invalid time`},
		{[]string{"--names", "hidden", "--about", "t0"}, "", 0, `topic1\S*( \S+)?: the leader changes from node \d`},
		{[]string{"--html", page}, "", 0, `all replayed`},
		{[]string{"--at", leads[1]}, "why\nshow t0-0\nwatch t0-0\nnode 9\nshow x\nnonsense\nquit\nwhy", 0,
			`because.*= leader \d.*= log start offset.*no recording of node 9.*` +
				`no partition or group named "x".*step \[N\]`},
	} {
		output, code := execute(Replay(), c.input, append([]string{path}, c.args...)...)
		if code != c.code || !regexp.MustCompile("(?s)"+c.want).MatchString(output) {
			t.Errorf("%v: exit code %d, want %d and %s:\n%s", c.args, code, c.code, c.want, output)
		}
	}
	if hidden, _ := execute(Replay(), "", path, "--names", "hidden",
		"--all"); regexp.MustCompile(`\bt0\b|"c\d"`).MatchString(hidden) {
		t.Errorf("names are shown:\n%s", hidden)
	}
	if text, err := os.ReadFile(page); err != nil || !bytes.Contains(text, []byte("the leader changes from")) {
		t.Errorf("the page: %v", err)
	}
	// Stepping back must retrace the same events, also across a chunk boundary.
	walked, _ := execute(Replay(), "step 900\nback 900\n", path, "--at", leads[1])
	if events := regexp.MustCompile(`(?m)^(node \d at \S+ )?> .*`).FindAllString(walked, -1); len(events) < 2 ||
		!strings.Contains(walked, "end of this node's recording") &&
			!strings.HasSuffix(events[len(events)-1], events[0]) {
		t.Errorf("stepping back did not return to the first event:\n%s", walked)
	}
}

func TestReplayOfBadFiles(t *testing.T) {
	pieces := recordSeed(t, scenario.Brief, 3, nil)
	whole, _ := os.ReadFile(writeRecording(t, pieces))
	for want, data := range map[string][]byte{"is empty": {}, "not an Odradek flight recording": []byte("hello, world"),
		"not copied completely": whole[:len(whole)-10]} {
		path := filepath.Join(t.TempDir(), "bad.odr")
		if err := os.WriteFile(path, data, 0o600); err != nil {
			t.Fatal(err)
		}
		if output, _ := execute(Replay(), "", path); !strings.Contains(output, want) {
			t.Errorf("want %q:\n%s", want, output)
		}
	}
	// A power loss can leave zeros or garbage anywhere in an open chunk.
	first := pieces[0]
	for at := recording.HeadMost / 8; at < len(first); at += len(first) / 60 {
		changed := slices.Clone(first)
		clear(changed[at:min(at+at%40+1, len(first))])
		if output, code := execute(Replay(), "", writeRecording(t, [][]byte{changed})); code != 0 && code != 23 {
			t.Fatalf("zeros at %d: exit code %d:\n%s", at, code, output)
		}
	}
}

// TestReplayReportsDivergence edits a recorded decision, as if a different binary had made it.
func TestReplayReportsDivergence(t *testing.T) {
	piece := recordSeed(t, scenario.Brief, 3, nil)[0]
	if !bytes.Contains(piece, []byte("Bootstrap records")) {
		t.Fatal("the first transaction has no name")
	}
	piece = bytes.Replace(piece, []byte("Bootstrap records"), []byte("Bootstrap entries"), 1)
	output, code := execute(Replay(), "", writeRecording(t, [][]byte{piece}))
	if code != 23 || !strings.Contains(output, `was "Bootstrap entries" in the recording and is "Bootstrap records"`) {
		t.Errorf("exit code %d:\n%s", code, output)
	}
}

// The recording oracle must find nothing in runs that pass all other oracles, and every recording must render as a
// timeline.
func TestRecordingsOfSeeds(t *testing.T) {
	need.Slow(t)
	seeds := need.Count[uint64](6, 60)
	for seed := range seeds {
		profile := []string{scenario.Duel, scenario.Txns, scenario.Change}[seed%3]
		path := writeRecording(t, recordSeed(t, profile, seed, nil))
		if output, code := execute(Command(), "", "--recording", path); code != 0 {
			t.Errorf("seed %d of %s: exit code %d:\n%s", seed, profile, code, output)
		}
		pieces, _ := archive.Open(path)
		s := timeline.BuildTimeline(pieces, timeline.Options{Slow: timeline.DefaultSlow})
		if err := s.Page(new(bytes.Buffer), timeline.Filter{All: true}, timeline.Question{}); err != nil ||
			len(s.Damage) > 0 {
			t.Errorf("seed %d of %s: %v %v", seed, profile, err, s.Damage)
		}
	}
}

func TestSeedsLikeARecording(t *testing.T) {
	path := writeRecording(t, recordSeed(t, scenario.Cluster, 1, withCrashesAndClockSkew))
	output, code := execute(Command(), "", "--recording", path, "--seed", "5")
	for _, want := range []string{"n2 ", "partitions=2 flush.messages=1 ",
		"replicas=3 min-insync=3", "idempotent=true", "power loss"} {
		if code != 0 || !strings.Contains(output, want) {
			t.Fatalf("exit code %d, want %q:\n%s", code, want, output)
		}
	}
}

// These recordings were made with the released binaries, by scripts/compat -record.
func TestRecordingsOfReleasesReadToTheirEnds(t *testing.T) {
	clusters, _ := filepath.Glob("../../internal/compat/recordings/*/*")
	diverged := 0
	for _, dir := range clusters {
		files, _ := filepath.Glob(filepath.Join(dir, "*.odr"))
		output, code := execute(Replay(), "", files...)
		// The nodes were killed and restarted at the end of the recording, and never paused.
		want := []string{"topic plain is created", "topic deleted is deleted", "starts after an unclean shutdown"}
		if code == 23 {
			diverged++
			want = append(want, "the replay diverges", "to replay the rest, use ", "odradek 0.")
		} else if code != 0 {
			t.Errorf("%s: exit code %d", dir, code)
		}
		for _, text := range want {
			if !strings.Contains(output, text) {
				t.Errorf("%s: the output lacks %q:\n%s", dir, text, output)
			}
		}
		for _, text := range []string{"is unreadable", "the replay stops", "panics", "is unresponsive"} {
			if strings.Contains(output, text) {
				t.Errorf("%s: the output contains %q:\n%s", dir, text, output)
			}
		}
	}
	if diverged == 0 {
		t.Errorf("none of the %d recorded clusters diverges, so that case is not tested", len(clusters))
	}
}

func TestDivergedReplayDeniesNothing(t *testing.T) {
	files, _ := filepath.Glob("../../internal/compat/recordings/f3086921/three-nodes/*.odr")
	output, code := execute(Replay(), "", append(files, "why", "gzip-0")...)
	if code != 23 || !strings.Contains(output, "but the rest may") {
		t.Errorf("why: exit code %d:\n%s", code, output)
	}
	output, _ = execute(Replay(), "show gzip-0\n", append(files, "--at", "22:35:01.300")...)
	if !strings.Contains(output, "is unknown at this point") {
		t.Errorf("show:\n%s", output)
	}
}

func TestSnapshotOfAnotherReleaseIsNoPass(t *testing.T) {
	pieces := recordSeed(t, scenario.Brief, 3, nil)
	i := slices.IndexFunc(pieces, func(piece []byte) bool {
		r, err := recording.NewReader(piece)
		return err == nil && r.State != nil
	})
	if i < 0 {
		t.Fatal("no chunk has a state snapshot")
	}
	file := writeRecording(t, [][]byte{bytes.Replace(pieces[i], []byte("core.Core"), []byte("core.Cord"), 1)})
	output, code := execute(Replay(), "", file)
	if code != 23 || !strings.Contains(output, "could not be replayed, because only odradek simulated") ||
		strings.Contains(output, "no divergence") {
		t.Errorf("replay: exit code %d:\n%s", code, output)
	}
	output, code = execute(Command(), "", "--recording", file)
	if code != 23 || strings.Contains(output, "no guarantee violated") {
		t.Errorf("sim: exit code %d:\n%s", code, output)
	}
}
