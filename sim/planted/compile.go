package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
)

// compileAll checks that every bug applies to the source tree and compiles, and lists all that do not.
func compileAll(ctx context.Context, out io.Writer, t *tree, bugs []bug) error {
	var applicable []bug
	var failures []error
	for i := range bugs {
		err := t.plant(&bugs[i])
		if err == nil {
			applicable = append(applicable, bugs[i])
		} else {
			failures = append(failures, err)
		}
		if err := t.revert(); err != nil {
			return err
		}
	}
	for _, round := range rounds(applicable) {
		broken, err := compileRound(ctx, t, round)
		if err != nil {
			return err
		}
		failures = append(failures, broken...)
	}
	if len(failures) > 0 {
		return fmt.Errorf("%d of %d planted bugs do not apply or do not compile:\n%w", len(failures), len(bugs),
			errors.Join(failures...))
	}
	fmt.Fprintf(out, "%d planted bugs compile\n", len(bugs))
	return nil
}

// compileRound compiles many bugs at once. If that fails, it compiles each one separately, because a change in one file
// may break another bug, and the compiler reports only line numbers.
func compileRound(ctx context.Context, t *tree, round []bug) (broken []error, err error) {
	together, err := compileBugs(ctx, t, round)
	if together == nil || err != nil || ctx.Err() != nil {
		return nil, errors.Join(err, ctx.Err())
	}
	var names []string
	for i := range round {
		names = append(names, round[i].name)
		failure, err := compileBugs(ctx, t, round[i:i+1])
		if err != nil || ctx.Err() != nil {
			return nil, errors.Join(err, ctx.Err())
		}
		if failure != nil {
			broken = append(broken, fmt.Errorf("%s: %w", round[i].name, failure))
		}
	}
	if len(broken) == 0 {
		broken = append(broken, fmt.Errorf("these bugs compile separately but not together: %s: %w", strings.Join(names,
			", "), together))
	}
	return broken, nil
}

// compileBugs plants bugs that change different files, compiles the affected packages, and reverts the bugs.
func compileBugs(ctx context.Context, t *tree, bugs []bug) (broken, err error) {
	for i := range bugs {
		if err := t.plant(&bugs[i]); err != nil {
			return nil, err
		}
	}
	return t.compile(ctx, bugs), t.revert()
}
