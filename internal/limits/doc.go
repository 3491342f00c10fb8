// Package limits generates docs/reference/limits.md from page.tmpl and the constants in the source code. Its test fails
// if a constant is named like a limit, and is neither on that page nor in unlisted.txt.
package limits
