// Package config holds every configuration key once: its type, default, bounds and doc. The command line, the node and topic configs read it.
package config

import (
	"strconv"

	"odradek/core/record"
)

// Type is the type of a key's value, as Kafka names them.
type Type uint8

// The types.
const (
	Bool Type = iota + 1
	Int
	Long
	String
	List
	Double // a number from 0 to 1, as text: nothing here computes with one
	Short
	Number // any number, of a key without effect
	Class
	Password // whose value is never shown
)

// Key is one configuration key. Value and bounds of Int and Long are in the unit that the name ends in.
type Key struct {
	Name     string
	Type     Type
	Default  string
	Min, Max int64    // Int and Long
	Not0     bool     // Int: 0 lies between the bounds and is no value
	Valid    []string // String, List: the allowed values; nil: any
	AnyCase  bool     // Valid are in small letters, and may be written in others
	Optional bool     // without a default: no value is a value
	Fixed    string   // why no other value than the default is accepted; empty: others are
	Kept     int64    // Int: a value from here on still acts where an earlier version stored it, though it is below Min; 0: none does
	Internal bool     // not among the keys that Kafka lists: told of only where it is set
	Doc      string
}

// keyPositions holds the index of each key in NodeKeys or TopicKeys. Find uses it as a hint, to avoid a linear search.
var keyPositions = func() map[string]int {
	positions := map[string]int{}
	for _, table := range [][]Key{TopicKeys, NodeKeys} {
		for i := range table {
			positions[table[i].Name] = i
		}
	}
	return positions
}()

// Find returns the key of that name in a table.
func Find(table []Key, name string) (*Key, bool) {
	if i, ok := keyPositions[name]; ok && i < len(table) && table[i].Name == name {
		return &table[i], true
	}
	for i := range table {
		if table[i].Name == name {
			return &table[i], true
		}
	}
	return nil, false
}

// values are the settings of one table after parsing: what was set and the defaults for the rest.
type values struct {
	table []Key
	set   map[string]string
}

func parse(table []Key, entries []Entry) (values, error) {
	v := values{table, make(map[string]string, len(entries))}
	return v, v.take(entries, (*Key).Check)
}

// clone returns a copy with room for more entries.
func (v *values) clone(more int) values {
	next := values{v.table, make(map[string]string, len(v.set)+more)}
	for key, value := range v.set { // any order: a copy
		next.set[key] = value
	}
	return next
}

// take reads entries over those that are there.
func (v *values) take(entries []Entry, check func(*Key, string) error) error {
	for _, e := range entries {
		k, ok := Find(v.table, e.Key)
		if !ok {
			return &worded{unknownTopicKey(e.Key), unknownTopicKeyText + e.Key}
		}
		if err := check(k, e.Value); err != nil {
			return &KeyError{e.Key, err}
		}
		v.set[e.Key] = k.Read(e.Value)
	}
	return nil
}

// Entry is one setting as it was given.
type Entry struct{ Key, Value string }

func (v *values) text(name string) string {
	if s, ok := v.set[name]; ok {
		return s
	}
	k, ok := Find(v.table, name)
	if !ok {
		panic("invariant: configuration key not in its table: " + name)
	}
	return k.Default
}

func (v *values) long(name string) int64 {
	n, err := strconv.ParseInt(v.text(name), 10, 64)
	if err != nil {
		panic("invariant: configuration value was not checked: " + name)
	}
	return n
}

// decimal returns a number times ten to a power.
func (v *values) decimal(name string, power int) int64 {
	n, ok := parseDecimal(v.text(name))
	if !ok {
		panic("invariant: configuration value was not checked: " + name)
	}
	return n.shifted(power)
}

// first returns the first name that has a value: keys for tests come before what they stand for.
func (v *values) first(names ...string) string {
	for _, name := range names {
		if v.text(name) != "" {
			return name
		}
	}
	return names[len(names)-1]
}

func (v *values) flag(name string) bool { return v.text(name) == "true" }

// compressions are the values of compression.type.
var compressions = []string{"producer", "uncompressed", "gzip", "snappy", "lz4", "zstd"}

// parseCompression returns the codec of a value of compression.type.
func parseCompression(s string) record.CodecID {
	switch s {
	case "gzip":
		return record.CodecGzip
	case "snappy":
		return record.CodecSnappy
	case "lz4":
		return record.CodecLZ4
	case "zstd":
		return record.CodecZstd
	case "uncompressed":
		return record.CodecNone
	}
	return record.CodecProducer
}
