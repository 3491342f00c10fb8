package trouble

import (
	"fmt"
	"time"
)

const clockSection = Page + "#clocks-disagree"

// WrongClock returns the problem of a node whose clock is ahead of the majority's, or behind it if ahead is negative.
func WrongClock(id int32, ahead time.Duration) Trouble {
	direction := "ahead of"
	if ahead < 0 {
		direction = "behind"
	}
	amount := Plural(int(ahead.Abs().Round(time.Minute)/time.Minute), "minute")
	if hours := int(ahead.Abs().Round(time.Hour) / time.Hour); hours >= 48 {
		amount = Plural((hours+12)/24, "day")
	} else if hours >= 2 {
		amount = Plural(hours, "hour")
	}
	// Broker stays unset, because this does not explain the broker's other findings.
	return Trouble{Urgency: Soon, Broker: -1, Key: fmt.Sprint("clock ", id), Next: clockSection,
		Text:   fmt.Sprintf("the clock of node %d is %s %s the other nodes' clocks", id, amount, direction),
		Effect: "deletion by time is paused on that node until you synchronize its clock"}
}

// DisputedClock returns the problem of a broker in a cluster in which no majority of the clocks agrees.
func DisputedClock(id int32, shows time.Time) Trouble {
	return Trouble{Urgency: Soon, Broker: -1, Key: fmt.Sprint("clock ", id), Next: clockSection,
		Text: fmt.Sprintf("the nodes' clocks disagree, and that of node %d shows %s", id,
			shows.UTC().Format(time.RFC3339)),
		Effect: "deletion by time is paused on that node until you synchronize the clocks"}
}

// UncheckedClock returns the problem of a broker that has found no other clock to compare its own with.
func UncheckedClock(id int32) Trouble {
	return Trouble{Urgency: Soon, Broker: -1, Key: fmt.Sprint("clock ", id), Next: clockSection,
		Text:   fmt.Sprintf("no other node has confirmed the clock of node %d", id),
		Effect: "deletion by time is paused on that node until you start or unregister the other brokers"}
}
