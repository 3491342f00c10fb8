package share

import (
	"odradek/clientlib/proto"
	"odradek/sim/clock"
	"odradek/sim/mark"
)

// startLateWrites repeats earlier Write and Initialize requests at the share coordinator. A request
// that timed out can arrive after its retry and after later writes, but network faults rarely cause that.
func (q *shareWorkload) startLateWrites() {
	s := &script{}
	s.launch(q, "latewrites", proto.Config{}, s)
	var step func()
	wait := func(*proto.Completion) { s.after(600*clock.Millisecond, step) }
	step = func() {
		writes := q.w.Shares.StoredWrites
		if lost := q.w.Shares.LostWrites; len(lost) > 0 && s.oneIn(2) {
			writes = lost
		}
		switch {
		case !q.inFaultPhase():
			s.Kill()
		case len(writes) == 0:
			wait(nil)
		default:
			call := writes[len(writes)-1-s.Random().IntN(min(len(writes), 6))]
			q.w.Reach(mark.ShareLateWrite)
			s.call(proto.Operation{Request: call.Body, Target: proto.Broker(int32(call.Node)), OneTry: true}, wait)
		}
	}
	wait(nil)
}
