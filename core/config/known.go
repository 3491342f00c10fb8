package config

import (
	"math"
	"strconv"
	"strings"
)

const inertDoc = "A Kafka property that has no effect in Odradek. The node accepts and reports it, so that you can " +
	"reuse a Kafka configuration."

// Known returns the key of that name: one of NodeKeys, which act, or one that Kafka knows and that has no effect here (acts is false).
func Known(name string) (k *Key, acts bool) {
	if k, ok := Find(NodeKeys, name); ok {
		return k, true
	}
	if k, ok := inertKeys[name]; ok {
		return &k, false
	}
	if k := perListenerKey(name); k != nil {
		return k, true
	}
	if k, ok := mechanismKey(name); ok {
		return k, true
	}
	if k := providerKey(name); k != nil {
		return k, true
	}
	if strings.HasPrefix(name, listenerPrefix) || inList(plugInKeys, name) {
		return &Key{Name: name, Type: typeBehind(name), Min: math.MinInt64, Max: math.MaxInt64, Doc: inertDoc}, false
	}
	return nil, false
}

// Shown is Known for who shows a value: a key that nobody knows may hold a password, and counts as one, as in Kafka.
func Shown(name string) *Key {
	if k, _ := Known(name); k != nil {
		return k
	}
	return &Key{Name: Legible(name), Type: Password,
		Doc: "A property that is unknown to both Kafka and Odradek. The node ignores it and hides its value, which " +
			"could be a password."}
}

// Hide returns the entries without the values of passwords, for whoever writes down what a node was given. Nothing here needs one.
func Hide(entries []Entry) []Entry {
	var out []Entry
	for _, e := range entries {
		if Legible(e.Key) != e.Key {
			continue
		}
		if Shown(e.Key).Type == Password {
			e.Value = Hidden
		}
		out = append(out, e)
	}
	return out
}

// Legible is the part of a name that looks like a configuration key's. Where a line of a file was broken, or an equals sign forgotten, a password may stand behind it.
func Legible(name string) string {
	end := strings.IndexFunc(name, func(r rune) bool {
		return !(r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune(".-_/*$", r))
	})
	if end < 0 {
		return name
	}
	return name[:end] + "…"
}

// Hidden stands for a value that is not shown.
const Hidden = "[hidden]"

// listenerPrefix begins keys that hold for one listener: listener.name.NAME.KEY, or listener.name.NAME.MECHANISM.KEY.
const listenerPrefix = "listener.name."

// typeBehind is the type of the key of Kafka's that name ends in, Password if there is none: whatever Kafka's classes are handed may be one.
func typeBehind(name string) Type {
	if !strings.HasPrefix(name, listenerPrefix) {
		return Password
	}
	for rest := strings.TrimPrefix(name, listenerPrefix); rest != ""; {
		if k, ok := inertKeys[rest]; ok {
			return k.Type
		}
		if k, ok := Find(NodeKeys, rest); ok {
			return k.Type
		}
		_, rest, _ = strings.Cut(rest, ".")
	}
	return Password
}

// KafkaDefinitions returns Kafka's broker properties, one per line, each with its type and its default. The simulator
// compares DescribeConfigs responses with them.
func KafkaDefinitions() string { return kafkaKeys }

// inertKeys is kafkaKeys as a table.
var inertKeys = func() map[string]Key {
	keys := make(map[string]Key, strings.Count(kafkaKeys, "\n"))
	for line := range strings.Lines(kafkaKeys) {
		fields := strings.Fields(line)
		if len(fields) < 2 {
			continue
		}
		kind, bounds, _ := strings.Cut(fields[1], ":")
		k := Key{Name: fields[0], Type: typesByName[kind], Min: math.MinInt64, Max: math.MaxInt64, Doc: inertDoc}
		if least, most, ok := strings.Cut(bounds, ".."); ok {
			if n, err := strconv.ParseInt(least, 10, 64); err == nil {
				k.Min = n
			}
			if n, err := strconv.ParseInt(most, 10, 64); err == nil {
				k.Max = n
			}
		} else if bounds != "" {
			k.Valid = strings.Split(bounds, "|")
		}
		if len(fields) > 2 && fields[2] != "null" {
			k.Default = fields[2]
		}
		keys[k.Name] = k
	}
	return keys
}()

// nullDefaults are the keys for which Kafka's broker has no default.
var nullDefaults = func() map[string]bool {
	keys := map[string]bool{}
	for line := range strings.SplitSeq(kafkaKeys, "\n") {
		if name, _, _ := strings.Cut(line, " "); strings.HasSuffix(line, " null") {
			keys[name] = true
		}
	}
	return keys
}()

var typesByName = map[string]Type{"BOOLEAN": Bool, "INT": Int, "LONG": Long, "SHORT": Short, "STRING": String, "LIST": List, "DOUBLE": Number, "CLASS": Class, "PASSWORD": Password}

// inList reports whether a list has a name. One that ends in a dot begins others.
func inList(list []string, name string) bool {
	for _, known := range list {
		if name == known || strings.HasSuffix(known, ".") && strings.HasPrefix(name, known) {
			return true
		}
	}
	return false
}

// Inert returns the keys of Kafka's among the entries that have no effect here, each once.
func Inert(entries []Entry) []string {
	var out []string
	for _, e := range entries {
		if k, acts := Known(e.Key); k != nil && !acts && !inList(out, e.Key) {
			out = append(out, e.Key)
		}
	}
	return out
}

// IsOwnBrokerKey reports whether a broker property exists only in Odradek. Kafka defines the two properties of its
// authorizer outside the broker's list.
func IsOwnBrokerKey(name string) bool {
	_, ours := Find(NodeKeys, name)
	_, kafkas := inertKeys[name]
	return ours && !kafkas && name != superUsersKey && name != "allow.everyone.if.no.acl.found"
}
