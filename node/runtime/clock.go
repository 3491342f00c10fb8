package runtime

import (
	"time"

	"odradek/core"
	"odradek/core/base/timer"
	"odradek/core/record"
	"odradek/internal/base/trouble"
)

// uncheckedClockGrace is how long after its start a node may wait for the other clocks before that is a problem.
const uncheckedClockGrace = time.Minute

// publishClock makes the core's view of the cluster's time available to other goroutines. Only the goroutine that runs
// the core calls it.
func (n *Node) publishClock() {
	if n.core.Clock.View != n.clockView() {
		n.health.clock.Store(new(n.core.Clock.View))
	}
	n.health.clockMismatchLasts.Store(n.core.Clock.MismatchLasts)
	n.health.expiryOriginMs.Store(int64(n.core.ExpiryTime()) - n.core.NowMs())
}

func (n *Node) clockView() core.ClockView {
	if v := n.health.clock.Load(); v != nil {
		return *v
	}
	return core.ClockView{}
}

// wall returns the time for a record timestamp. If this node's clock is wrong, that is the time of the other nodes.
func (n *Node) wall() record.UnixMillis { return n.clockView().Time(n.now()) }

// ClusterTime returns the current time. If this node's clock is wrong, that is the time of the other nodes. It never
// waits for the core.
func (n *Node) ClusterTime() time.Time { return time.UnixMilli(int64(n.wall())) }

// ExpiryPaused reports whether nothing must be deleted by this node's clock, because the other nodes have not confirmed
// it, or because it has jumped recently. It never waits for the core, and notices a jump before the core does.
func (n *Node) ExpiryPaused() bool {
	now := n.now()
	expiryTime := n.health.expiryOriginMs.Load() + time.Duration(now.Mono).Milliseconds()
	return n.clockView().Check(now).Pauses() || int64(now.Wall)-expiryTime >= timer.MinJumpMs
}

// clockTroubles returns the problems with the clocks of this node and of the active controller.
func (n *Node) clockTroubles() (list []trouble.Trouble) {
	id, view, now := int32(n.cfg.NodeID), n.clockView(), n.now()
	lasts := n.health.clockMismatchLasts.Load()
	switch view.Check(now) {
	case core.ClockWrong:
		if lasts {
			list = append(list, trouble.WrongClock(id, time.Duration(view.AheadMs(now))*time.Millisecond))
		}
	case core.ClockDisputed:
		if n.cfg.Broker { // a controller learns of no correction once it is no longer active
			list = append(list, trouble.DisputedClock(id, time.UnixMilli(int64(now.Wall))))
		}
	case core.ClockAwaited:
		if n.cfg.Broker && time.Duration(now.Mono) > uncheckedClockGrace {
			list = append(list, trouble.UncheckedClock(id))
		}
	}
	if lasts && view.ControllerAheadMs != 0 && view.Controller != n.cfg.NodeID {
		ahead := time.Duration(view.ControllerAheadMs) * time.Millisecond
		list = append(list, trouble.WrongClock(int32(view.Controller), ahead))
	}
	return list
}
