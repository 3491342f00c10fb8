package runtime

import (
	"strings"
	"time"

	"odradek/core/api"
	"odradek/core/contract"
)

const (
	slowStep   = 100 * time.Millisecond // a longer step is logged
	stepWindow = time.Minute
)

// stepTimes holds the longest steps of the current and the previous window. Only the goroutine that runs the core
// uses it.
type stepTimes struct {
	current, previous time.Duration
	windowEnd         contract.Instant
}

// observe records a step that ended at a time.
func (s *stepTimes) observe(took time.Duration, end contract.Instant) {
	if end >= s.windowEnd {
		s.previous = s.current
		if time.Duration(end-s.windowEnd) >= stepWindow {
			s.previous = 0
		}
		s.current, s.windowEnd = 0, end+contract.Instant(stepWindow)
	}
	s.current = max(s.current, took)
}

// longest returns the longest step of the last one to two minutes.
func (s *stepTimes) longest() time.Duration { return max(s.current, s.previous) }

// endStep records the duration of the step for an event, and returns the current time. A nil event stands for the
// execution of a turn's effects, for which the next step waits too.
func (n *Node) endStep(ev *contract.Event, began contract.Instant) contract.Now {
	now := n.now()
	took := time.Duration(now.Mono - began)
	n.stepTimes.observe(took, now.Mono)
	switch {
	case took < slowStep:
	case ev == nil:
		n.log.Info("slow-step", "ms", took.Milliseconds(), "event", "effects")
	case ev.Kind == contract.EvRequest:
		n.log.Info("slow-step", "ms", took.Milliseconds(), "event", "Request", "request", ev.Request.Key.String(),
			"client", ev.Request.ClientID)
	case ev.Kind == contract.EvAnswered && ev.Answer != nil:
		n.log.Info("slow-step", "ms", took.Milliseconds(), "event", "Answered",
			"request", api.Key(ev.Answer.Key()).String())
	default:
		kind, _, _ := strings.Cut(string(ev.Brief(nil)), " ")
		n.log.Info("slow-step", "ms", took.Milliseconds(), "event", kind)
	}
	return now
}
