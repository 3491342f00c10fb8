// Package plan computes the changes that turn a cluster's topics, users, ACLs and quotas into a
// desired state. It performs no I/O.
package plan

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/mirror"
)

// Kind is a kind of resource.
type Kind string

// The kinds of resources.
const (
	KindTopic  Kind = "topic"
	KindUser   Kind = "user"
	KindACL    Kind = "acl"
	KindQuota  Kind = "quota"
	KindMirror Kind = "mirror"
)

// Kinds lists all kinds.
var Kinds = []Kind{KindTopic, KindUser, KindACL, KindQuota, KindMirror}

// ID identifies a resource. The name of an ACL or a quota is the result of its String method.
type ID struct {
	Kind Kind
	Name string
}

func (id ID) String() string { return string(id.Kind) + " " + Printable(id.Name) }

// State is the actual or the desired content of a cluster.
type State struct {
	Topics map[string]Topic
	Users  map[string][]string // sorted SCRAM mechanisms by user name
	ACLs   map[ACL]bool
	Quotas map[Entity]map[string]string // values are decimal numbers in their shortest form

	Mirrors  map[string]mirror.Spec
	ReadOnly map[string]string // in an actual state: the mirror that owns a topic, by topic
}

// NewState returns an empty state.
func NewState() State {
	return State{map[string]Topic{}, map[string][]string{}, map[ACL]bool{}, map[Entity]map[string]string{},
		map[string]mirror.Spec{}, map[string]string{}}
}

// Topic holds the settings of a topic. In a desired state, a count of zero selects the broker's
// default for a new topic and leaves an existing topic unchanged.
type Topic struct {
	Partitions        int32
	ReplicationFactor int16
	Config            map[string]string // overrides only
}

// Transient reports whether a topic config is managed by partition reassignments. A plan does not change such a config
// unless the desired state sets it.
func Transient(key string) bool {
	return key == config.LeaderThrottledReplicas || key == config.FollowerThrottledReplicas
}

// SameValue reports whether two values of a topic config are equivalent. Brokers normalize values: they return 0.5 for
// 0.50, and true for TRUE.
func SameValue(key, a, b string) bool { return canonical(key, a) == canonical(key, b) }

func canonical(key, value string) string {
	k, known := config.Find(config.TopicKeys, key)
	if !known { // another broker's config, whose type is unknown
		k = &config.Key{Type: config.Bool}
	}
	if value = k.Read(value); k.Type == config.List {
		return strings.Join(slices.Sorted(strings.SplitSeq(value, ",")), ",")
	}
	return value
}

// ACL has the fields of clientlib.ACL, which a pure package cannot import.
type ACL struct {
	Principal  string
	Host       string
	Operation  kmsg.ACLOperation
	Permission kmsg.ACLPermissionType
	Type       kmsg.ACLResourceType
	Pattern    kmsg.ACLResourcePatternType
	Name       string
}

// String returns a unique description of the ACL, such as "User:ann allow read on topic orders".
func (a ACL) String() string {
	if user, _, ok := a.Membership(); ok {
		return quoteIfNeeded(a.Name) + " has member " + quoteIfNeeded("User:"+user)
	}
	text := fmt.Sprintf("%s %s %s on %s", quoteIfNeeded(a.Principal), NameOf(Permissions, a.Permission),
		NameOf(Operations, a.Operation), NameOf(ResourceTypes, a.Type))
	if a.Pattern != kmsg.ACLResourcePatternTypeLiteral {
		text += " " + NameOf(PatternTypes, a.Pattern)
	}
	text += " " + quoteIfNeeded(a.Name)
	if a.Host != "*" {
		text += " from " + quoteIfNeeded(a.Host)
	}
	return text
}

// The names of the values of an ACL's fields, indexed by their numbers in the Kafka protocol.
var (
	Permissions   = []string{2: "deny", "allow"}
	PatternTypes  = []string{3: "literal", "prefixed"}
	ResourceTypes = []string{2: "topic", "group", "cluster", "transactionalId", "delegationToken", "user"}
	Operations    = []string{2: "all", "read", "write", "create", "delete", "alter", "describe", "clusterAction",
		"describeConfigs", "alterConfigs", "idempotentWrite", "createTokens", "describeTokens", "twoPhaseCommit"}
)

// NameOf returns the name of a value in one of the tables above, or its number if it has none.
func NameOf[T ~int8](names []string, value T) string {
	if value < 0 || int(value) >= len(names) || names[value] == "" {
		return strconv.Itoa(int(value))
	}
	return names[value]
}

// Default is the name of the quota entity that applies to every name without its own quota.
const Default = "<default>"

// Entity is the subject of quotas. An empty field is not part of the entity.
type Entity struct{ User, ClientID, IP string }

// String returns a unique description of the entity, such as "user=ann client-id=<default>".
func (e Entity) String() string {
	var parts []string
	for _, part := range [][2]string{{"user", e.User}, {"client-id", e.ClientID}, {"ip", e.IP}} {
		if part[1] != "" {
			parts = append(parts, part[0]+"="+quoteIfNeeded(part[1]))
		}
	}
	return strings.Join(parts, " ")
}

// Printable quotes a text that has control characters, which could forge lines of a plan.
func Printable(text string) string {
	if strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return strconv.Quote(text)
	}
	return text
}

// quoteIfNeeded is like Printable, but also quotes a string that is empty or contains a space or a quote.
func quoteIfNeeded(text string) string {
	if text == "" || strings.ContainsAny(text, ` "`) {
		return strconv.Quote(text)
	}
	return Printable(text)
}

// SortedKeys returns the ACLs or quota entities of a map, sorted by their text.
func SortedKeys[K interface {
	comparable
	fmt.Stringer
}, V any](m map[K]V) []K {
	byText := make(map[string]K, len(m))
	for key := range m { // any order: sorted below
		byText[key.String()] = key
	}
	keys := make([]K, 0, len(m))
	for _, text := range sortedNames(byText) {
		keys = append(keys, byText[text])
	}
	return keys
}

func sortedNames[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
