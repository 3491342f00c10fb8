// Package sim is the deterministic simulator. It runs nodes with their disks, a network and clients on virtual time,
// and generates the whole scenario from a seed. Start reading at Run.
//
// The core, the storage code, the wire protocol and the clients' state machines are the production code. The simulator
// replaces only the runtime between them, and provides no more than core/contract guarantees.
//
//	            ┌── event heap, ordered by (time, sequence) ──┐
//	clients ── simnet ── wire.Conn ── core.Core ── segment.Dir ── memory
//	   └── oracles: what was acknowledged, what was read ─────┘
//
// The same seed always produces the same events, because all randomness comes from PRNGs that are derived from the
// seed, one for each purpose.
//
// A run moves through the phases of cluster.Phase. Faults are injected in the first phase. After they stop, the clients
// must finish their work within a bounded virtual time. The simulator then reads the logs, checks the clients' history,
// and shuts the nodes down.
package sim
