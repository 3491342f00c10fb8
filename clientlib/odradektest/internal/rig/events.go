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
	if c.options.External != "" {
		return nil, ErrExternal
	}
	if id < 1 || int(id) > c.options.Nodes {
		return nil, fmt.Errorf("broker %d does not exist: valid IDs are 1 to %d", id, c.options.Nodes)
	}
	return c.nodes[id-1], nil
}

// changeNode applies an action to a broker. The broker must be running if wantRunning is set, and stopped otherwise.
// changeNode then waits until the other nodes have seen the effect.
func (c *Cluster) changeNode(ctx context.Context, id int32, wantRunning bool, what string, do func(*node) error) error {
	n, err := c.broker(id)
	if err != nil {
		return err
	}
	n.busy <- struct{}{}
	switch running := n.running.Load() != nil; {
	case c.ctx.Err() != nil:
		err = errors.New("the test that started this broker has already ended")
	case running && !wantRunning:
		err = fmt.Errorf("node %d is already running", id)
	case !running && wantRunning:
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

// Kill simulates kill -9 of a broker. Data that it has written survives.
func (c *Cluster) Kill(ctx context.Context, id int32) error {
	return c.changeNode(ctx, id, true, "is killed", func(n *node) error { n.kill(true); return nil })
}

// PowerOff simulates a power failure of a broker. Unsynced data is lost.
func (c *Cluster) PowerOff(ctx context.Context, id int32) error {
	return c.changeNode(ctx, id, true, "loses power", func(n *node) error { n.kill(false); return nil })
}

// Stop shuts a broker down gracefully.
func (c *Cluster) Stop(ctx context.Context, id int32) error {
	return c.changeNode(ctx, id, true, "is stopped", func(n *node) error { return n.stop(ctx) })
}

// Restart starts a stopped broker with the same disk and port.
func (c *Cluster) Restart(ctx context.Context, id int32) error {
	return c.changeNode(ctx, id, false, "is started", func(n *node) error {
		if c.network.isCut(id, Controller) {
			return fmt.Errorf("node %d cannot start while it is partitioned from the controller: heal the "+
				"network first", id)
		}
		return n.start(ctx)
	})
}

// Pause suspends a broker for the duration d.
func (c *Cluster) Pause(ctx context.Context, id int32, d time.Duration) error {
	if d <= 0 {
		return fmt.Errorf("invalid pause %v: the duration must be positive", d)
	}
	return c.changeNode(ctx, id, true, "pauses for "+d.String(), func(n *node) error { n.pause(d); return nil })
}

// FillDisk makes a broker's disk appear full, or reverts that.
func (c *Cluster) FillDisk(ctx context.Context, id int32, full bool) error {
	what := map[bool]string{true: "has a full disk", false: "has free disk space again"}[full]
	return c.changeNode(ctx, id, true, what, func(n *node) error {
		n.disk.fill(full)
		n.running.Load().LookAtSpace()
		return nil
	})
}

// Cut partitions two nodes from each other. Clients can still reach both.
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

// Heal removes all network partitions.
func (c *Cluster) Heal(ctx context.Context) error {
	if c.options.External != "" {
		return ErrExternal
	}
	c.log.add("all network partitions are healed")
	c.network.heal()
	return c.settle(ctx)
}

const (
	// maxClockOffset keeps the clock within the range of a timestamp.
	maxClockOffset = 100 * 365 * 24 * time.Hour
	// Advance waits for idlePolls consecutive polls without node activity, but for at most maxIdlePolls, because
	// clients may keep the nodes busy.
	idlePolls, maxIdlePolls = 5, 100
)

// Advance moves the clock of all nodes forward, and gives them time to run the timers that have expired.
func (c *Cluster) Advance(ctx context.Context, d time.Duration) error {
	if c.options.External != "" {
		return ErrExternal
	}
	if d < 0 || d > maxClockOffset-time.Duration(c.clockOffset.Load()) {
		return fmt.Errorf("cannot advance the clock by %v: the duration must not be negative, and the total is "+
			"limited to 100 years", d)
	}
	c.log.add("the clock advances by %v", d)
	c.clockOffset.Add(int64(d))
	for _, n := range c.nodes {
		n.busy <- struct{}{}
		if r := n.running.Load(); r != nil && n.paused.Load() == nil { // a paused node is updated when it resumes
			r.SetAhead(time.Duration(c.clockOffset.Load()))
		}
		<-n.busy
	}
	for polls, idle, before := 0, 0, int64(0); idle < idlePolls && polls < maxIdlePolls; polls++ {
		time.Sleep(time.Millisecond)
		steps := int64(0)
		c.eachServing(func(r *runtime.Node) { steps += r.Steps() })
		if idle++; steps != before {
			idle, before = 0, steps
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

// awaitMetadata waits until missing returns "" for the metadata image of every serving node.
func (c *Cluster) awaitMetadata(ctx context.Context, missing func(*image.Image) string) error {
	return await(ctx, func() (what string) {
		c.eachServing(func(r *runtime.Node) { what = cmp.Or(what, missing(r.Image())) })
		return what
	})
}

// settle waits until the metadata of all nodes reflects which brokers are running, which includes the leader changes.
// It ignores paused brokers.
func (c *Cluster) settle(ctx context.Context) error {
	return c.awaitMetadata(ctx, func(img *image.Image) string {
		for _, n := range c.brokers() {
			b, known := img.Broker(record.NodeID(n.id))
			if unfenced := known && !b.Fenced; unfenced != (n.serving() != nil) && n.paused.Load() == nil {
				return fmt.Sprintf("the cluster metadata does not yet reflect the state of node %d", n.id)
			}
		}
		return ""
	})
}
