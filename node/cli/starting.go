package cli

import (
	"sync/atomic"

	"odradek/node/admin"
	"odradek/node/runtime"
)

// starting knows what a node waits for that does not serve yet.
type starting struct{ waits atomic.Pointer[func() string] }

// watchStart has a node tell it.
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
