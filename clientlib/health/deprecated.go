package health

import "context"

// Looker is the former name of Checker.
//
// Deprecated: Use Checker.
type Looker = Checker

// Look is the former name of Check.
//
// Deprecated: Use Check.
func (l *Checker) Look(ctx context.Context) (*Report, error) { return l.Check(ctx) }
