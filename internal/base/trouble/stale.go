package trouble

import (
	"fmt"
	"time"
)

// Restore and Voters link to the sections about nodes with outdated data and about controllers that
// cannot vote.
const (
	Restore = RecoveryPage + "#node-has-outdated-data"
	Voters  = RecoveryPage + "#controller-cannot-vote"
)

// truncationAlertPeriod is how long a truncation of committed records makes the cluster unhealthy. After that it is
// only a notice, so that it does not block a rolling upgrade forever.
const truncationAlertPeriod = time.Hour

// CannotVote returns the problem of a controller that is or should be a voter, but does not vote.
func CannotVote(id int32, why string) Trouble {
	return Trouble{Urgency: Soon, Broker: -1, Key: fmt.Sprint("controller ", id), Next: Voters,
		Text:   fmt.Sprintf("controller %d cannot vote: %s", id, why),
		Effect: "the quorum can tolerate one controller failure less than usual"}
}

// Diverged returns the problem of a node that has committed metadata which the active controller lacks.
func Diverged(id int32) Trouble {
	return Trouble{Urgency: Now, Broker: id, Key: fmt.Sprint("metadata ", id), Next: Restore,
		Text:   fmt.Sprintf("node %d has committed metadata that the active controller lacks", id),
		Effect: "the node does not follow that controller; see metadata-conflict in the node's log"}
}

// Truncated returns the problem of a broker that has truncated committed records because a leader lacked them.
func Truncated(broker int32, offsets int64, latest string, at, now time.Time) Trouble {
	t := Trouble{Urgency: Soon, Broker: -1, Key: fmt.Sprint("truncated ", broker), Next: Restore, Since: at,
		Text: fmt.Sprintf("broker %d has truncated %s that the leader lacked, most recently in %s", broker,
			Plural(int(offsets), "committed offset"), latest), Effect: "acknowledged records are lost"}
	if now.Sub(at) > truncationAlertPeriod {
		t.Urgency = Watch
	}
	return t
}

// KeepsCommitted returns the problem of a broker that declines to truncate committed records which a leader lacks.
// example is one of the partitions, or empty.
func KeepsCommitted(broker int32, example string) Trouble {
	partition := example
	if example != "" {
		example = ", for example in " + example
	}
	return Trouble{Urgency: Now, Broker: broker, Key: fmt.Sprint("keeps ", broker), Next: Restore,
		Text:      fmt.Sprintf("broker %d has committed records that a leader lacks%s", broker, example),
		Effect:    "the broker keeps these records and does not follow the leader; consumers cannot read them",
		Partition: partition}
}
