package cluster

import "odradek/core/contract"

// This file gives the reference model its input about partition logs, producers and transactions.

// logModel is the part of that input that all nodes share.
type logModel struct{}

// start runs before a process passes its first metadata image to the model.
func (m *logModel) start(*Node) {}

// step runs after each event of a core.
func (m *logModel) step(*Node, *contract.Event) {}

// request runs before the model receives a request.
func (m *logModel) request(*serverConn) {}

// respond runs before the model checks a response.
func (m *logModel) respond(*serverConn) {}
