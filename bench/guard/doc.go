// Package guard tests the cost of a request against fixed budgets. It counts the allocations and system calls of a node
// process and never measures time, so it detects added per-request overhead before a benchmark would. The budgets apply
// to the Linux-specific implementations. Start reading at guard_test.go.
package guard
