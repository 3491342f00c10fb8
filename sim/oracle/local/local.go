// Package local has the oracles that need only the events, outputs and files of one process. They check protections
// directly, because the faults that would turn a missing protection into data loss are rare. Start reading at
// Checker.Observe.
package local

import (
	"fmt"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/oracle"
	"odradek/sim/oracle/precondition"
)

// Checker observes one process, from its start.
type Checker struct {
	run  oracle.Run
	node oracle.Node

	evidence restoreEvidence
	repair   repairState
	records  *precondition.Checker

	leadership leadership
	histories  histories
	fetches    map[contract.ConnID]*api.FetchRequest // the latest fetch on each connection
	creations  map[requestID]bool                    // the CreateTopics requests of clients
	// The new start offset of each log that is being emptied and restarted.
	restarts           map[stream.ID]record.Offset
	storeFailureLogged bool // the process has logged that the object store fails

	metadataLoad contract.JobID // the latest read of the metadata log or of a snapshot

	listedText string // the list of partitions that checkListed parsed last, followed by the results
	listed     map[stream.ID]string
	listedErr  error
}

// New returns the checker for a new process of a node.
func New(run oracle.Run, node oracle.Node) *Checker {
	return &Checker{run: run, node: node, fetches: map[contract.ConnID]*api.FetchRequest{},
		creations: map[requestID]bool{}, restarts: map[stream.ID]record.Offset{},
		records: precondition.New(run, node)}
}

func (c *Checker) fail(oracle, format string, args ...any) {
	c.run.Broken(oracle, c.node.Name+": "+fmt.Sprintf(format, args...))
}

// Observe checks one step of the core.
func (c *Checker) Observe(s *oracle.Step) {
	if s.Event.Kind == contract.EvBoot {
		c.evidence.start(s.Event.Boot)
		c.checkSnapshots(s.Event.Boot.Snapshots)
	}
	c.checkEvidence(s)
	c.checkRepair(s)
	c.checkLeadership(s)
	c.checkFetches(s)
	c.checkResults(s)
	c.checkNotes(s)
	c.checkStartState(s)
	c.checkMetadataLoad(s)
	c.records.Observe(s)
	c.histories.observe(s)
}

// Overdue describes background work that the process must finish before the cluster counts as idle, or returns "".
func (c *Checker) Overdue() string {
	return c.overdueHistory()
}
