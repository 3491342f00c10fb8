package leader

import (
	"odradek/core/env"
	"odradek/core/replica"
	"odradek/core/replica/partition"
)

// Configure applies the committed configuration to a replica, and completes the requests that this unblocks.
//
// Invariant: a configuration change is in effect once the client has received the response. The change is published
// before the response is sent. Any code that could acknowledge a record before the queued change is applied calls
// Configure first.
func (l *Leader) Configure(rep *replica.Replica) {
	var facts partition.Facts
	if l.replica.Configure(rep, &facts) {
		l.CompleteDelayed(rep, &facts)
	}
}

// configureEarly configures a leader ahead of the queue of local changes. The queue may take several Steps, and it is
// not processed during shutdown.
func (l *Leader) configureEarly(rep *replica.Replica) {
	if (len(l.replica.LocalChanges) > 0 || l.Stop != env.Serving) && rep.Leading() {
		l.Configure(rep)
	}
}
