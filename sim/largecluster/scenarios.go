package largecluster

import (
	"fmt"

	"odradek/core/contract"
)

// scenarios run in this order on one cluster. Each ends with a converged cluster.
var scenarios = []struct {
	name string
	run  func(*cluster) error
}{
	{"create topics", (*cluster).create},
	{"idle", (*cluster).idle},
	{"broker failure", (*cluster).killBroker},
	{"broker recovery", (*cluster).startStopped},
	{"controller failover", (*cluster).killController},
	{"controller recovery", (*cluster).startStopped},
	{"rolling restart", (*cluster).rollingRestart},
}

// idle shows the background work that the counts of the other scenarios include.
func (c *cluster) idle() error {
	c.run(second - pollInterval)
	return c.converge()
}

func (c *cluster) killBroker() error {
	c.nodes[len(c.nodes)-1].process.exit()
	return c.converge()
}

func (c *cluster) killController() error {
	c.active().exit()
	return c.converge()
}

func (c *cluster) startStopped() error {
	for _, n := range c.nodes {
		if n.process == nil {
			n.start()
		}
	}
	return c.converge()
}

// rollingRestart shuts each broker down gracefully, starts it again and waits for full ISRs.
func (c *cluster) rollingRestart() error {
	for _, n := range c.nodes[controllers:][:c.plan.Restarts] {
		n.process.step(contract.Event{Kind: contract.EvLeave})
		if err := c.await(func() string {
			if n.process != nil {
				return fmt.Sprintf("broker %d has not stopped", n.id)
			}
			return ""
		}); err != nil {
			return err
		}
		if n.disk.files[contract.CleanMark] == nil {
			return fmt.Errorf("broker %d did not shut down cleanly", n.id)
		}
		if err := c.startStopped(); err != nil {
			return err
		}
	}
	return nil
}
