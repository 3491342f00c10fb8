package contract

import "odradek/core/record"

// LaneHeartbeat carries only a broker's heartbeats, so that a slow request cannot make the broker's session expire.
// Recordings store Lane values, and 0 was the only unused value for connections to controllers.
const LaneHeartbeat Lane = 0

// WrongNode is the Reason of an Answered event without a response when a different node listens at the request's
// address.
const WrongNode = "wrong node"

// Cancel asks the runtime to stop waiting for a request to another node. The request still ends with exactly one
// Answered event, which has no response unless one had already arrived. The other node may or may not have carried out
// the request. The runtime handles a Step's Cancels after its Calls.
type Cancel struct {
	ID   CallID
	Node record.NodeID
	Lane Lane
}

func (c *Cancel) print(l *line) {
	l.word("Cancel")
	l.num("call", int64(c.ID))
	l.word("\n")
}

func (ev *Event) receiving(l *line) {
	l.word("Receiving")
	l.num("call", int64(ev.Call))
}
