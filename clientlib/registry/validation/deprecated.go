// Package validation forwards to odradek/internal/services/registry/validation.
//
// Deprecated: This package is not part of the client library. It only keeps existing programs compiling.
package validation

import "odradek/internal/services/registry/validation"

type (
	Store     = validation.Store
	Validator = validation.Validator
)
