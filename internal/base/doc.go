// Package base groups the small libraries that several layers share. It has no code of its own.
//
//   - input parses what users supply: text and JSON files, flags, durations and sizes.
//   - aws finds AWS credentials, and authenticates with Amazon MSK.
//   - iceberg defines the columns and values that the schema formats and the Iceberg writer share.
//   - membudget divides a node's memory limit into shares.
//   - deadman disconnects a server's clients while the Go runtime is stopped.
//   - idle times out a reader on inactivity.
//   - renewing caches a credential, and renews it before it expires.
//   - poll waits for work that a cluster does in the background.
//
// Every package that is not pure may import these packages. They import no other group of internal.
package base
