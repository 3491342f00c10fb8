package controller

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestOverloadExtendsASession(t *testing.T) {
	for _, c := range []struct{ brokerMs, controllerMs, sessionMs int64 }{
		{0, 0, 1500}, {2000, 0, 3500}, {1000, 3000, 4500}, {60_000, 0, 9000},
	} {
		w := newWorld(t, true)
		w.up(1, 2)
		w.s.GraceMs = c.controllerMs
		resp := w.heartbeat(2, func(q *kmsg.BrokerHeartbeatRequest) { ReportGrace(&q.UnknownTags, c.brokerMs) })
		if got := ReadGrace(&resp.UnknownTags); got != c.controllerMs {
			t.Errorf("%+v: the controller reports %d ms", c, got)
		}
		w.s.Now += c.sessionMs*1_000_000 - 1
		w.heartbeat(1, nil)
		_, early := w.s.Silent(w.img)
		w.s.Now++
		if _, expired := w.s.Silent(w.img); early || !expired {
			t.Errorf("%+v: the session has expired before its end: %t, at its end: %t", c, early, expired)
		}
	}
}
