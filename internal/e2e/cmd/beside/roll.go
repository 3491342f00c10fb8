package beside

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
)

// load is what the cluster does while its nodes are replaced.
type load struct {
	ledger *ledger
	apps   *apps   // nil: none
	shares *shares // nil: none
}

// roll replaces nodes by ours, and then puts Kafka back.
func (c *cluster) roll(ctx context.Context, l load) error {
	replaced := c.members
	if c.nodes > 0 {
		replaced = replaced[:min(c.nodes, len(replaced))]
	}
	for _, ours := range []bool{true, false} {
		for i, m := range replaced {
			if l.shares != nil && ours {
				if err := l.shares.doctor(ctx, m); err != nil {
					return err
				}
			}
			begun := time.Now()
			if err := c.replace(ctx, m, ours && !c.kafkaOnly); err != nil {
				return err
			}
			fmt.Printf("node %d (%s) is %s, and in sync after %.1f s; longest wait of a producer so far %.1f s\n  last came: %s\n", m.ID, m.roles,
				m.make(), time.Since(begun).Seconds(), l.ledger.longest().Seconds(), c.waited)
			if err := errors.Join(l.ledger.goesOn(ctx), c.administrate(ctx)); err != nil {
				return err
			}
			if l.apps != nil {
				if err := l.apps.follow(ctx); err != nil {
					return err
				}
			}
			if l.shares != nil {
				if err := l.shares.follow(ctx); err != nil {
					return err
				}
			}
			if c.tools && ours && i == 0 {
				if err := c.compareTools(ctx); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

func (m *member) make() string {
	if m.ours {
		return "Odradek"
	}
	return "Apache Kafka"
}

// replace ends a node and starts the other make on what it leaves.
func (c *cluster) replace(ctx context.Context, m *member, ours bool) error {
	end := func() error { return m.Stop(time.Minute) }
	if c.kill {
		end = m.Kill
	}
	if err := end(); err != nil {
		return err
	}
	if m.ours = ours; c.launch(m) != nil {
		return fmt.Errorf("node %d does not start", m.ID)
	}
	ctx, cancel := context.WithTimeout(ctx, healTime)
	defer cancel()
	if err := c.awaitInSync(ctx); err != nil {
		return fmt.Errorf("node %d: %w\n%s", m.ID, err, m.Tail())
	}
	return nil
}

// complaints fails for a node of Kafka's that said something fatal.
func (c *cluster) complaints() error {
	for _, m := range c.members {
		for _, line := range strings.Split(m.Said(), "\n") {
			if strings.Contains(strings.ToLower(line), "fatal") {
				return fmt.Errorf("node %d: %s", m.ID, line)
			}
		}
	}
	return nil
}
