package cluster

import "odradek/core/contract"

// This file gives the reference model its input about requests that change the metadata.

// adminModel is the part of that input that all nodes share.
type adminModel struct{}

// start runs before a process passes its first metadata image to the model.
func (m *adminModel) start(*Node) {}

// step runs after each event of a core.
func (m *adminModel) step(*Node, *contract.Event) {}

// request runs before the model receives a request.
func (m *adminModel) request(*serverConn) {}

// respond runs before the model checks a response.
func (m *adminModel) respond(*serverConn) {}
