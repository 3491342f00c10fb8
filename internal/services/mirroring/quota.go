package mirroring

import "github.com/twmb/franz-go/pkg/kmsg"

// quotaReportTime is how long a quota stays in the status after a throttle has ended. A broker does not throttle every
// response to a client that is at its quota.
const quotaReportTime = 10 * second

// quotaDelays holds, for each Side, the time until which the status names its quota.
type quotaDelays [2]int64

func (q *quotaDelays) observe(now int64, side Side, resp kmsg.Response) {
	if r, ok := resp.(kmsg.ThrottleResponse); ok {
		if ms, _ := r.Throttle(); ms > 0 {
			q[side] = max(q[side], now+int64(ms)*millisecond+quotaReportTime)
		}
	}
}

// describe returns the cause of a current delay, or "".
func (q *quotaDelays) describe(now int64) string {
	switch {
	case now < q[Source]:
		return "a quota of the source throttles the mirror: raise it for the mirror's user or client ID"
	case now < q[Local]:
		return "a quota of this cluster throttles the mirror: raise it for the client ID odradek-mirror"
	}
	return ""
}
