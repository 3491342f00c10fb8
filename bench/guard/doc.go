// Package guard holds what a request may cost: allocations and system calls of a node in a process
// of its own, counted and never timed. What a change adds to every request shows here before it
// shows in a race. The figures are those of the forms for Linux.
package guard
