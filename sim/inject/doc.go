// Package inject injects faults into a simulated cluster: at random times, targeted at an operation in progress, or as
// listed in a saved edit. Start reading at Injector.
package inject
