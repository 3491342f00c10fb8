package config

import (
	"slices"
	"strconv"
	"strings"
)

// Override is a static setting that has no effect because the metadata log stores another value.
type Override struct {
	Key       string // the dynamic key
	StaticKey string // the key in the static configuration: Key, or one with a coarser unit such as log.retention.hours
	Static    string // the static value, converted to the unit of Key
	Dynamic   string
	Broker    string // the ID of the broker for which Dynamic is stored, or empty for the cluster default
}

// Overrides lists the static settings that dynamic ones override. Call it on the result of At.
func (n *Node) Overrides() (out []Override) {
	own := *n
	own.dynamic.replaced = nil // these values are not in the node's configuration
	for _, s := range NodeSettings(&own) {
		stored := &s.Synonyms[0]
		given := slices.IndexFunc(s.Synonyms, func(s Synonym) bool { return s.Source == FromFile })
		if stored.Source != FromBroker && stored.Source != FromBrokerDefault || given < 0 || s.Key.Type == Password {
			continue
		}
		static := &s.Synonyms[given]
		if static.Name != s.Key.Name && IsListenerKey(s.Key.Name) { // it still applies to other listeners
			continue
		}
		o := Override{Key: s.Key.Name, StaticKey: static.Name, Static: static.acting(), Dynamic: stored.acting()}
		if stored.Source == FromBroker {
			o.Broker = strconv.Itoa(int(n.NodeID))
		}
		if o.Static != o.Dynamic {
			out = append(out, o)
		}
	}
	return out
}

// Command returns the shell command that stores the static value in place of the dynamic one. It does not delete the
// dynamic value: the controller rejects that for min.insync.replicas, and other brokers would fall back to values that
// have not been checked. bootstrap may be empty.
func (o *Override) Command(bootstrap string) string {
	words := []string{"odradek", "config", "alter", "--brokers"}
	if o.Broker != "" {
		words = append(words[:3], "--broker", o.Broker)
	}
	if words = append(words, shellWord(o.Key+"="+o.Static)); bootstrap != "" {
		words = append(words, "--bootstrap", shellWord(bootstrap))
	}
	return strings.Join(words, " ")
}

// shellWord quotes a word unless a POSIX shell reads it literally.
func shellWord(word string) string {
	const literal = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.,:/="
	if strings.Trim(word, literal) == "" {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}
