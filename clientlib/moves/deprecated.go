package moves

import "context"

// Look is the former name of Survey.
//
// Deprecated: Use Survey.
func (m *Mover) Look(ctx context.Context) (*Survey, error) { return m.Survey(ctx) }

// SeesAll is the former name of CheckVisibility.
//
// Deprecated: Use CheckVisibility.
func (m *Mover) SeesAll(ctx context.Context, s *Survey) error { return m.CheckVisibility(ctx, s) }

// Tidy is the former name of RemoveThrottles.
//
// Deprecated: Use RemoveThrottles.
func (m *Mover) Tidy(ctx context.Context) (bool, error) { return m.RemoveThrottles(ctx) }
