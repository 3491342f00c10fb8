// Package reconfiguretest tests dynamic listeners and keystores on a running node, through the Go client.
package reconfiguretest
