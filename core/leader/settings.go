package leader

import (
	"odradek/core/env"
	"odradek/core/partition"
	"odradek/core/replica"
)

// Configure brings a replica's settings in line with the committed image, and tells whom that lets
// go on.
//
// Invariant: whoever was answered that a config is changed finds it in force. The change is
// published before the answer, and what could acknowledge a record before the partition has had its
// turn among the local changes configures it first.
func (l *Leader) Configure(rep *replica.Replica) {
	var facts partition.Facts
	if l.replica.Configure(rep, &facts) {
		l.CompleteDelayed(rep, &facts)
	}
}

// configureEarly configures a leader whose turn may be some Steps away, or never come: a node that
// stops applies no local changes.
func (l *Leader) configureEarly(rep *replica.Replica) {
	if (len(l.replica.LocalChanges) > 0 || l.Stop != env.Serving) && rep.Leading() {
		l.Configure(rep)
	}
}
