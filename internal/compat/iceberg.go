package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"odradek/internal/testkit/testcluster"
)

// checkIceberg tests formats 6 and 8. A table that the release has created must continue with the current build. With
// the latest release, both programs must also continue a table of the current build.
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
	create := func(topic string) string { return "topic create " + topic + " -c odradek.iceberg.mode=raw; " }
	write := func(topic string) string {
		return fmt.Sprintf("produce %[1]s; iceberg status %[1]s --wait; iceberg verify %[1]s; ", topic)
	}
	type step struct{ program, commands string }
	steps := []step{{old, create("u") + write("u")}, {current, write("u") + write("u")}}
	rows := `"rows":3,`
	if r.latest {
		steps = append(steps, step{current, create("t") + write("t")},
			step{old, write("t") + write("u") + "topic alter t -c retention.ms=-1; "},
			step{current, write("t") + write("u")})
		rows = `"rows":5,`
	}
	settings := []string{"iceberg.url=file://" + filepath.Join(dir, "lake")}
	for i, step := range steps {
		n.Binary = step.program
		err := nodes.RunWith(ctx, settings, func() (err error) {
			for line := range strings.SplitSeq(step.commands+"iceberg status u -o json", ";") {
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
	if !strings.Contains(strings.ReplaceAll(last, " ", ""), rows) {
		r.broken("iceberg", "the status of the release's table lacks %s at the end: %s", rows, last)
	}
	return nil
}
