// Package inject injects faults into a simulated cluster: at random times, aimed at an operation that is
// in progress, or as a saved edit lists them.
package inject
