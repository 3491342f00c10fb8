package config

import (
	"fmt"
	"regexp"
	"slices"
)

// PolicyProtectedKey is the dynamic property that selects the protected topics. See design record 126.
const PolicyProtectedKey = "topic.policy.protected.pattern"

// ProtectedTag is the tagged field that marks a protected topic in a DescribeConfigs response. It holds the result of
// Protection.Reason, for the dry runs of requests that have no validate-only mode.
const ProtectedTag = 10_126

// maxShownPattern limits the bytes of the pattern in a message, because a response repeats it for each topic.
const maxShownPattern = 200

// Protection selects the topics whose records no request may destroy. A nil Protection covers no topic.
type Protection struct {
	pattern string
	names   *regexp.Regexp
}

// Protection returns the current protection, or nil if there is none. PolicyExemptKey does not apply to it.
func (n *Node) Protection() *Protection {
	v := n.liveValues()
	pattern := v.text(PolicyProtectedKey)
	if pattern == "" {
		return nil
	}
	names, _ := parseNamePattern(pattern) // Key.Check has validated it
	if len(pattern) > maxShownPattern {
		pattern = fmt.Sprintf("%.*s...", maxShownPattern, pattern)
	}
	return &Protection{pattern, names}
}

// Covers reports whether a topic is protected.
func (p *Protection) Covers(topic string) bool { return p != nil && p.names.MatchString(topic) }

// Reason explains why a topic is protected, and how to lift the protection.
func (p *Protection) Reason(topic string) string {
	return fmt.Sprintf("topic %s is protected by %s=%s; to lift the protection, change that property with "+
		"odradek config alter --brokers", topic, PolicyProtectedKey, p.pattern)
}

// Layers are the dynamic properties that decide a topic's configuration on one broker, the most specific first.
type Layers struct{ Topic, Broker, Cluster []Entry }

const (
	cleanupPolicyKey = "cleanup.policy"
	uncleanKey       = "unclean.leader.election.enable"
)

// keepingLimits are the topic properties with which a lower value removes records sooner. Each applies only if
// cleanup.policy includes its policy, if it has one.
var keepingLimits = []struct{ key, policy string }{
	{"retention.ms", "delete"}, {"retention.bytes", "delete"},
	{"min.compaction.lag.ms", "compact"}, {"max.compaction.lag.ms", "compact"},
	{"min.cleanable.dirty.ratio", "compact"}, {"delete.retention.ms", "compact"},
	{IcebergRetentionKey, ""},
}

// DestructiveChange describes the first difference between two configurations of a topic that can destroy its records,
// such as "lower retention.ms from 9 to 5". It returns "" if there is none.
func (n *Node) DestructiveChange(before, after Layers) string {
	values := func(key string) (string, string) { return n.layered(before, key), n.layered(after, key) }
	oldPolicy, newPolicy := values(cleanupPolicyKey)
	for _, policy := range splitList(newPolicy) {
		if !slices.Contains(splitList(oldPolicy), policy) {
			return fmt.Sprintf("add %s to %s", policy, cleanupPolicyKey)
		}
	}
	for _, limit := range keepingLimits {
		k, _ := Find(TopicKeys, limit.key)
		from, to := values(limit.key)
		applies := limit.policy == "" || slices.Contains(splitList(newPolicy), limit.policy)
		if applies && magnitude(k, to) < magnitude(k, from) {
			if isUnlimited(k, from) {
				from += " (unlimited)"
			}
			return fmt.Sprintf("lower %s from %s to %s", limit.key, from, to)
		}
	}
	if from, to := values(uncleanKey); from != "true" && to == "true" {
		return "set " + uncleanKey + " to true"
	}
	if EnablesTiering(before.Topic) && !EnablesTiering(after.Topic) {
		return "turn off " + RemoteStorageKey + ", which deletes the tiered records"
	}
	return ""
}

// layered returns the effective value of a topic property. The static configuration is this node's, apart from the
// cluster's retention defaults.
func (n *Node) layered(l Layers, key string) string {
	k, _ := Find(TopicKeys, key)
	if value, ok := lookup(l.Topic, key); ok && k.checkStored(value) == nil {
		return k.Read(value)
	}
	if synonym, ok := synonymOf(key); ok {
		for _, entries := range [][]Entry{l.Broker, l.Cluster, n.dynamic.replaced} {
			if value, ok := lookup(entries, synonym); ok {
				if k, _ := Find(NodeKeys, synonym); k.checkStored(value) == nil {
					return topicDefaultOf(key, k.Read(value)).Value
				}
			}
		}
	}
	return n.ownDefaults.text(key)
}
