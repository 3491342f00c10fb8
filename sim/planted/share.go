package main

import (
	"context"
	"fmt"
)

// detectionRate is the number of seeds that detect a bug, out of the seeds run. If few seeds detect a bug, a change to
// the simulator can easily leave it undetected.
type detectionRate struct{ detected, total int }

func (s detectionRate) String() string {
	if s.total == 0 {
		return ""
	}
	return fmt.Sprintf("%d/%d", s.detected, s.total)
}

// measureDetectionRate runs the number of seeds given by --share against a bug that the sweep has detected. It runs
// none if the sweep already needed at least that many seeds.
func (t *tree) measureDetectionRate(ctx context.Context, v *verdict, f *flags) (detectionRate, error) {
	if v.caught.seed+1 >= f.share {
		return detectionRate{1, v.caught.seed + 1}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, f.patience)
	defer cancel()
	b, s := v.bug, detectionRate{total: f.share}
	found, err := t.seeds(ctx, seedRange{b.profile, 0, f.share, b.allowed("D1") || b.allowed("D2")}, f.jobs,
		func(finding) bool { return false })
	for _, each := range found {
		if b.detectedBy(each.oracle) {
			s.detected++
		}
	}
	return s, err
}
