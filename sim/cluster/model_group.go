package cluster

import "odradek/core/contract"

// This file gives the reference model its input about consumer, share and streams groups.

// groupModel is the part of that input that all nodes share.
type groupModel struct{}

// start runs before a process passes its first metadata image to the model.
func (m *groupModel) start(*Node) {}

// step runs after each event of a core.
func (m *groupModel) step(*Node, *contract.Event) {}

// request runs before the model receives a request.
func (m *groupModel) request(*serverConn) {}

// respond runs before the model checks a response.
func (m *groupModel) respond(*serverConn) {}
