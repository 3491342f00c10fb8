// Package sim is the simulator: nodes with their disks, a network and clients on virtual time, all drawn from
// a seed. The node's core, its files, its protocol
// and the clients' machines are those of production; what is made here is only what lies between them, and it
// does no more for them than what
// core/contract promises.
//
//	            ┌── heap of events by (time, sequence) ──┐
//	clients ── simnet ── wire.Conn ── core.Core ── segment.Dir ── memory
//	   └── ledger: what was acknowledged, what was read ──┘
//
// The same seed gives the same run, event for event: everything is drawn from generators of the seed, each
// with one purpose.
//
// A run has four phases. In the first, faults happen. Then they stop: in half of the worlds with a last power loss,
// in the others so that processes stay as they are. Clients must get rid of all they have within a bound of virtual
package sim
