package tiered

import (
	"odradek/core/base/prng"
	"odradek/core/record"
	"odradek/sim/clock"
	"odradek/sim/workload"
)

const (
	millisecond = clock.Millisecond
	second      = clock.Second
)

// script is a client or an operator of this workload.
type script struct {
	*workload.Script
	w    *workload.Driver
	name string
	rng  *prng.Source
}

func launch(w *workload.Driver, rng *prng.Source, name string, body func(*script)) {
	w.LaunchScript(rng, name, func(s *workload.Script) { body(&script{s, w, name, s.Random()}) })
}

func (s *script) now() int64 { return int64(s.w.Now) }

func (s *script) wall() record.UnixMillis { return trueTime(s.w.World) }
