package config

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/core/image"
)

// A group can override the broker's group.* defaults with these properties (KIP-848).
const (
	GroupSession   = "consumer.session.timeout.ms"
	GroupHeartbeat = "consumer.heartbeat.interval.ms"
	GroupAssigns   = "consumer.assignment.interval.ms"
)

// groupKeys are the configs of all types of groups. A number without a default takes its default and its bounds from
// the broker.
var groupKeys = func() []Key { return slices.Concat(consumerGroupKeys, shareGroupKeys, streamsGroupKeys) }()

var consumerGroupKeys = []Key{
	{Name: GroupAssigns, Type: Int,
		Doc: "Minimum time in milliseconds between two partition assignments of this group, if it has more than 100 " +
			"members. Overrides group.consumer.assignment.interval.ms."},
	{Name: GroupHeartbeat, Type: Int,
		Doc: "Interval in milliseconds between heartbeats of this group's members. Overrides " +
			"group.consumer.heartbeat.interval.ms."},
	{Name: GroupSession, Type: Int,
		Doc: "Time in milliseconds without a heartbeat after which the coordinator removes a member from this group. " +
			"Overrides group.consumer.session.timeout.ms."},
}

// brokerKeyFor returns the broker property for a group property. bound is "min." or "max." for its limits, or "" for
// its default.
func brokerKeyFor(bound, name string) string {
	protocol, rest, _ := strings.Cut(name, ".")
	return "group." + protocol + "." + bound + rest
}

func (k *Key) boundedByBroker() bool { return k.Type == Int && k.Default == "" }

func (k *Key) inheritsFromBroker() bool {
	return k.boundedByBroker() || k.isStreamsKey() && k.Name != StreamsAssignor
}

// GroupBounds returns the broker properties that bound a group property, if there are any.
func GroupBounds(k *Key) (least, most string, ok bool) {
	return brokerKeyFor("min.", k.Name), brokerKeyFor("max.", k.Name), k.boundedByBroker()
}

// GroupSettings lists every config of a group, with where it comes from.
func GroupSettings(node *Node, entries []Entry) []Setting {
	var out []Setting
	for i := range groupKeys {
		k := &groupKeys[i]
		s := Setting{Key: k}
		if value, ok := lookup(entries, k.Name); ok {
			s.Synonyms = append(s.Synonyms, Synonym{Name: k.Name, Value: k.Read(value), Source: FromGroup})
		}
		switch {
		case k.Internal && len(s.Synonyms) == 0:
			continue
		case k.inheritsFromBroker():
			nodeKey, _ := Find(NodeKeys, brokerKeyFor("", k.Name))
			s.Synonyms = append(s.Synonyms, node.synonyms(nodeKey)...)
		case k.Name == StreamsAssignor: // Kafka takes the first of the broker's assignors
			s.Synonyms = append(s.Synonyms, Synonym{Name: "group.streams.assignors", Value: k.Default,
				Source: FromDefault})
		default:
			s.Synonyms = append(s.Synonyms, Synonym{Name: k.Name, Value: k.Default, Source: FromDefault})
		}
		out = append(out, s)
	}
	return out
}

// CheckGroupChange validates the new configuration of a group. It accepts unchanged values without checking them.
func CheckGroupChange(node *Node, before, after []Entry) error {
	for _, e := range after {
		k, known := Find(groupKeys, e.Key)
		if oldValue, wasSet := findEntry(before, e.Key); wasSet && oldValue == e.Value {
			continue
		}
		if !known {
			//lint:ignore ST1005 these are Kafka's words
			return fmt.Errorf("Unknown group config name: %s", e.Key)
		}
		if !k.boundedByBroker() {
			if err := checkGroupValue(node, k, e.Value); err != nil {
				return err
			}
			continue
		}
		if n, err := strconv.ParseInt(e.Value, 10, 32); err != nil {
			//lint:ignore ST1005 these are Kafka's words
			return fmt.Errorf("Invalid value %s for configuration %s: Not a number of type INT", e.Value, e.Key)
		} else if least, most := node.Groups.bounds[brokerKeyFor("min.", e.Key)],
			node.Groups.bounds[brokerKeyFor("max.", e.Key)]; n < least || n > most {
			//lint:ignore ST1005 these are Kafka's words
			return fmt.Errorf("%s must be in the range %d to %d inclusive.", e.Key, least, most)
		}
	}
	g, s, t := &node.Groups, &node.Shares.defaults, &node.Streams.defaults
	return cmp.Or(checkSessionTimeout(before, after, GroupSession, GroupHeartbeat, g.ConsumerSessionMs,
		g.ConsumerBeatMs),
		checkSessionTimeout(before, after, ShareSession, ShareHeartbeat, s.SessionMs, s.HeartbeatMs),
		checkSessionTimeout(before, after, StreamsSession, StreamsHeartbeat, t.SessionMs, t.HeartbeatMs))
}

func checkGroupValue(node *Node, k *Key, value string) error {
	if k.isStreamsKey() {
		return checkStreamsValue(node, k, value)
	}
	// Only a change is checked. If a stored name were ignored, the group would archive records without dead letters.
	if name := k.Read(value); k.Name == ShareDeadLetterTopic && name != "" {
		if err := CheckTopicName(name); err != nil {
			return fmt.Errorf("%s: %w", k.Name, err)
		}
	}
	return checkShareValue(k, value)
}

// checkSessionTimeout rejects a change that makes the session timeout no longer than the heartbeat interval.
func checkSessionTimeout(before, after []Entry, session, heartbeat string, sessionMs, heartbeatMs int32) error {
	isInvalid := func(entries []Entry) bool {
		value := func(key string, brokerDefault int32) int64 {
			text, _ := findEntry(entries, key)
			if n, err := strconv.ParseInt(text, 10, 32); err == nil {
				return n
			}
			return int64(brokerDefault)
		}
		return value(session, sessionMs) <= value(heartbeat, heartbeatMs)
	}
	if isInvalid(after) && !isInvalid(before) {
		return fmt.Errorf("%s must be greater than %s", session, heartbeat)
	}
	return nil
}

func findEntry(list []Entry, key string) (string, bool) {
	for _, e := range list {
		if e.Key == key {
			return e.Value, true
		}
	}
	return "", false
}

// OfGroup returns the value of a group property, or the broker's default if the group does not set it.
func OfGroup(img *image.Image, group, key string, brokerDefault int32) int32 {
	if value, ok := img.ConfigValue(image.ResourceGroup, group, key); ok {
		if n, err := strconv.ParseInt(value, 10, 32); err == nil && n >= 0 {
			return int32(n)
		}
	}
	return brokerDefault
}

// IgnoredGroup counts the stored group configs that this release does not support.
func IgnoredGroup(img *image.Image) (n int) {
	for _, group := range img.Configured(image.ResourceGroup) {
		for _, e := range img.Config(image.ResourceGroup, group) {
			if _, known := Find(groupKeys, e.Name); !known {
				n++
			}
		}
	}
	return n
}
