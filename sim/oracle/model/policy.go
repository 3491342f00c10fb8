package model

import (
	"math"
	"regexp"
	"strconv"
	"strings"
)

// policyValues maps the subjects of a topic policy's rules to a topic's values.
type policyValues map[string]string

// effective returns the values of the topic properties that simulated policies restrict.
func (r *ruling) effective(own map[string]string) policyValues {
	values := policyValues{}
	for _, name := range []string{"retention.ms", "max.message.bytes", "cleanup.policy"} {
		values[name] = r.topicValue(own, name)
	}
	return values
}

func counted(subject string, n int) policyValues { return policyValues{subject: strconv.Itoa(n)} }

// breaksPolicy reports whether a topic gets a value that the controller's static topic policy forbids. was is nil for
// a new topic.
func (r *ruling) breaksPolicy(topic string, was, is policyValues) bool {
	static := r.decision.Node.Admin.Static
	matches := func(key string) bool { return regexp.MustCompile("^(" + static[key] + ")$").MatchString(topic) }
	if static["topic.policy.rules"] == "" || matches("topic.policy.exempt.pattern") {
		return false
	}
	for rule := range strings.SplitSeq(static["topic.policy.rules"], ",") {
		left, bound, _ := strings.Cut(rule, "=")
		subject := strings.TrimRight(left, "<>")
		value, affected := is[subject]
		if old, had := was[subject]; affected && (!had || old != value) && !meets(value, left[len(subject):], bound) {
			return true
		}
	}
	return was == nil && !matches("topic.policy.name.pattern")
}

func meets(value, comparison, bound string) bool {
	n, _ := strconv.Atoi(value)
	limit, _ := strconv.Atoi(bound)
	if n == -1 { // unlimited retention
		n = math.MaxInt
	}
	switch comparison {
	case "<":
		return n <= limit
	case ">":
		return n >= limit
	}
	return value == bound
}
