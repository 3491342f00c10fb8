// Package contract defines the interface between the core and its host: the events that the host passes to the core,
// and the effects that the core returns. The production host and the simulator both implement it.
// docs/internals/architecture.md states the order in which a host must execute effects.
package contract
