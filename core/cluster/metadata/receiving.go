package metadata

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/cluster/quorum"
	"odradek/core/contract"
)

// OnReceiving handles the report that more bytes of the response to a request have arrived.
func (l *Log) OnReceiving(id contract.CallID) {
	call := l.PendingCall(id)
	if call == nil {
		return
	}
	switch call.Body.(type) {
	case *kmsg.FetchRequest, *kmsg.FetchSnapshotRequest:
		l.QuorumStep(func(q *quorum.Quorum, now int64, _ *quorum.Facts) { q.Receiving(now, call.To) })
	}
}

// SetGrace sets the grace period that extends the quorum's timeouts during an overload.
func (l *Log) SetGrace(ms int64) { l.Quorum.GraceMs = ms }
