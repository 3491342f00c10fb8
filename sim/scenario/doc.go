// Package scenario generates the options of a simulated run from a seed and a profile: the nodes, topics, clients,
// delays and faults. It holds only data, and imports no other part of the simulator's machinery. Start reading at
// Options and Draw.
package scenario
