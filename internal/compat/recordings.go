package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"syscall"

	"odradek/internal/testkit/testcluster"
)

// recordingsDir has a directory for each release, and in it one for each recorded cluster.
const recordingsDir = "internal/compat/recordings"

func (t *tree) has(path string) bool {
	_, err := os.Stat(filepath.Join(t.dir, path))
	return err == nil
}

// exitDiverged is the exit code of a replay in which the current build decides differently.
const exitDiverged = 23

var unreadable = regexp.MustCompile(`.*(is unreadable|panics while processing).*`)

// checkRecordings reads the stored flight recordings of a release to their ends. The replay may diverge.
func checkRecordings(ctx context.Context, r *run) error {
	if !r.released.has("node/recorder") {
		return nil
	}
	clusters, _ := filepath.Glob(filepath.Join(r.repo, recordingsDir, r.released.commit, "*"))
	if len(clusters) == 0 {
		return fmt.Errorf("%s has no recordings of %s: run scripts/compat -record", recordingsDir, r.released.commit)
	}
	program, err := r.today.program(ctx, ".")
	if err != nil {
		return err
	}
	for _, dir := range clusters {
		files, _ := filepath.Glob(filepath.Join(dir, "*.odr"))
		for _, command := range [][]string{{"replay"}, {"sim", "--recording"}} {
			printed, err := output(ctx, r.work, program, append(command, files...)...)
			if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == exitDiverged {
				err = nil
			}
			if damage := unreadable.FindString(printed); damage != "" {
				err = errors.New(damage)
			}
			if err != nil {
				r.broken("recordings", "odradek %s of %s: %v", command[0], filepath.Base(dir), err)
			}
		}
	}
	return nil
}

// recordAll records a single node and a cluster of each release that has a flight recorder but no stored recordings.
func recordAll(ctx context.Context, repo, work string, list []release) error {
	today := &tree{name: "today's", dir: repo, out: filepath.Join(work, "today")}
	for _, rel := range list {
		target := filepath.Join(repo, recordingsDir, rel.commit)
		if _, err := os.Stat(target); err == nil {
			continue
		}
		released, err := extract(ctx, repo, rel, filepath.Join(work, rel.commit))
		if err != nil {
			return err
		}
		if !released.has("node/recorder") {
			continue
		}
		for name, count := range map[string]int{"one-node": 1, "three-nodes": 3} {
			dir := filepath.Join(work, rel.commit+"-"+name)
			if err := record(ctx, released, today, count, dir, filepath.Join(target, name)); err != nil {
				return errors.Join(fmt.Errorf("%s, %s: %w", rel.commit, name, err), os.RemoveAll(target))
			}
		}
		fmt.Println("recorded", rel.commit)
	}
	return nil
}

// record saves the recordings of a cluster that serves producers and a consumer group, and survives a graceful
// restart and a crash.
func record(ctx context.Context, released, today *tree, count int, dir, target string) error {
	program, err := released.program(ctx, ".")
	witness, witnessErr := today.program(ctx, witnessPackage)
	nodes, nodesErr := testcluster.Processes("", testcluster.Config{Nodes: count, Dir: dir,
		Settings: []string{"offsets.topic.num.partitions=2", "group.initial.rebalance.delay.ms=0"}})
	if err := errors.Join(err, witnessErr, nodesErr, os.MkdirAll(target, 0o755)); err != nil {
		return err
	}
	defer func() { _ = endAll(syscall.SIGKILL, nodes...) }()
	where := "--bootstrap=" + bootstrap(nodes)
	do := func(name string, args ...string) {
		if err == nil {
			_, err = output(ctx, target, name, append(args, where)...)
		}
	}
	err = serve(ctx, program, nodes...)
	do(witness, "fill", fmt.Sprint("-replicas=", count))
	do(program, "consume", "plain", "--from=start", "-n", "10", "--group=readers")
	for i, signal := range []syscall.Signal{syscall.SIGTERM, syscall.SIGKILL} {
		if n := nodes[i%count]; err == nil {
			err = errors.Join(end(n, signal), serve(ctx, program, n))
		}
		do(witness, "await")
		do(witness, "more")
	}
	do(program, "recording", "save")
	return err
}
