package trouble

import (
	"fmt"
	"time"
)

// Chapters about restored nodes and about voters.
const (
	Restore = Page + "#node-has-outdated-data"
	Voters  = Page + "#controller-cannot-vote"
)

// truncationAlarm is for how long a truncation of committed records makes the cluster unhealthy.
// After that it is a notice, so that it does not block a rolling upgrade for good.
const truncationAlarm = time.Hour

// CannotVote is a controller that the quorum counts on, or should, and that does not vote.
func CannotVote(id int32, why string) Trouble {
	return Trouble{Urgency: Soon, Broker: -1, Key: fmt.Sprint("controller ", id), Next: Voters,
		Text:   fmt.Sprintf("controller %d cannot vote: %s", id, why),
		Effect: "the quorum can tolerate one controller failure less than usual"}
}

// Diverged is a node whose committed metadata the active controller lacks.
func Diverged(id int32) Trouble {
	return Trouble{Urgency: Now, Broker: id, Key: fmt.Sprint("metadata ", id), Next: Restore,
		Text:   fmt.Sprintf("node %d has committed metadata that the active controller lacks", id),
		Effect: "the node does not follow that controller; see metadata-conflict in the node's log"}
}

// Truncated is a broker that has removed committed records because a leader lacked them.
func Truncated(broker int32, offsets int64, latest string, at, now time.Time) Trouble {
	t := Trouble{Urgency: Soon, Broker: -1, Key: fmt.Sprint("truncated ", broker), Next: Restore, Since: at,
		Text: fmt.Sprintf("broker %d has truncated %s that the leader lacked, most recently in %s", broker,
			Plural(int(offsets), "committed offset"), latest), Effect: "acknowledged records are lost"}
	if now.Sub(at) > truncationAlarm {
		t.Urgency = Watch
	}
	return t
}

// KeepsCommitted is a broker that refuses to remove committed records that a leader lacks.
// example is one of the partitions, or empty.
func KeepsCommitted(broker int32, example string) Trouble {
	if example != "" {
		example = ", for example in " + example
	}
	return Trouble{Urgency: Now, Broker: broker, Key: fmt.Sprint("keeps ", broker), Next: Restore,
		Text:   fmt.Sprintf("broker %d has committed records that a leader lacks%s", broker, example),
		Effect: "the broker keeps these records and does not follow the leader; consumers cannot read them"}
}
