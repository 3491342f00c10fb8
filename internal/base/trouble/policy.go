package trouble

import (
	"fmt"
	"strings"
)

// maxPolicyTopics is the number of topics that a notice names.
const maxPolicyTopics = 50

// BreaksPolicy returns the notice about the existing topics that break one rule of the topic policy.
func BreaksPolicy(rule string, topics []string) Trouble {
	names := strings.Join(topics[:min(len(topics), maxPolicyTopics)], ", ")
	if more := len(topics) - maxPolicyTopics; more > 0 {
		names += fmt.Sprintf(" and %d more", more)
	}
	return Trouble{Urgency: Watch, Broker: -1, Key: "policy " + rule, Next: "docs/operations/topics.md#topic-policy",
		Text: fmt.Sprintf("the topic policy's rule %s is broken by %s: %s", rule, Plural(len(topics), "topic"), names)}
}
