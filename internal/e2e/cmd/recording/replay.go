package recording

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"odradek/internal/testkit/testcluster"
)

// Exit codes of odradek sim and odradek replay.
const (
	exitViolation = 22
	exitDiverged  = 23
)

// hangTimeout only ends a start or a stop that hangs.
const hangTimeout = time.Minute

// recordIncident starts a node of a binary, produces to it, and kills it.
func (c *check) recordIncident(ctx context.Context, binary string, settings ...string) (*testcluster.Node, error) {
	n, err := testcluster.Process(binary, testcluster.Config{Dir: filepath.Join(c.Dir, "data"), Settings: settings})
	if err != nil {
		return nil, err
	}
	defer testcluster.Cluster{n}.Kill()
	if err := (testcluster.Cluster{n}).Start(ctx, hangTimeout); err != nil {
		return nil, err
	}
	cli := func(input, line string) (string, error) {
		cmd := exec.CommandContext(ctx, c.binary, append(strings.Fields(line), "--bootstrap", n.Clients)...)
		cmd.Stdin = strings.NewReader(input)
		out, err := cmd.CombinedOutput()
		if err != nil {
			err = fmt.Errorf("odradek %s: %w\n%s", line, err, out)
		}
		return string(out), err
	}
	if _, err := cli("", "topic create orders -p 2"); err != nil {
		if topics, _ := cli("", "topic list"); !strings.Contains(topics, "orders") {
			return nil, err
		}
	}
	records := ""
	for i := range 10 {
		records += fmt.Sprintln(i + 1)
		if _, err := cli(records, "produce orders -X acks=1 -X enable.idempotence=false"); err != nil {
			return nil, err
		}
	}
	return n, n.Kill()
}

// expect runs a command, prints the last lines of its output, and checks its exit code.
func (c *check) expect(ctx context.Context, code, lines int, line ...string) (string, error) {
	fmt.Println("$", strings.ReplaceAll(strings.Join(line, " "), c.Dir+"/", ""))
	cmd := exec.CommandContext(ctx, line[0], line[1:]...)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		return "", err
	}
	all := strings.Split(strings.TrimRight(string(out), "\n"), "\n")
	for _, text := range all[max(0, len(all)-lines):] {
		fmt.Printf("%.240s\n", text)
	}
	if got := cmd.ProcessState.ExitCode(); got != code {
		return "", fmt.Errorf("exit code %d, want %d", got, code)
	}
	return string(out), nil
}

// checkPlantedBug builds a binary with a deliberately injected bug, records a run of it, and checks that the simulator
// reproduces the bug from the recording.
func (c *check) checkPlantedBug(ctx context.Context) error {
	broken := filepath.Join(c.Dir, "broken")
	if err := c.Command(ctx, "go", "-C", c.Tree("."), "run", "./sim/planted", "--only", "own-end-is-the-written-end",
		"--build", broken, "--node").Run(); err != nil {
		return fmt.Errorf("planting the bug: %w", err)
	}
	// With write-behind, an append completes only with its journal commit, which hides this bug.
	n, err := c.recordIncident(ctx, broken, "log.write.behind.enable=false")
	if err != nil {
		return err
	}
	if err := errors.Join(testcluster.Cluster{n}.Start(ctx, hangTimeout), n.Stop(hangTimeout)); err != nil {
		return err
	}
	_, err = c.expect(ctx, 0, 6, c.binary, "recording", "save", "--ring", n.Data+".recording", "--out", c.Dir)
	if err != nil {
		return err
	}
	return c.reproduce(ctx, broken, filepath.Join(c.Dir, "node-1.odr"))
}

var failedSeed = regexp.MustCompile(`(?m)^FAILED seed (\d+)`)

// reproduce checks that a recording yields a seed that fails with the bug and passes without it.
func (c *check) reproduce(ctx context.Context, broken, recording string) error {
	sim := func(binary string, code, lines int, flags ...string) (string, error) {
		return c.expect(ctx, code, lines, append([]string{binary, "sim", "--recording", recording}, flags...)...)
	}
	if _, err := sim(broken, exitViolation, 6); err != nil {
		return err
	}
	out, err := sim(broken, exitViolation, 2, "--seeds", "0-19")
	if err != nil {
		return err
	}
	seed := failedSeed.FindStringSubmatch(out)
	if seed == nil {
		return errors.New("the sweep failed without naming a seed")
	}
	if _, err := sim(broken, exitViolation, 2, "--seed", seed[1]); err != nil {
		return err
	}
	fmt.Println("without the bug:")
	for _, flags := range [][]string{{"--seed", seed[1]}, {"--seeds", "0-99"}} {
		if _, err := sim(c.binary, 0, 1, flags...); err != nil {
			return err
		}
	}
	_, err = c.expect(ctx, exitDiverged, 12, c.binary, "replay", recording)
	return err
}
