package trouble

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// reportedTag is the tagged field of a DescribeLogDirs response that holds a JSON array of Trouble.
const reportedTag = 10_035

// Report adds problems that only the broker itself can detect to its response. Clients show them as they are, so a
// new kind of problem needs no new client.
func Report(resp *kmsg.DescribeLogDirsResponse, list []Trouble) {
	if data, err := json.Marshal(list); err == nil && len(list) > 0 {
		resp.UnknownTags.Set(reportedTag, data)
	}
}

// ReportedIn returns what Report added to the response of a broker.
func ReportedIn(resp *kmsg.DescribeLogDirsResponse, id int32) (list []Trouble) {
	resp.UnknownTags.Each(func(tag uint32, data []byte) {
		if tag == reportedTag && json.Unmarshal(data, &list) != nil {
			list = []Trouble{{Urgency: Soon, Broker: -1, Key: fmt.Sprint("unreadable ", id),
				Text: fmt.Sprintf("broker %d reports a problem that this client cannot decode", id),
				Next: "read the broker's log, or use a client of the broker's release"}}
		}
	})
	for i := range list {
		list[i].Urgency = min(max(list[i].Urgency, Now), Watch)
	}
	return list
}

// DelaysProducers returns the problem of a broker that has no memory for the state of further producers.
func DelaysProducers(id int32) Trouble {
	return Trouble{Urgency: Now, Broker: -1, Key: fmt.Sprint("producer-state ", id),
		Text:   fmt.Sprintf("broker %d has reached its limit of producer state", id),
		Effect: "new producers must retry until idle ones are evicted",
		Next:   "docs/operations/sizing.md#producer-state"}
}

// GroupsFull returns the problem of a broker whose memory for groups is used up. rejected describes a client whose new
// groups the broker rejects, and is empty if there is none.
func GroupsFull(id int32, rejected string) Trouble {
	t := Trouble{Urgency: Watch, Broker: -1, Key: fmt.Sprint("group-memory ", id),
		Text:   fmt.Sprintf("broker %d has used up its memory for groups, offsets and transactional IDs", id),
		Effect: "each client can create only a limited number of new ones",
		Next:   "docs/operations/sizing.md#groups-and-committed-offsets"}
	if rejected != "" {
		t.Urgency, t.Effect = Now, "the broker rejects new ones of "+rejected
	}
	return t
}

// MissingInternalTopic returns the problem that the topic of a coordinator cannot be created.
func MissingInternalTopic(topic, reason, effect string) Trouble {
	return Trouble{Urgency: Now, Broker: -1, Key: "missing " + topic,
		Text:   fmt.Sprintf("%s cannot be created: %s", topic, strings.TrimSuffix(reason, ".")),
		Effect: effect, Next: Page + "#an-internal-topic-cannot-be-created"}
}

// RefusesConnections returns the problem of a broker whose memory or descriptors for connections are used up.
func RefusesConnections(id int32, client string) Trouble {
	return Trouble{Urgency: Now, Broker: -1, Key: fmt.Sprint("connection-memory ", id),
		Text:   fmt.Sprintf("broker %d has used up its memory or file descriptors for connections", id),
		Effect: "the broker rejects new connections; the most are open from " + client,
		Next:   "docs/operations/sizing.md#connections"}
}
