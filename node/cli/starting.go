package cli

import (
	"sync/atomic"

	"odradek/node/admin"
	"odradek/node/runtime"
)

// startupStatus reports what a starting node is waiting for.
type startupStatus struct{ waits atomic.Pointer[func() string] }

// watchStart subscribes to the node's startup status, and passes it to the admin listener.
func watchStart(o *runtime.Options, adm *admin.Server) *startupStatus {
	s := new(startupStatus)
	adm.Waits(s.text)
	o.Starting = func(waits func() string) { s.waits.Store(&waits) }
	return s
}

func (s *startupStatus) text() string {
	if waits := s.waits.Load(); waits != nil {
		return (*waits)()
	}
	return "the node is starting"
}
