package main

import (
	"context"
	"fmt"
)

// share is how many of the seeds from 0 on detect a bug. A bug that few seeds detect is easily lost when the
// simulator changes.
type share struct{ detected, of int }

func (s share) String() string {
	if s.of == 0 {
		return ""
	}
	return fmt.Sprintf("%d/%d", s.detected, s.of)
}

// measureShare runs --share seeds against a bug that the sweep has detected, unless the sweep has needed more.
func (t *tree) measureShare(ctx context.Context, v *verdict, f *flags) (share, error) {
	if v.caught.seed+1 >= f.share {
		return share{1, v.caught.seed + 1}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, f.patience)
	defer cancel()
	b, s := v.bug, share{of: f.share}
	found, err := t.seeds(ctx, seedRange{b.profile, 0, f.share, b.allowed("D1") || b.allowed("D2")}, f.jobs,
		func(finding) bool { return false })
	for _, each := range found {
		if b.allowed(each.oracle) {
			s.detected++
		}
	}
	return s, err
}
