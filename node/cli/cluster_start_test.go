//go:build unix

package cli

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/spf13/cobra"
)

// runCommand runs a command for a local cluster and returns its output.
func runCommand(t *testing.T, cmd *cobra.Command, args ...string) (printed string, err error) {
	t.Helper()
	log := new(output)
	cmd.SetArgs(args)
	cmd.SetOut(log)
	cmd.SetErr(log)
	cmd.SilenceErrors, cmd.SilenceUsage = true, true
	err = cmd.ExecuteContext(context.Background())
	return log.String(), err
}

// TestClusterStart checks that one command restarts a killed node with its ID and ports, and that stopping a node does
// not count as a failure.
func TestClusterStart(t *testing.T) {
	data := filepath.Join(t.TempDir(), "c")
	end, _, log := localCluster(t, data)
	p, err := readPlan(filepath.Join(data, clusterFile))
	if err != nil {
		t.Fatal(err)
	}
	if err := syscall.Kill(processes(t, log.String())[2], syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	next := "next: odradek cluster start 3 --data " + data
	for deadline := time.Now().Add(time.Minute); !strings.Contains(log.String(), next); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("the output does not show how to restart the node:\n%s", log)
		}
	}
	for _, c := range []struct {
		cmd  *cobra.Command
		node string
		want string
	}{
		{clusterStart(), "3", "node 3 is ready"},
		{clusterStart(), "n3", "node 3 is already running"},
		{clusterStop(), "2", "node 2 is stopped"},
		{clusterStop(), "2", "node 2 is not running"},
		{clusterStart(), "1,2", "node 2 is ready"},
	} {
		output, err := runCommand(t, c.cmd, c.node, "--data", data)
		if err != nil || !strings.Contains(output, c.want) {
			t.Fatalf("%s %s: %v, want %q\n%s", c.cmd.Name(), c.node, err, c.want, output)
		}
	}
	if text, err := os.ReadFile(filepath.Join(data, "n3.log")); err != nil || strings.Count(string(text), "Odradek is ready") != 2 {
		t.Errorf("node 3 did not start twice (%v):\n%s", err, text)
	}
	if _, err := planFor(data, 3); err != nil {
		t.Error(err)
	}
	if err := runCluster(context.Background(), &clusterRun{plan: p, data: data,
		log: new(output)}); err == nil || !strings.Contains(err.Error(), "is already running") {
		t.Errorf("running the same cluster twice: %v", err)
	}
	if err := end(); err != nil {
		t.Errorf("stopping the cluster with all nodes up: %v", err)
	}
}

// TestClusterResumes checks that a stopped cluster resumes with the named nodes, and that one command stops all of
// them.
func TestClusterResumes(t *testing.T) {
	t.Setenv(actAs, "node")
	data := t.TempDir()
	end, _, _ := localCluster(t, data)
	if err := end(); err != nil {
		t.Fatal(err)
	}
	if _, err := runCommand(t, clusterStop(), "--data", data); err == nil || !strings.Contains(err.Error(),
		"is not running") {
		t.Errorf("stopping a cluster that is not running: %v", err)
	}
	done, log := make(chan error, 1), new(output)
	go func() {
		cmd := clusterStart()
		cmd.SetArgs([]string{"1", "2", "--data", data})
		cmd.SetOut(log)
		cmd.SetErr(log)
		done <- cmd.ExecuteContext(context.Background())
	}()
	for deadline := time.Now().Add(2 * time.Minute); !strings.Contains(log.String(), "bootstrap "); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("two of three nodes did not become ready:\n%s", log)
		}
	}
	if strings.Contains(log.String(), "node 3: process") {
		t.Errorf("node 3 started although it was not named:\n%s", log)
	}
	if output, err := runCommand(t, clusterStop(), "--data", data); err != nil ||
		!strings.Contains(output, "node 1 is stopped\nnode 2 is stopped") {
		t.Errorf("%v\n%s", err, output)
	}
	if err := <-done; err != nil {
		t.Errorf("%v\n%s", err, log)
	}
}

// TestClusterArgs checks that errors name the invalid argument.
func TestClusterArgs(t *testing.T) {
	data := t.TempDir()
	if _, err := runCommand(t, clusterStart(), "3", "--data", data); err == nil ||
		!strings.Contains(err.Error(), "there is no local cluster in") {
		t.Errorf("no cluster: %v", err)
	}
	if _, err := planFor(data, 2); err != nil {
		t.Fatal(err)
	}
	for _, node := range []string{"3", "0", "x", ""} {
		if _, err := runCommand(t, clusterStop(), node, "--data", data); err == nil || !strings.Contains(err.Error(),
			"expected a number from 1 to 2") {
			t.Errorf("node %q: %v", node, err)
		}
	}
	for data, want := range map[string]string{"it's here": ` --data 'it'\''s here'`, "{a,b}": " --data '{a,b}'"} {
		if got := dataFlag(data); got != want {
			t.Errorf("%s is not quoted correctly for a shell", got)
		}
	}
}
