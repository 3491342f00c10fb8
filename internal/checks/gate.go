package main

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"odradek/internal/checks/table"
)

// gateLogFile has the format of passLogFile, and lets an interrupted gate resume. Only the gate writes it, and Git
// ignores it, so a line cannot come from a merge or from another machine.
const gateLogFile = "out/gate.tsv"

func (r *runner) gateLog() passLog { return passLog{root: r.root, file: gateLogFile} }

// runGate runs the rows that have not yet passed the gate on the current commit. It reports whether all rows have now
// passed on that commit.
func (r *runner) runGate(ctx context.Context, rows []table.Check, o options) (passed bool, err error) {
	tree := r.record().treeState()
	if tree.err != nil {
		return false, fmt.Errorf("the gate tests one commit, but %w", tree.err)
	}
	pending := r.pendingRows(rows, tree.commit)
	fmt.Fprintf(r.out, "Rows of the gate that have passed on commit %s: %d of %d\n", tree.commit,
		len(rows)-len(pending), len(rows))
	passed = true
	if len(pending) > 0 {
		passed, err = r.runGateRows(ctx, pending, o, tree)
		if err != nil {
			return false, err
		}
	}
	var names []string
	for _, c := range r.pendingRows(rows, tree.commit) {
		names = append(names, c.Name)
	}
	if !passed || len(names) > 0 {
		fmt.Fprintf(r.out, "The gate has not passed. Run scripts/test --gate again for the remaining rows: [%s]\n",
			strings.Join(names, " "))
		return false, nil
	}
	fmt.Fprintf(r.out, "The gate has passed on commit %s.\n", tree.commit)
	return true, nil
}

// runGateRows records each complete pass in the gate's log. It stops as soon as it finds that the tree has changed,
// because the rows that are still running may have read the change, even if you revert it later.
func (r *runner) runGateRows(ctx context.Context, rows []table.Check, o options, tree treeState) (bool, error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	var stopped error
	passed, err := r.run(ctx, rows, o, func(res *result) {
		stopped = r.record().verifyUnchanged(tree)
		if stopped == nil && res.complete() {
			stopped = r.gateLog().update(res.check.Name, tree.commit, res.wall)
		}
		if stopped != nil {
			stop()
		}
	})
	if stopped != nil {
		return false, fmt.Errorf("the gate has stopped: %w", stopped)
	}
	return passed, err
}

// pendingRows returns the rows that have not passed the gate on a commit.
func (r *runner) pendingRows(rows []table.Check, commit string) []table.Check {
	passes := r.gateLog().read()
	return slices.DeleteFunc(slices.Clone(rows), func(c table.Check) bool { return passes[c.Name].commit == commit })
}
