package config

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// These dynamic properties define the topic policy.
const (
	PolicyExemptKey = "topic.policy.exempt.pattern"
	PolicyNameKey   = "topic.policy.name.pattern"
	PolicyRulesKey  = "topic.policy.rules"
)

// A rule can bound these two numbers in addition to the topic properties.
const (
	partitionsSubject = "partitions"
	replicasSubject   = "replication.factor"
)

// maxPolicyBytes limits each property of the topic policy.
const maxPolicyBytes = 4096

// TopicPolicy holds the bounds that an operator has set on topics. A nil policy allows everything.
type TopicPolicy struct {
	node         *Node
	namePattern  string
	name, exempt *regexp.Regexp // nil if not set
	rules        []policyRule
}

// TopicShape is the part of a topic that a policy restricts.
type TopicShape struct {
	Name                 string
	Partitions, Replicas int
	Configs              []Entry // the topic's own properties
}

// Violation is a rule that a topic breaks.
type Violation struct {
	Rule   string // such as partitions<=100
	Actual string // such as partitions=200; empty for the rule about names
}

// TopicPolicy returns the current policy, or nil if there is none.
func (n *Node) TopicPolicy() *TopicPolicy {
	v := n.liveValues()
	if v.text(PolicyNameKey) == "" && v.text(PolicyRulesKey) == "" {
		return nil
	}
	// Key.Check has validated all three values.
	p := &TopicPolicy{node: n, namePattern: v.text(PolicyNameKey)}
	p.name, _ = parseNamePattern(p.namePattern)
	p.exempt, _ = parseNamePattern(v.text(PolicyExemptKey))
	p.rules, _ = parsePolicyRules(v.text(PolicyRulesKey))
	return p
}

// Violations returns the rules that a topic breaks. Rules apply to effective values, which include broker defaults.
func (p *TopicPolicy) Violations(t TopicShape) (list []Violation) {
	if p == nil || InternalTopic(t.Name) || t.Name == p.node.Registry.Topic ||
		p.exempt != nil && p.exempt.MatchString(t.Name) {
		return nil
	}
	if p.name != nil && !p.name.MatchString(t.Name) {
		list = append(list, Violation{Rule: PolicyNameKey + "=" + p.namePattern})
	}
	for _, r := range p.rules {
		if value := p.valueOf(t, r.key.Name); !r.allows(value) {
			if isUnlimited(r.key, value) {
				value += " (unlimited)"
			}
			list = append(list, Violation{Rule: r.text, Actual: r.key.Name + "=" + value})
		}
	}
	return list
}

// valueOf returns the effective value of a rule's subject.
func (p *TopicPolicy) valueOf(t TopicShape, subject string) string {
	switch subject {
	case partitionsSubject:
		return strconv.Itoa(t.Partitions)
	case replicasSubject:
		return strconv.Itoa(t.Replicas)
	case "segment.bytes":
		if override := p.valueOf(t, "internal.segment.bytes"); override != "" {
			return override
		}
	}
	k, _ := Find(TopicKeys, subject)
	value := p.node.topicDefaults.text(subject)
	if subject == MinInsync {
		value = strconv.Itoa(p.node.Topic.MinInsyncFor(t.Replicas))
	}
	for _, e := range t.Configs { // a request can repeat a property, and the last value counts
		if e.Key == subject && k.checkStored(e.Value) == nil {
			value = k.Read(e.Value)
		}
	}
	if overall, isLocal := strings.CutPrefix(subject, "local."); isLocal && value == "-2" {
		return p.valueOf(t, overall)
	}
	return value
}

func isPolicyKey(key string) bool { return strings.HasPrefix(key, "topic.policy.") }

// checkPolicyValue validates a value if the property belongs to the topic policy.
func checkPolicyValue(key, value string) (err error) {
	switch {
	case !isPolicyKey(key):
	case len(value) > maxPolicyBytes:
		err = fmt.Errorf("the value has %d bytes, but the limit is %d", len(value), maxPolicyBytes)
	case key == PolicyRulesKey:
		_, err = parsePolicyRules(value)
	default:
		_, err = parseNamePattern(value)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", key, err)
	}
	return nil
}

// mistakenPattern matches what was probably meant as a wildcard, a list or a prefix, and text that no topic name has.
var mistakenPattern = regexp.MustCompile(`(?:^|[^\\])[\w-]\*|,[^\d}]|[\s"'/]|(?:[-_]|\\\.)$`)

// parseNamePattern compiles a regular expression that must match a whole topic name.
func parseNamePattern(pattern string) (*regexp.Regexp, error) {
	const form = "expected a regular expression (RE2) for the whole name, such as orders-.*|payments-.*"
	if pattern == "" {
		return nil, nil
	}
	if _, err := regexp.Compile(pattern); err != nil {
		return nil, fmt.Errorf("%w; %s", err, form)
	}
	if mistakenPattern.MatchString(pattern) {
		return nil, fmt.Errorf("%q looks like a wildcard, a list or a prefix, or has a space, slash or quote; %s",
			pattern, form)
	}
	return regexp.Compile("^(?:" + pattern + ")$")
}
