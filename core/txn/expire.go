package txn

import (
	"odradek/core/coordinator"
)

const idsPerStep = 256

// expiryDue checks a limited number of transactional IDs for expiration, and reschedules itself immediately if more
// remain.
func (s *Shard) expiryDue(in *coordinator.In, out *coordinator.Out) {
	next := func(at int64) { out.Timers = append(out.Timers, coordinator.Timer{ID: timerExpiry, At: at}) }
	if in.Refused != errNone {
		next(in.Mono + retryMs*millisecond)
		return
	}
	expirationMs := in.Config.Transactions.ExpirationMs
	now := in.WallForExpiry(expirationMs)
	more := coordinator.Sweep(&s.order, &s.sweep, s.config.Limits.Of(idsPerStep), func(t *transaction) {
		in.Whose = t.id
		if t.state == Ongoing || t.state.decided() || int64(now-t.updated) < expirationMs {
			return
		}
		out.Write(coordinator.Write{Scope: t.scope, Producer: coordinator.NoProducer,
			Pairs: []coordinator.Pair{{Key: keyOf(t.id)}}})
	})
	if more {
		next(in.Mono + soon)
		return
	}
	next(in.Mono + s.config.ExpiryCheckMs*millisecond)
}
