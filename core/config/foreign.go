package config

import (
	"fmt"
	"math"
	"slices"
	"strings"
)

// KeyError says which key is wrong, so that who knows where it was given can say that too.
type KeyError struct {
	Key string
	Err error
}

func (e *KeyError) Error() string { return e.Err.Error() }
func (e *KeyError) Unwrap() error { return e.Err }

func wrong(key, format string, args ...any) error { return &KeyError{key, fmt.Errorf(format, args...)} }

// plugInKeys are keys that Kafka hands on to its own classes. Those that end in a dot begin others' names.
var plugInKeys = []string{"rlmm.config.", "rsm.config."}

// removedKeys are keys of older brokers that Kafka 4 no longer has, and why they can be left out. Those that end in a dot begin others' names.
var removedKeys = [][2]string{
	{"broker.id.generation.enable", "set node.id instead"},
	{"control.plane.listener.name", "use controller.listener.names instead"},
	{"controlled.shutdown.", "controlled shutdown is always enabled"},
	{"delegation.token.master.key", "use delegation.token.secret.key instead"},
	{"inter.broker.protocol.version", "the feature metadata.version replaces it"},
	{"leader.imbalance.per.broker.percentage", "it had no effect in KRaft mode"},
	{"log.message.downconversion.enable", "brokers no longer down-convert messages"},
	{"log.message.format.version", "record batches always use format version 2"},
	{"log.message.timestamp.difference.max.ms",
		"use log.message.timestamp.before.max.ms and log.message.timestamp.after.max.ms instead"},
	{"offsets.commit.required.acks", "offset commits always wait for all in-sync replicas"},
	{"password.encoder.", "it applied only to ZooKeeper mode"},
	{"reserved.broker.max.id", "it applied only to ZooKeeper mode"},
	{"zookeeper.", "KRaft controllers replace ZooKeeper"},
}

// Words in the names of keys that protect: who may do what, and what connections are. One that does nothing would leave the node open without a sign.
var (
	accessWords     = []string{"acl", "acls", "authentication", "authorization", "authorizer", "delegation", "ldap", "oauth", "principal", "rbac", "super"}
	connectionWords = []string{"sasl", "security", "ssl"}
)

// guards reports whether a key of Kafka's protects the node.
func guards(name string) bool {
	words := strings.Split(name, ".")
	return slices.ContainsFunc(words, func(word string) bool {
		return slices.Contains(accessWords, word) || slices.Contains(connectionWords, word)
	})
}

// Unprotected returns the keys among those of Inert that would protect a node of Kafka.
func Unprotected(inert []string) []string {
	return slices.DeleteFunc(slices.Clone(inert), func(name string) bool { return !guards(name) })
}

// typo is how many letters a key may be away from one that is known and still count as that one mistyped.
const typo = 2

// checkForeign refuses a key that Kafka does not know, where passing over it would be a trap: a mistyped key, one that protects the node, and the connection to ZooKeeper of a broker
// that has no role in a cluster without it. Kafka passes over every other, and so does a node: plug-ins have keys of their own.
func checkForeign(name string, entries []Entry) error {
	if name == "zookeeper.connect" && !slices.ContainsFunc(entries, func(e Entry) bool { return e.Key == "process.roles" }) {
		return wrong(name, "configuration key %q was removed in Kafka 4, where KRaft controllers replace ZooKeeper; "+
			"remove the key and set process.roles", name)
	}
	if removed(name) != "" {
		return nil
	}
	if Mistyped(name) != "" {
		return CheckKnown(name)
	}
	words := strings.Split(name, ".") // a plug-in's own connection may be secured, as in my.reporter.ssl.keystore.location: it opens none
	if slices.Contains(connectionWords, words[0]) || slices.ContainsFunc(words, func(word string) bool { return slices.Contains(accessWords, word) }) {
		return wrong(name, "configuration key %q appears to configure a security plug-in, and Odradek does not run "+
			"plug-ins; remove the key if the node can run without that protection", Legible(name))
	}
	return nil
}

// CheckVariable refuses a variable that names no key, where it was to protect the node: one that is
// near a key which does, or that belongs to a plug-in for it. Others may be anybody's.
func CheckVariable(key string) error {
	plain := strings.TrimPrefix(key, "cfg.") // as Bitnami's image had them
	right := Mistyped(plain)
	if k, _ := Known(plain); k != nil {
		right = plain
	}
	if right != "" && guards(right) {
		return wrong(key, "this environment variable matches no configuration key: did you mean %s?", Variable(right))
	}
	if slices.ContainsFunc(strings.Split(key, "."), func(word string) bool {
		return slices.Contains(accessWords, word)
	}) {
		return wrong(key, "%q is not a configuration key, but looks like a security setting; unset the environment "+
			"variable if the node can run without that protection", Legible(key))
	}
	return nil
}

// Mistyped returns the key that a name probably meant; "" if it is none of ours with a letter or two wrong.
func Mistyped(name string) string {
	best, distance := nearestKnown(name)
	// Plug-ins and clients use schema.registry.url, which is two letters from schema.registry.ssl.
	if distance > typo || name == "schema.registry.url" || name == "http.proxy.url" {
		return ""
	}
	return best
}

// CheckKnown refuses every key that Kafka does not know.
func CheckKnown(name string) error {
	if k, _ := Known(name); k != nil {
		return nil
	}
	if why := removed(name); why != "" {
		return wrong(name, "configuration key %q was removed in Kafka 4 (%s); remove the key", name, why)
	}
	best, _ := nearestKnown(name)
	return wrong(name, "unknown configuration key %q: did you mean %q?", Legible(name), best)
}

// removed says why a key is gone since Kafka 4; "" if it is not.
func removed(name string) string {
	for _, r := range removedKeys {
		if inList(r[:1], name) {
			return r[1]
		}
	}
	return ""
}

// Foreign returns what to tell about each key among the entries that nobody here knows and that is passed over.
func Foreign(entries []Entry) []string {
	var out []string
	for _, e := range entries {
		if k, _ := Known(e.Key); k != nil {
			continue
		}
		said := Legible(e.Key)
		if why := removed(e.Key); why != "" {
			said += " (removed in Kafka 4: " + why + ")"
		} else if of, ok := synonymOf(e.Key); ok {
			said += " (a topic property; the broker property is " + of + ")"
		}
		if !slices.Contains(out, said) {
			out = append(out, said)
		}
	}
	return out
}

// nearestKnown is the key that a mistyped one probably meant. Letter case, and what stands between words, do not count.
func nearestKnown(name string) (string, int) {
	plain := strings.NewReplacer("_", ".", "-", ".").Replace(strings.ToLower(name))
	best, distance := nearest(plain, "", math.MaxInt, names(NodeKeys))
	var kafkas []string
	for line := range strings.Lines(kafkaKeys) {
		if fields := strings.Fields(line); len(fields) > 0 {
			kafkas = append(kafkas, fields[0])
		}
	}
	return nearest(plain, best, distance, kafkas)
}

// unknownTopicKey says what to do about a config that topics do not have. Many have a broker's key in mind.
func unknownTopicKey(name string) error {
	for _, s := range topicSynonyms {
		if s[1] == name || slices.ContainsFunc(coarser[s[1]], func(c Synonym) bool { return c.Name == name }) {
			return wrong(name, "unknown configuration key %q: this is a broker property; the topic property is %q",
				name, s[0])
		}
	}
	return wrong(name, "unknown configuration key %q: did you mean %q?", name, Nearest(name, names(TopicKeys)))
}
