// Package limits generates docs/reference/limits.md from page.tmpl and the constants in the source code. Its test fails
// if the page is stale, or if the template names a constant that does not exist.
//
// See design record 93.
package limits
