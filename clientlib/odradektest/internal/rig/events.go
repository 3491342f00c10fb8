package rig

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/node/runtime"
)

func (c *Cluster) broker(id int32) (*node, error) {
	if c.options.Elsewhere != "" {
		return nil, ErrElsewhere
	}
	if id < 1 || int(id) > c.options.Nodes {
		return nil, fmt.Errorf("broker %d does not exist: valid IDs are 1 to %d", id, c.options.Nodes)
	}
	return c.nodes[id-1], nil
}

// befall does something to a broker that runs, or to one that does not, and waits until the others
// know.
func (c *Cluster) befall(ctx context.Context, id int32, runs bool, what string, do func(*node) error) error {
	n, err := c.broker(id)
	if err != nil {
		return err
	}
	n.busy <- struct{}{}
	switch is := n.runs.Load() != nil; {
	case c.ctx.Err() != nil:
		err = errors.New("the test that started this broker has already ended")
	case is && !runs:
		err = fmt.Errorf("node %d is already running", id)
	case !is && runs:
		err = fmt.Errorf("node %d is not running: start it first", id)
	default:
		c.log.add("node %d  %s", id, what)
		err = do(n)
	}
	<-n.busy
	if err != nil {
		return err
	}
	return c.settle(ctx)
}

// Kill ends a broker's process. What it has written stays.
func (c *Cluster) Kill(ctx context.Context, id int32) error {
	return c.befall(ctx, id, true, "is killed", func(n *node) error { n.kill(true); return nil })
}

// PowerOff ends a broker's machine. What it has not synced is gone.
func (c *Cluster) PowerOff(ctx context.Context, id int32) error {
	return c.befall(ctx, id, true, "loses power", func(n *node) error { n.kill(false); return nil })
}

// Stop ends a broker in order.
func (c *Cluster) Stop(ctx context.Context, id int32) error {
	return c.befall(ctx, id, true, "is stopped", func(n *node) error { return n.stop(ctx) })
}

// Restart starts a broker that has ended, with its disk and its port.
func (c *Cluster) Restart(ctx context.Context, id int32) error {
	return c.befall(ctx, id, false, "is started", func(n *node) error {
		if c.network.isCut(id, Controller) {
			return fmt.Errorf("node %d cannot start while it is partitioned from the controller: heal the "+
				"network first", id)
		}
		return n.start(ctx)
	})
}

// Pause has a broker do nothing for a time, from now on.
func (c *Cluster) Pause(ctx context.Context, id int32, d time.Duration) error {
	if d <= 0 {
		return fmt.Errorf("invalid pause %v: the duration must be positive", d)
	}
	return c.befall(ctx, id, true, "pauses for "+d.String(), func(n *node) error { n.pause(d); return nil })
}

// FillDisk leaves a broker no room for records, or gives it back.
func (c *Cluster) FillDisk(ctx context.Context, id int32, full bool) error {
	what := map[bool]string{true: "has a full disk", false: "has free disk space again"}[full]
	return c.befall(ctx, id, true, what, func(n *node) error {
		n.disk.fill(full)
		n.runs.Load().LookAtSpace()
		return nil
	})
}

// Cut keeps two nodes from reaching one another. Clients reach both.
func (c *Cluster) Cut(ctx context.Context, a, b int32) error {
	for _, id := range pair(a, b) {
		if _, err := c.broker(id); err != nil && (id != Controller || c.options.Nodes == 1) {
			return err
		}
	}
	if a == b {
		return fmt.Errorf("node %d cannot be partitioned from itself", a)
	}
	c.log.add("node %d  is partitioned from node %d", a, b)
	c.network.cut(a, b)
	return c.settle(ctx)
}

// Heal ends all cuts.
func (c *Cluster) Heal(ctx context.Context) error {
	if c.options.Elsewhere != "" {
		return ErrElsewhere
	}
	c.log.add("all network partitions are healed")
	c.network.heal()
	return c.settle(ctx)
}

const (
	// aheadMax keeps the clock within what an instant holds.
	aheadMax = 100 * 365 * 24 * time.Hour
	// calmLooks is how often the nodes must be seen to have done nothing, and calmMax how often
	// they are looked at: clients may never leave them alone.
	calmLooks, calmMax = 5, 100
)

// Advance moves the clock of all nodes, and gives them time to do what has become due.
func (c *Cluster) Advance(ctx context.Context, d time.Duration) error {
	if c.options.Elsewhere != "" {
		return ErrElsewhere
	}
	if d < 0 || d > aheadMax-time.Duration(c.ahead.Load()) {
		return fmt.Errorf("cannot advance the clock by %v: the duration must not be negative, and the total is "+
			"limited to 100 years", d)
	}
	c.log.add("the clock advances by %v", d)
	c.ahead.Add(int64(d))
	for _, n := range c.nodes {
		n.busy <- struct{}{}
		if r := n.runs.Load(); r != nil && n.paused.Load() == nil { // else it hears of it when it is back
			r.SetAhead(time.Duration(c.ahead.Load()))
		}
		<-n.busy
	}
	for looks, calm, before := 0, 0, int64(0); calm < calmLooks && looks < calmMax; looks++ {
		time.Sleep(time.Millisecond)
		steps := int64(0)
		c.eachServing(func(r *runtime.Node) { steps += r.Steps() })
		if calm++; steps != before {
			calm, before = 0, steps
		}
	}
	return c.settle(ctx)
}

func (c *Cluster) eachServing(do func(*runtime.Node)) {
	for _, n := range c.nodes {
		if r := n.serving(); r != nil {
			do(r)
		}
	}
}

// agree returns when nothing is missing in the metadata of any node that serves.
func (c *Cluster) agree(ctx context.Context, missing func(*image.Image) string) error {
	return await(ctx, func() (what string) {
		c.eachServing(func(r *runtime.Node) { what = cmp.Or(what, missing(r.Image())) })
		return what
	})
}

// settle returns when all know which brokers serve. Leaders move with that. One that pauses is left
// to its fate.
func (c *Cluster) settle(ctx context.Context) error {
	return c.agree(ctx, func(img *image.Image) string {
		for _, n := range c.brokers() {
			b, known := img.Broker(record.NodeID(n.id))
			if counts := known && !b.Fenced; counts != (n.serving() != nil) && n.paused.Load() == nil {
				return fmt.Sprintf("the cluster metadata does not yet reflect the state of node %d", n.id)
			}
		}
		return ""
	})
}
