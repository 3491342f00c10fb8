package trouble

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// ConfigSection explains what to do about dynamic properties that a broker cannot apply.
const ConfigSection = "docs/operations/dynamic-configuration.md#if-a-change-cannot-be-applied"

// configFailureTag is the tagged field of a DescribeLogDirs response that holds the text of ConfigNotApplied.
const configFailureTag = 10_033

// ConfigNotApplied returns the problem of a broker that cannot apply all of its stored dynamic configuration.
func ConfigNotApplied(id int32, reason string) Trouble {
	return configFailure(id, fmt.Sprintf("broker %d cannot apply its dynamic configuration: %s", id, reason))
}

func configFailure(id int32, text string) Trouble {
	// Broker stays unset, because this does not explain the broker's other findings.
	return Trouble{Urgency: Soon, Broker: -1, Key: fmt.Sprint("dynamic-config ", id), Next: ConfigSection, Text: text,
		Effect: "the previous settings stay in force"}
}

// SetConfigFailure adds the result of ConfigNotApplied to a broker's response.
func SetConfigFailure(resp *kmsg.DescribeLogDirsResponse, t *Trouble) {
	resp.UnknownTags.Set(configFailureTag, []byte(t.Text))
}

// ConfigFailureIn returns what SetConfigFailure added to the response of a broker, or nil.
func ConfigFailureIn(resp *kmsg.DescribeLogDirsResponse, id int32) (t *Trouble) {
	resp.UnknownTags.Each(func(tag uint32, data []byte) {
		if tag == configFailureTag {
			t = new(configFailure(id, string(data)))
		}
	})
	return t
}
