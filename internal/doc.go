// Package internal has no code. The packages below it cannot be imported by other modules, so their names can change in
// any release. Four groups hold the libraries: admin, services, base and testkit. The other directories are the
// project's own checks and build tools. See design record 110.
package internal
