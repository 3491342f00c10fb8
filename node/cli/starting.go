package cli

import (
	"sync/atomic"

	"odradek/node/admin"
	"odradek/node/runtime"
)

// starting tracks what a node that is not ready is waiting for.
type starting struct{ waits atomic.Pointer[func() string] }

// watchStart subscribes to the node's startup status, and passes it to the admin listener.
func watchStart(o *runtime.Options, adm *admin.Server) *starting {
	s := new(starting)
	adm.Waits(s.text)
	o.Starting = func(waits func() string) { s.waits.Store(&waits) }
	return s
}

func (s *starting) text() string {
	if waits := s.waits.Load(); waits != nil {
		return (*waits)()
	}
	return "the node is starting"
}
