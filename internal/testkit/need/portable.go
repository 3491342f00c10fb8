//go:build !linux || portable

package need

// Portable reports whether this is the portable build, which lacks the features that only Linux has.
const Portable = true
