// Package configref describes every configuration property for `odradek config explain` and for
// docs/reference/configuration.md.
package configref

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"odradek/core/config"
	"odradek/node/settings"
)

// Scope is the kind of object that a property configures.
type Scope string

// The scopes.
const (
	Broker Scope = "broker"
	Topic  Scope = "topic"
	Group  Scope = "group"
	Client Scope = "client"
)

// Status states what Odradek does with a property.
type Status string

// The statuses.
const (
	Supported   Status = "supported"
	Ignored     Status = "ignored"     // accepted, and has no effect
	Unsupported Status = "unsupported" // any value other than the default is rejected
	Removed     Status = "removed"     // Kafka 4 no longer has it
)

// Property describes one configuration property in one scope.
type Property struct {
	Key          string  `json:"key"`
	Scope        Scope   `json:"scope"`
	Status       Status  `json:"status"`
	Type         string  `json:"type"`
	Default      string  `json:"default"`
	KafkaDefault *string `json:"kafkaDefault,omitempty"` // set only if it differs from Default
	Valid        string  `json:"validValues,omitempty"`
	Dynamic      bool    `json:"dynamic"`
	BrokerKey    string  `json:"brokerKey,omitempty"` // the broker property that supplies the default
	Description  string  `json:"description"`
}

// All returns the properties of Odradek in all scopes, sorted by key. It omits those that exist only for tests.
func All() []Property {
	all := clientProperties()
	add := func(scope Scope, keys []config.Key) {
		for i := range keys {
			if !keys[i].TestOnly() {
				all = append(all, describe(scope, &keys[i]))
			}
		}
	}
	add(Broker, config.NodeKeys)
	add(Broker, settings.ProcessKeys)
	add(Topic, config.TopicKeys)
	add(Group, config.GroupKeys())
	order := []Scope{Broker, Topic, Group, Client}
	slices.SortFunc(all, func(a, b Property) int {
		if byKey := strings.Compare(a.Key, b.Key); byKey != 0 {
			return byKey
		}
		return slices.Index(order, a.Scope) - slices.Index(order, b.Scope)
	})
	return all
}

// Explain returns a property in each scope that has it. For an unknown key, the error suggests the closest one.
func Explain(key string) ([]Property, error) {
	all, names := All(), config.IgnoredKeys()
	var found []Property
	for _, p := range all {
		if names = append(names, p.Key); p.Key == key {
			found = append(found, p)
		}
	}
	hasBroker := slices.ContainsFunc(found, func(p Property) bool { return p.Scope == Broker })
	// The key is ignored, exists only for tests, or applies to a single listener.
	if k, hasEffect := config.Known(key); k != nil && !hasBroker {
		p := describe(Broker, k)
		if !hasEffect {
			p.Status = Ignored
		}
		found = slices.Insert(found, 0, p)
	}
	if len(found) > 0 {
		return found, nil
	}
	if k, ok := config.Find(config.TopicKeys, key); ok {
		return []Property{describe(Topic, k)}, nil
	}
	if note := config.RemovalNote(key); note != "" {
		return []Property{{Key: key, Scope: Broker, Status: Removed,
			Description: "Removed in Kafka 4: " + note + ". Remove it from your configuration."}}, nil
	}
	plain := strings.NewReplacer("_", ".", "-", ".").Replace(strings.TrimPrefix(strings.ToLower(key), "kafka_"))
	return nil, fmt.Errorf("unknown configuration key %q: did you mean %q?", config.Legible(key),
		config.Nearest(plain, names))
}

var typeNames = map[config.Type]string{
	config.Bool: "boolean", config.Int: "int", config.Long: "long", config.Short: "short", config.String: "string",
	config.List: "list", config.Double: "double", config.Number: "double", config.Class: "class",
	config.Password: "password",
}

func describe(scope Scope, k *config.Key) Property {
	p := Property{Key: k.Name, Scope: scope, Status: Supported, Type: typeNames[k.Type], Default: k.Default,
		Valid: validValues(k), Dynamic: k.Fixed == "" && (scope != Broker || k.Dynamic()), Description: k.Doc}
	if k.Fixed != "" {
		p.Status = Unsupported
	}
	brokerKey := k.Name
	if scope != Broker {
		p.BrokerKey, _ = config.BrokerKeyOf(k.Name)
		brokerKey = p.BrokerKey
	}
	if least, most, ok := config.GroupBounds(k); ok && scope == Group {
		source, _ := config.Known(brokerKey)
		p.Default, p.Valid = source.Default, least+" to "+most
	}
	if kafka, ok := config.KafkaDefault(brokerKey); ok && !sameValue(k, kafka, p.Default) {
		p.KafkaDefault = &kafka
	}
	return p
}

// sameValue compares two values of a key. The order of the items in a list is ignored.
func sameValue(k *config.Key, a, b string) bool {
	items := func(value string) []string { return slices.Sorted(strings.SplitSeq(k.Read(value), ",")) }
	return slices.Equal(items(a), items(b))
}

// validValues returns the constraint on a key's value, or "" if its type is the only constraint.
func validValues(k *config.Key) string {
	switch {
	case k.Fixed != "":
		return "the default only"
	case k.Valid != nil:
		names := slices.Clone(k.Valid)
		if names[0] == "" {
			names[0] = "empty"
		}
		return strings.Join(names, ", ")
	case k.Type == config.Double:
		return "0 to 1"
	case k.Type == config.Int || k.Type == config.Long || k.Type == config.Short:
		return numberRange(k)
	}
	return ""
}

func numberRange(k *config.Key) string {
	var parts []string
	switch {
	case k.Min <= math.MinInt32:
	case k.Max == math.MaxInt32 || k.Max == math.MaxInt64:
		parts = append(parts, fmt.Sprintf("at least %d", k.Min))
	default:
		parts = append(parts, fmt.Sprintf("%d to %d", k.Min, k.Max))
	}
	if k.Not0 {
		parts = append(parts, "not 0")
	}
	return strings.Join(parts, ", ")
}
