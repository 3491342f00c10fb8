package runtime

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/controller/demotion"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/internal/base/deadman"
	"odradek/internal/base/trouble"
	"odradek/net/wire"
)

const watchdogInterval = deadman.Interval

// publishDemotion makes a new status of the core visible. Only the goroutine that runs the core calls it.
func (n *Node) publishDemotion() {
	s := n.core.Demotion()
	if s == n.health.demotion.Load() {
		return
	}
	n.health.demotion.Store(s)
	if env := *n.env.Load(); env.Withdrawn != s.Withdrawn {
		env.Withdrawn = s.Withdrawn
		n.env.Store(&env)
		if s.Withdrawn {
			go n.server.ResetClients()
		}
	}
}

func (n *Node) withdrawn() bool {
	s := n.health.demotion.Load()
	return s != nil && s.Withdrawn
}

// withholdBrokerConfigs replaces the outdated properties of a withdrawn broker with an error. Reassignment commands
// then treat the broker as offline, instead of trying to cordon or throttle it.
func withholdBrokerConfigs(resp *kmsg.DescribeConfigsResponse) {
	for i := range resp.Resources {
		if r := &resp.Resources[i]; r.ResourceType == kmsg.ConfigResourceTypeBroker && r.ErrorCode == 0 {
			r.ErrorCode, r.Configs = int16(errcode.KafkaStorageError), nil
			r.ErrorMessage = new(wire.ErrWithdrawn.Error())
		}
	}
}

// watchCore sends the clients away while the core is blocked, for example in a write to a hung disk. Such a broker is
// fenced, but would hold its clients until their requests time out. It returns when ctx ends.
func (n *Node) watchCore(ctx context.Context) {
	var w watchdog
	fallback := deadman.Switch{Steps: &n.steps} // acts if this goroutine is stopped too
	defer fallback.Stop()
	for {
		s, interval := n.health.demotion.Load(), watchdogInterval
		if s != nil && s.FencedAfterMs == 0 {
			interval = time.Second
		}
		if s != nil {
			fallback.Feed(n.server.ClientAddresses(), time.Duration(s.FencedAfterMs)*time.Millisecond)
		}
		n.health.busiest.update(time.Now(), s != nil && s.Waits(), n.TopicTraffic)
		blocked := s != nil && w.tick(n.steps.Load(), s.FencedAfterMs)
		n.server.RejectConnections(blocked)
		if blocked {
			n.server.ResetClients()
		}
		if was := n.health.blocked.Swap(blocked); blocked && !was {
			go n.log.Error("event-loop-blocked", "ms", s.FencedAfterMs) // the log may be on the hung disk
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(interval):
		}
	}
}

// watchdog counts its own ticks instead of time, so that neither a paused process nor a lack of CPU time triggers it.
type watchdog struct{ steps, idleTicks int64 }

// tick reports whether the core has taken no step for limitMs, where 0 means no limit. Timers cause several steps per
// second.
func (w *watchdog) tick(steps, limitMs int64) bool {
	if steps != w.steps || limitMs == 0 {
		*w = watchdog{steps: steps}
		return false
	}
	w.idleTicks++
	return w.idleTicks*watchdogInterval.Milliseconds() >= limitMs
}

// withdrawalTrouble returns why this broker sends its clients away, or nil.
func (n *Node) withdrawalTrouble() *trouble.Trouble {
	switch id := int32(n.cfg.NodeID); {
	case n.health.blocked.Load():
		return new(trouble.Withdrawn(id, "its event loop is blocked, probably by a disk"))
	case n.withdrawn():
		return new(trouble.Withdrawn(id, "its metadata log directory "+n.dirs[0].path+" is stalled"))
	}
	return nil
}

// demotionTroubles returns the cluster's demotions, and this broker's bad waits that they do not explain.
func (n *Node) demotionTroubles() (list []trouble.Trouble) {
	s, self := n.health.demotion.Load(), n.cfg.NodeID
	if s == nil {
		return nil
	}
	for d := range s.Demoted.All() {
		list = append(list, trouble.Demoted(int32(d.Broker), d.Reason))
	}
	explained := s.Demoted.Of
	if o := s.Overload; o != nil && o.Broker != record.NoNode {
		explained = func(id record.NodeID) bool { return id == o.Broker || s.Demoted.Of(id) }
		if o.Broker == self {
			list = append(list, trouble.Overloaded(int32(self), o.Reason, n.health.busiest.result.Load()))
		}
	}
	if demotion.InMaintenance(n.Image(), self) {
		list = append(list, trouble.InMaintenance(int32(self)))
	}
	for _, d := range s.Report.Disks {
		// A demotion does not tell whether a slow disk is at its limit.
		c, ms := s.Thresholds.Classify(d.Waits, s.Report.LateMs)
		if c != demotion.Normal && !explained(self) || c == demotion.Slow && s.Demoted.Of(self) {
			t := trouble.BadDisk(int32(self), d.Path, c, ms)
			if !n.cfg.Broker {
				t = trouble.BadControllerDisk(int32(self), d.Path, c, ms)
			} else if c == demotion.Slow {
				t.Text += trouble.DescribeWrites(d.KiBPerSecond) + n.health.busiest.result.Load().Describe()
			}
			list = append(list, t)
		}
	}
	for _, l := range s.Report.Links {
		c, ms := s.Thresholds.Classify(l.Waits, s.Report.LateMs)
		if c != demotion.Normal && !explained(self) && !explained(l.To) {
			list = append(list, trouble.BadLink(int32(self), int32(l.To), c, ms))
		}
	}
	return list
}
