// Package local has the oracles that need only the events, effects and files of one process. They check
// protections directly, because the faults that would turn a missing protection into data loss are rare.
package local

import (
	"fmt"

	"odradek/core/contract"
	"odradek/sim/oracle"
)

// Checker observes one process, from its start.
type Checker struct {
	run  oracle.Run
	node oracle.Node

	calls    calls
	evidence restoreEvidence
	repair   repair
}

// New returns the checker for a new process of a node.
func New(run oracle.Run, node oracle.Node) *Checker { return &Checker{run: run, node: node} }

func (c *Checker) broken(oracle, format string, args ...any) {
	c.run.Broken(oracle, c.node.Name+": "+fmt.Sprintf(format, args...))
}

// Observe checks one step of the core.
func (c *Checker) Observe(s *oracle.Step) {
	if s.Event.Kind == contract.EvBoot {
		c.calls.configure(s.Event.Boot.Config)
		c.evidence.start(s.Event.Boot)
		c.checkSnapshots(s.Event.Boot.Snapshots)
	}
	c.checkCalls(s)
	c.checkEvidence(s)
	c.checkRepair(s)
	c.checkQuorumState(s)
	if s.Effects.Publish != nil {
		c.checkImage(s.Image, s.Effects.Publish)
	}
}
