package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"odradek/internal/testkit/testcluster"
)

// checkIceberg tests formats 6 and 8. The release must keep the configs of a new, partitioned table and accept changes
// of its topic, and the table must continue after the next upgrade. A table that the release has created must continue
// with both programs.
func checkIceberg(ctx context.Context, r *run) error {
	dir := filepath.Join(r.work, "iceberg")
	old, errOld := r.released.program(ctx, ".")
	current, errNew := r.today.program(ctx, ".")
	n, err := single(dir, 1)
	if err := errors.Join(errOld, errNew, err); err != nil {
		return err
	}
	var last string
	nodes := testcluster.Cluster{n}
	const ownTable = "produce u; iceberg status u --wait; iceberg verify u"
	type step struct{ program, commands string }
	steps := []step{
		{current, "topic create t -c odradek.iceberg.mode=raw; produce t; iceberg status t --wait"},
		{old, "produce t; topic alter t -c retention.ms=-1"},
		{current, "produce t; iceberg status t --wait; iceberg verify t; iceberg status t -o json"},
	}
	if r.released.release.reads("6") {
		for i := range steps {
			steps[i].commands = ownTable + "; " + steps[i].commands
		}
		steps = append([]step{{old, "topic create u -c odradek.iceberg.mode=raw; " + ownTable}}, steps...)
	}
	for i, step := range steps {
		var settings []string
		if step.program == current || r.released.release.reads("6") {
			settings = []string{"iceberg.url=file://" + filepath.Join(dir, "lake")}
		}
		n.Binary = step.program
		err := nodes.RunWith(ctx, settings, func() (err error) {
			for line := range strings.SplitSeq(step.commands, ";") {
				if last, err = nodes.Command(ctx, fmt.Sprintln(i), strings.Fields(line)...); err != nil {
					break
				}
			}
			return err
		})
		if err != nil {
			r.broken("iceberg", "step %d: %v", i+1, err)
			return nil
		}
	}
	if !strings.Contains(strings.ReplaceAll(last, " ", ""), `"rows":3,`) {
		r.broken("iceberg", "the table does not have 3 rows after a rollback and an upgrade: %s", last)
	}
	return nil
}
