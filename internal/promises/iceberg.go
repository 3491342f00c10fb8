package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"odradek/internal/testkit/testcluster"
)

// checkIceberg tests format 6. The release must keep the configs of a table and accept changes of its topic, and the
// table must continue after the next upgrade.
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
	for i, step := range []struct{ program, commands string }{
		{current, "topic create t -c odradek.iceberg.mode=raw; produce t; iceberg status t --wait"},
		{old, "produce t; topic alter t -c retention.ms=-1"},
		{current, "produce t; iceberg status t --wait; iceberg verify t; iceberg status t -o json"},
	} {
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
