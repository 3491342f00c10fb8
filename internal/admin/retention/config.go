// Package retention decides whether a config change can delete existing records. It compares the values that are in
// effect before and after the change, so it treats topic overrides, broker defaults and resets alike. It performs no
// I/O: package live reads the configs from a cluster.
package retention

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"odradek/core/config"
)

const (
	policyKey     = "cleanup.policy"
	timeKey       = "retention.ms"
	sizeKey       = "retention.bytes"
	minLagKey     = "min.compaction.lag.ms"
	maxLagKey     = "max.compaction.lag.ms"
	tombstonesKey = "delete.retention.ms"
)

// TopicKeys returns the topic properties that decide which records a broker deletes. The local.retention properties
// are not among them: they remove only segments that the object store has.
func TopicKeys() []string {
	return []string{policyKey, timeKey, sizeKey, minLagKey, maxLagKey, tombstonesKey, config.RemoteStorageKey}
}

// BrokerKeys returns the broker properties that provide the defaults of TopicKeys, or that pause their effect.
func BrokerKeys() (names []string) {
	for _, key := range TopicKeys() {
		for _, k := range config.DefaultKeys(key) {
			names = append(names, k.Name)
		}
	}
	return append(names, config.DeletionPausedKey)
}

// Setting is the value of a topic property or a broker property at one config level (its source).
type Setting struct {
	Name, Value string
	Source      config.Source
}

// Config holds the settings that apply to one topic on one broker, including settings that are overridden at a more
// specific level.
type Config []Setting

// Op is a kind of edit, numbered as in IncrementalAlterConfigs.
type Op int8

// The kinds of edits.
const (
	Set Op = iota
	Reset
	Append
	Subtract
)

// Edit is the change of one property.
type Edit struct {
	Name  string
	Op    Op
	Value string
}

// Matters reports whether any of the edits can affect which records a broker deletes. source is the config level at
// which the edits apply.
func Matters(source config.Source, edits []Edit) bool {
	keys := BrokerKeys()
	if source == config.FromTopic {
		keys = TopicKeys()
	}
	return slices.ContainsFunc(edits, func(e Edit) bool { return slices.Contains(keys, e.Name) })
}

// Apply returns a copy of the config with the edits applied at the given config level.
func (c Config) Apply(source config.Source, edits []Edit) Config {
	c = slices.Clone(c)
	for _, e := range edits {
		own := func(s Setting) bool { return s.Name == e.Name && s.Source == source }
		list := c.defaultPolicies() // cleanup.policy is the only list that matters here
		if i := slices.IndexFunc(c, own); i >= 0 {
			list = split(c[i].Value)
		}
		switch c = slices.DeleteFunc(c, own); e.Op {
		case Reset:
			continue
		case Append:
			e.Value = strings.Join(split(strings.Join(append(list, e.Value), ",")), ",")
		case Subtract:
			removed := split(e.Value)
			e.Value = strings.Join(slices.DeleteFunc(list, func(s string) bool {
				return slices.Contains(removed, s)
			}), ",")
		}
		c = append(c, Setting{e.Name, strings.TrimSpace(e.Value), source})
	}
	return c
}

// defaultPolicies returns the cleanup policies that an append or a subtraction starts from if the edited level sets no
// value. Kafka starts from the built-in default, and Odradek from the default of the controller node. The result
// combines both, as the worst case.
func (c Config) defaultPolicies() []string {
	list := "delete"
	for _, s := range c {
		if s.Name == config.DefaultKeys(policyKey)[0].Name {
			list += "," + s.Value
		}
	}
	return split(list)
}

func split(list string) (items []string) {
	for item := range strings.SplitSeq(list, ",") {
		if item = strings.TrimSpace(item); item != "" && !slices.Contains(items, item) {
			items = append(items, item)
		}
	}
	return items
}

// value is the value of a topic property that is in effect.
type value struct {
	text  string
	known bool // false if the broker has not revealed its default
}

func (c Config) value(key string) value {
	for _, k := range append([]config.DefaultKey{{Name: key, Unit: 1}}, config.DefaultKeys(key)...) {
		var first *Setting
		for i := range c {
			if c[i].Name == k.Name && (first == nil || c[i].Source < first.Source) {
				first = &c[i]
			}
		}
		if first == nil {
			continue
		}
		if n, err := strconv.ParseInt(first.Value, 10, 64); err == nil {
			return value{strconv.FormatInt(max(n*k.Unit, -1), 10), true}
		}
		return value{first.Value, true}
	}
	if key == config.RemoteStorageKey || key == config.DeletionPausedKey { // no other property changes this default
		return value{"false", true}
	}
	return value{}
}

const unlimited = math.MaxInt64

// limit returns a time or a size, or fallback if the value is unknown.
func (v value) limit(fallback int64) int64 {
	switch n, err := strconv.ParseInt(v.text, 10, 64); {
	case err != nil:
		return fallback
	case n < 0:
		return unlimited
	default:
		return n
	}
}

// has reports whether a list has an item, or returns fallback if the list is unknown.
func (v value) has(item string, fallback bool) bool {
	if !v.known {
		return fallback
	}
	return slices.Contains(split(strings.ToLower(v.text)), item)
}
