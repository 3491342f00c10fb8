package trouble

import (
	"fmt"

	"odradek/core/demotion"
)

// DemotionPage explains slow and stalled brokers.
const DemotionPage = "docs/operations/demotion.md"

const badWaits = DemotionPage + "#if-no-broker-is-demoted"

// Demoted returns the problem of a broker that the controller has demoted.
func Demoted(id int32, reason string) Trouble {
	return Trouble{Urgency: Soon, Broker: id, Key: demotedKey(id), Next: DemotionPage + "#if-a-broker-is-demoted",
		Text: fmt.Sprintf("broker %d is demoted: %s", id, reason)}
}

func demotedKey(id int32) string { return fmt.Sprint("demoted ", id) }

// IsDemotion reports whether t is a result of Demoted.
func (t *Trouble) IsDemotion() bool { return t.Key == demotedKey(t.Broker) }

// InMaintenance returns the notice about a broker for which broker.demoted is set.
func InMaintenance(id int32) Trouble {
	return Trouble{Urgency: Watch, Broker: id, Key: fmt.Sprint("maintenance ", id),
		Text:   fmt.Sprintf("broker %d is demoted for maintenance", id),
		Effect: "it leads a partition only if no other replica can", Next: fmt.Sprint("odradek broker promote ", id)}
}

// Withdrawn returns the problem of a broker that sends its clients to other brokers.
func Withdrawn(id int32, reason string) Trouble {
	return Trouble{Urgency: Soon, Broker: id, Key: fmt.Sprint("withdrawn ", id),
		Text: fmt.Sprintf("broker %d disconnects its clients: %s", id, reason),
		Next: DemotionPage + "#if-a-broker-is-demoted"}
}

// BadDisk returns the problem of a slow or stalled log directory that has caused no demotion.
func BadDisk(id int32, path string, c demotion.Condition, ms int32) Trouble {
	t := Trouble{Urgency: Watch, Broker: id, Key: fmt.Sprint("disk-wait ", id, " ", path), Next: badWaits,
		Text:   fmt.Sprintf("the log directory %s of broker %d %s", path, id, c.Describe(ms)),
		Effect: "writes to its partitions wait for it"}
	if c == demotion.Stalled {
		t.Urgency = Now
	}
	return t
}

// BadLink returns the problem of a slow or stalled link between brokers that has caused no demotion.
func BadLink(from, to int32, c demotion.Condition, ms int32) Trouble {
	t := Trouble{Urgency: Watch, Broker: from, Key: fmt.Sprint("peer-wait ", from, to), Next: badWaits,
		Text:   fmt.Sprintf("the link from broker %d to broker %d %s", from, to, c.Describe(ms)),
		Effect: fmt.Sprintf("replication from broker %d waits for it", to)}
	if c == demotion.Stalled {
		t.Urgency = Soon
	}
	return t
}
