package trouble

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/controller/demotion"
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

// IsDemotedIn reports whether a broker's response says that it is demoted, by the controller or for maintenance.
func IsDemotedIn(resp *kmsg.DescribeLogDirsResponse, id int32) bool {
	return slices.ContainsFunc(ReportedIn(resp, id), func(t Trouble) bool {
		return t.Key == demotedKey(id) || t.Key == InMaintenance(id).Key
	})
}

// Load is the traffic of one topic on one broker, in bytes per second and including replication.
type Load struct {
	Topic   string
	In, Out float64
}

// Describe returns a clause that names a broker's busiest topic. It returns "" for nil.
func (l *Load) Describe() string {
	if l == nil {
		return ""
	}
	return fmt.Sprintf("; the broker's busiest topic is %s (%.1f MB/s in, %.1f MB/s out)", l.Topic, l.In/1e6, l.Out/1e6)
}

// DescribeWrites returns a clause for a slow disk that writes enough to be at a bandwidth limit, or "".
func DescribeWrites(kibPerSecond int32) string {
	if mb := float64(kibPerSecond) * 1024 / 1e6; mb >= 0.1 {
		return fmt.Sprintf(" while it writes %.1f MB/s, which may be its limit", mb)
	}
	return ""
}

// Overloaded returns the problem of a slow broker that the controller does not demote. busiest may be nil.
func Overloaded(id int32, reason string, busiest *Load) Trouble {
	return Trouble{Urgency: Watch, Broker: id, Key: fmt.Sprint("overloaded ", id),
		Text:   fmt.Sprintf("broker %d is overloaded: %s%s", id, reason, busiest.Describe()),
		Effect: "its partitions are slow, and a demotion would not help",
		Next:   DemotionPage + "#if-a-broker-is-overloaded"}
}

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

// BadControllerDisk is like BadDisk for a node without a broker.
func BadControllerDisk(id int32, path string, c demotion.Condition, ms int32) Trouble {
	t := BadDisk(id, path, c, ms)
	t.Text = fmt.Sprintf("the metadata log directory %s of controller %d %s", path, id, c.Describe(ms))
	t.Effect = "metadata changes depend on the other controllers"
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
