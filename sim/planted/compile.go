package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
)

// compileAll sees that every bug fits the tree and compiles, and names all that do not.
func compileAll(ctx context.Context, out io.Writer, t *tree, bugs []bug) error {
	var fit []bug
	var wrong []error
	for i := range bugs {
		err := t.plant(&bugs[i])
		if err == nil {
			fit = append(fit, bugs[i])
		} else {
			wrong = append(wrong, err)
		}
		if err := t.revert(); err != nil {
			return err
		}
	}
	for _, round := range rounds(fit) {
		broken, err := compileRound(ctx, t, round)
		if err != nil {
			return err
		}
		wrong = append(wrong, broken...)
	}
	if len(wrong) > 0 {
		return fmt.Errorf("%d of %d planted bugs do not apply or do not compile:\n%w", len(wrong), len(bugs),
			errors.Join(wrong...))
	}
	fmt.Fprintf(out, "%d planted bugs compile\n", len(bugs))
	return nil
}

// compileRound compiles many bugs at once. If they do not compile, each is compiled by itself: a
// change of one file may break what another one relies on, and the compiler names only lines.
func compileRound(ctx context.Context, t *tree, round []bug) (broken []error, err error) {
	together, err := compileBugs(ctx, t, round)
	if together == nil || err != nil || ctx.Err() != nil {
		return nil, errors.Join(err, ctx.Err())
	}
	var names []string
	for i := range round {
		names = append(names, round[i].name)
		alone, err := compileBugs(ctx, t, round[i:i+1])
		if err != nil || ctx.Err() != nil {
			return nil, errors.Join(err, ctx.Err())
		}
		if alone != nil {
			broken = append(broken, fmt.Errorf("%s: %w", round[i].name, alone))
		}
	}
	if len(broken) == 0 {
		broken = append(broken, fmt.Errorf("these bugs compile separately but not together: %s: %w", strings.Join(names,
			", "), together))
	}
	return broken, nil
}

// compileBugs plants bugs that change different files, compiles what they change, and takes them
// out.
func compileBugs(ctx context.Context, t *tree, bugs []bug) (broken, err error) {
	for i := range bugs {
		if err := t.plant(&bugs[i]); err != nil {
			return nil, err
		}
	}
	return t.compile(ctx, bugs), t.revert()
}
