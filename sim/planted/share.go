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

// measureDetectionRate runs a bug with each of the first seeds.
func (r runner) measureDetectionRate(ctx context.Context, v *verdict, seeds int) (detectionRate, error) {
	s := detectionRate{total: seeds}
	for seed := range seeds {
		found, err := r.firstFailure(ctx, []*verdict{v}, seed, seed)
		if err != nil {
			return s, err
		}
		if found != nil && v.bug.detectedBy(found.oracle) {
			s.detected++
		}
	}
	return s, nil
}
