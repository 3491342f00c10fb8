package env

import (
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/controller"
	"odradek/core/record"
)

// LaneTimeout returns how long a request on a connection waits for data from the other node.
func LaneTimeout(cfg *config.Node, lane contract.Lane) config.Timeout {
	t := &cfg.Timeouts
	switch lane {
	case contract.LaneHeartbeat: // the session must survive two consecutive lost heartbeats
		ms := min(int32(cfg.Replication.SessionMs/3), t.Controller.MaxMs)
		return config.Timeout{FirstMs: ms, MaxMs: ms}
	case contract.LaneQuorum:
		return t.Quorum
	case contract.LaneControl:
		return t.Controller
	case contract.LaneForward:
		// The controller does not respond until the change is committed, and a retry would fail because the topic
		// already exists. If the controller dies, the request is canceled when another one is elected.
		return config.Timeout{FirstMs: t.Controller.MaxMs, MaxMs: t.Controller.MaxMs}
	case contract.LaneVerify, contract.LaneMarkers, contract.LaneShare, contract.LaneDeadLetters, contract.LaneProbe:
		return t.Broker
	}
	return t.Replica
}

// LaneTimeoutMaxMs returns the limit up to which a connection doubles the timeouts of its requests. It is 0 for
// forwarded requests, whose timeouts are never longer than the client's.
func LaneTimeoutMaxMs(cfg *config.Node, lane contract.Lane) int64 {
	if lane == contract.LaneForward {
		return 0
	}
	return int64(LaneTimeout(cfg, lane).MaxMs)
}

// HeartbeatLane returns the Lane for heartbeats to a controller. Local requests use no connection, so they do not need
// a separate one.
func (e *Env) HeartbeatLane(controller record.NodeID) contract.Lane {
	if controller == e.Self {
		return contract.LaneControl
	}
	return contract.LaneHeartbeat
}

// CommitWaitMs returns how long the active controller delays a response until its records are committed. For a request
// from another node, the delay is at least the configured timeout of requests to the controller.
func (e *Env) CommitWaitMs(o *controller.Operation, body kmsg.Request) int32 {
	if o.Forwarded {
		return o.TimeoutMs(body)
	}
	return max(o.TimeoutMs(body), e.Config.Timeouts.Controller.FirstMs)
}

// fetchMarginMs is the least time that a fetch waits beyond its max_wait_ms.
const fetchMarginMs = 500

// callTimeoutMs returns the timeout of a request's first attempt. A fetch never times out while
// the leader may still be waiting for records.
func (e *Env) callTimeoutMs(lane contract.Lane, body kmsg.Request) int32 {
	ms := LaneTimeout(e.Config, lane).FirstMs
	if fetch, ok := body.(*kmsg.FetchRequest); ok {
		return max(ms, min(fetch.MaxWaitMillis, math.MaxInt32-fetchMarginMs)+fetchMarginMs)
	}
	return ms
}
