package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"odradek/core/config"
	"odradek/internal/testkit/testcluster"
)

// journalCheck passes the two log directories of a node between the current build and an earlier release.
type journalCheck struct {
	node         *node
	dirs         []string
	old, current string   // programs
	values       []string // the acknowledged records of testcluster.TailTopic
}

// checkJournal tests format 4. It kills a node while acknowledged records exist only in the journal, which the
// other side must then replay. No step may lose a record.
func checkJournal(ctx context.Context, r *run) error {
	dir := filepath.Join(r.work, "journal")
	n, err := single(dir, 2)
	old, errOld := r.released.program(ctx, ".")
	current, errNew := r.today.program(ctx, ".")
	if err = errors.Join(err, errOld, errNew); err != nil {
		return err
	}
	defer testcluster.Cluster{n}.Kill()
	j := &journalCheck{node: n, dirs: []string{filepath.Join(dir, "d1"), filepath.Join(dir, "d2")}, old: old,
		current: current}
	if err := errors.Join(serve(ctx, old, n), end(n, syscall.SIGTERM)); err != nil {
		return fmt.Errorf("previous release: %w", err)
	}
	for _, c := range j.cases(r.latest) {
		for i, step := range c.steps {
			if err := step(ctx); err != nil {
				r.broken("journal", "%s, step %d: %v", c.name, i+1, err)
				return nil
			}
		}
	}
	return nil
}

type journalCase struct {
	name  string
	steps []func(context.Context) error
}

func (j *journalCheck) cases(withRollback bool) []journalCase {
	type steps = []func(context.Context) error
	readOld, readCurrent := j.readWith(j.old), j.readWith(j.current)
	upgrade := journalCase{"an upgrade after a crash", steps{j.crashRelease, readCurrent}}
	if !withRollback {
		return []journalCase{upgrade}
	}
	return []journalCase{
		{"a rollback after a crash", steps{j.crash, readOld}},
		upgrade,
		{"odradek recover after a crash of the release", steps{j.crashRelease, j.recover, readOld}},
		{"odradek recover", steps{j.crash, j.recover, readOld}},
		{"a graceful shutdown after a crash", steps{j.crash, readCurrent, readOld}},
		{"disabling write-behind after a crash", steps{j.crash, j.crashWithoutWriteBehind, readOld}},
		{"enabling write-behind after a crash", steps{j.crashWithoutWriteBehind, j.crash, readCurrent}},
	}
}

func (j *journalCheck) crash(ctx context.Context) error        { return j.crashProgram(ctx, j.current) }
func (j *journalCheck) crashRelease(ctx context.Context) error { return j.crashProgram(ctx, j.old) }

func (j *journalCheck) crashProgram(ctx context.Context, program string) error {
	if err := serve(ctx, program, j.node); err != nil {
		return err
	}
	values, err := j.node.KillWithUnwrittenTail(ctx, j.dirs...)
	j.values = append(j.values, values...)
	return err
}

func (j *journalCheck) crashWithoutWriteBehind(ctx context.Context) error {
	j.node.Flags = []string{"--set", config.WriteBehindKey + "=false"}
	defer func() { j.node.Flags = nil }()
	if err := serve(ctx, j.current, j.node); err != nil {
		return err
	}
	produced, inSegment, err := j.node.ProduceAndKill(ctx, j.dirs...)
	if j.values = append(j.values, produced...); err == nil && !inSegment {
		return errors.New("the segment lacks an acknowledged record, although write-behind is disabled")
	}
	return err
}

func (j *journalCheck) recover(ctx context.Context) error {
	return testcluster.Recover(ctx, j.current, j.dirs...)
}

// readWith returns a step that starts a program, checks that it has every record, and shuts it down gracefully.
func (j *journalCheck) readWith(program string) func(context.Context) error {
	return func(ctx context.Context) error {
		if err := serve(ctx, program, j.node); err != nil {
			return err
		}
		out, err := output(ctx, ".", j.current, "consume", testcluster.TailTopic, "--from", "earliest", "--exit",
			"--bootstrap", j.node.Clients)
		if got := strings.Fields(out); err == nil && !slices.Equal(got, j.values) {
			err = fmt.Errorf("the node has the records %v, but %v were acknowledged", got, j.values)
		}
		return errors.Join(err, end(j.node, syscall.SIGTERM))
	}
}
