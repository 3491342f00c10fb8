package beside

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
)

// load is the workload that runs while nodes are replaced.
type load struct {
	ledger *ledger
	apps   *javaClients // may be nil
	shares *shareLoad   // may be nil
}

// roll replaces the Kafka nodes with Odradek one by one, and then with Kafka again.
func (c *cluster) roll(ctx context.Context, l load) error {
	replaced := c.members
	if c.nodes > 0 {
		replaced = replaced[:min(c.nodes, len(replaced))]
	}
	for _, odradek := range []bool{true, false} {
		for i, m := range replaced {
			if l.shares != nil && odradek {
				if err := l.shares.runDoctor(ctx, m); err != nil {
					return err
				}
			}
			started := time.Now()
			if err := c.replace(ctx, m, odradek && !c.kafkaOnly); err != nil {
				return err
			}
			fmt.Printf("node %d (%s) is %s, and in sync after %.1f s; longest wait of a producer so far %.1f s\n  last came: %s\n", m.ID, m.roles,
				m.implementation(), time.Since(started).Seconds(), l.ledger.longestLatency().Seconds(),
				c.lastWaitReason)
			if err := errors.Join(l.ledger.awaitProgress(ctx), c.checkAdminRequests(ctx)); err != nil {
				return err
			}
			if l.apps != nil {
				if err := l.apps.catchUp(ctx); err != nil {
					return err
				}
			}
			if l.shares != nil {
				if err := l.shares.rebalanceAndRunRound(ctx); err != nil {
					return err
				}
			}
			if c.tools && odradek && i == 0 {
				if err := c.compareTools(ctx); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

func (m *member) implementation() string {
	if m.isOdradek {
		return "Odradek"
	}
	return "Apache Kafka"
}

// replace stops a node, and starts Odradek or Kafka on its data directory.
func (c *cluster) replace(ctx context.Context, m *member, odradek bool) error {
	end := func() error { return m.Stop(time.Minute) }
	if c.kill {
		end = func() error { return c.killAndRecover(ctx, m) }
	}
	if err := end(); err != nil {
		return err
	}
	if m.isOdradek = odradek; c.launch(m) != nil {
		return fmt.Errorf("node %d failed to start", m.ID)
	}
	ctx, cancel := context.WithTimeout(ctx, recoveryTimeout)
	defer cancel()
	if err := c.awaitInSync(ctx); err != nil {
		return fmt.Errorf("node %d: %w\n%s", m.ID, err, m.Tail())
	}
	return nil
}

// checkLogs returns an error if a node has logged a fatal error.
func (c *cluster) checkLogs() error {
	for _, m := range c.members {
		for _, line := range strings.Split(m.Said(), "\n") {
			if strings.Contains(strings.ToLower(line), "fatal") {
				return fmt.Errorf("node %d: %s", m.ID, line)
			}
		}
	}
	return nil
}
