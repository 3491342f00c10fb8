package mirror

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// Spec holds the settings of a mirror that the user configures. Its lists contain patterns. A pattern is a name, or a
// prefix followed by an asterisk.
type Spec struct {
	Topics   []string
	Exclude  []string
	Groups   []string
	ACLs     []string // patterns of the principals whose ACLs are copied
	Throttle int64    // bytes per second for each broker, or 0 for unlimited
	Replicas int16    // the replication factor of new topics, or 0 to use the source's
	Configs  []Config // topic configs that override those of the source, sorted by name
	// Writes declares all topics to which the applications of some groups write. Each entry has the form GROUP=TOPIC,
	// with a pattern on each side. TOPIC is empty for a group that writes to none.
	Writes []string
}

// Config is one topic property.
type Config struct{ Name, Value string }

const (
	maxName       = 63
	maxPattern    = 500
	maxConfigs    = 100
	maxConfigText = 4096
)

// CheckName accepts only names that are safe as a file name on every system.
func CheckName(name string) error {
	isInvalid := func(r rune) bool { return (r < 'a' || r > 'z') && (r < '0' || r > '9') && r != '-' && r != '_' }
	if name == "" || len(name) > maxName || strings.ContainsFunc(name, isInvalid) || name[0] == '-' {
		return fmt.Errorf("invalid mirror name %.100q: use 1 to %d lowercase letters, digits, hyphens and "+
			"underscores, and do not start with a hyphen", name, maxName)
	}
	return nil
}

// Check validates the form of a Spec. The controller validates the values of Configs.
func (s *Spec) Check() error {
	switch n := len(s.Topics) + len(s.Exclude) + len(s.Groups) + len(s.ACLs) + len(s.Writes); {
	case len(s.Topics) == 0:
		return errors.New("a mirror needs at least one topic pattern, such as '*'")
	case n > MaxPatterns:
		return fmt.Errorf("a mirror can have at most %d patterns, but this one has %d: use prefixes", MaxPatterns, n)
	case s.Throttle < 0 || s.Replicas < 0:
		return errors.New("the throttle and the replication factor must not be negative")
	case len(s.Configs) > maxConfigs:
		return fmt.Errorf("a mirror can set at most %d topic configs", maxConfigs)
	}
	for i, c := range s.Configs {
		if len(c.Name)+len(c.Value) > maxConfigText || i > 0 && s.Configs[i-1].Name >= c.Name {
			return fmt.Errorf("the topic config %.100q is too long, repeated or out of order", c.Name)
		}
	}
	if err := CheckTopicPatterns(slices.Concat(s.Topics, s.Exclude)); err != nil {
		return err
	}
	for _, p := range slices.Concat(s.Groups, s.ACLs) {
		if err := checkPattern(p); err != nil {
			return err
		}
	}
	for _, entry := range s.Writes {
		if err := checkWrites(entry); err != nil {
			return err
		}
	}
	return nil
}

// splitWrites splits an entry of Spec.Writes. A group ID can contain an equals sign, but a topic name cannot.
func splitWrites(entry string) (group, topic string) {
	at := strings.LastIndexByte(entry, '=')
	return entry[:max(at, 0)], entry[at+1:]
}

func checkWrites(entry string) error {
	group, topic := splitWrites(entry)
	if group == "" {
		return fmt.Errorf("invalid declaration %.100q: use GROUP=TOPIC, or GROUP= for a group that writes to no topic",
			entry)
	}
	if err := checkPattern(group); err != nil || topic == "" {
		return err
	}
	return CheckTopicPatterns([]string{topic})
}

// Outputs returns the patterns of the topics to which a group writes. Without a declaration, it may write to any.
func (s *Spec) Outputs(group string) (patterns []string, declared bool) {
	for _, entry := range s.Writes {
		if groups, topics := splitWrites(entry); Matches([]string{groups}, group) {
			declared = true
			if topics != "" {
				patterns = append(patterns, topics)
			}
		}
	}
	return patterns, declared
}

// UnmatchedWrites returns the entries of Writes whose topic pattern matches none of the topics, which must be sorted.
func (s *Spec) UnmatchedWrites(topics []string) []string {
	return slices.DeleteFunc(slices.Clone(s.Writes), func(entry string) bool {
		_, pattern := splitWrites(entry)
		at, _ := slices.BinarySearch(topics, strings.TrimSuffix(pattern, "*"))
		return pattern == "" || at < len(topics) && Matches([]string{pattern}, topics[at])
	})
}

func checkPattern(p string) error {
	switch {
	case p == "" || len(p) > maxPattern || strings.ContainsFunc(p, unicode.IsControl):
		return fmt.Errorf("invalid pattern %.100q: use 1 to %d printable characters", p, maxPattern)
	case strings.Contains(strings.TrimSuffix(p, "*"), "*"):
		return fmt.Errorf("invalid pattern %q: * is allowed only at the end", p)
	}
	return nil
}

// CheckTopicPatterns rejects patterns that no topic name can match.
func CheckTopicPatterns(patterns []string) error {
	isInvalid := func(r rune) bool {
		return r > unicode.MaxASCII || !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("._-", r)
	}
	for _, p := range patterns {
		if err := checkPattern(p); err != nil {
			return err
		}
		if p == ".*" || strings.ContainsFunc(strings.TrimSuffix(p, "*"), isInvalid) {
			return fmt.Errorf("invalid topic pattern %q: use one name or PREFIX*, not a list or a regular expression",
				p)
		}
	}
	return nil
}

// Matches reports whether any pattern selects a name.
func Matches(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(p string) bool {
		prefix, isPrefix := strings.CutSuffix(p, "*")
		return name == prefix || isPrefix && strings.HasPrefix(name, prefix)
	})
}

// internalTopics belong to one cluster, and are never mirrored.
var internalTopics = []string{"__consumer_offsets", "__transaction_state", "__share_group_state", "__cluster_metadata",
	"__remote_log_metadata"}

// MatchesTopic is like Matches, except that * does not match topics that start with an underscore, and internal topics
// never match.
func MatchesTopic(patterns []string, name string) bool {
	if !strings.HasPrefix(name, "_") {
		return Matches(patterns, name)
	}
	specific := slices.DeleteFunc(slices.Clone(patterns), func(p string) bool { return p == "*" })
	return Matches(specific, name) && !slices.Contains(internalTopics, name)
}

// Selects reports whether the mirror copies a topic of the source.
func (s *Spec) Selects(topic string) bool {
	return MatchesTopic(s.Topics, topic) && !Matches(s.Exclude, topic)
}

// Equal reports whether two Specs have the same fields.
func (s *Spec) Equal(o *Spec) bool {
	return slices.Equal(s.Topics, o.Topics) && slices.Equal(s.Exclude, o.Exclude) && slices.Equal(s.Groups, o.Groups) &&
		slices.Equal(s.ACLs, o.ACLs) && s.Throttle == o.Throttle && s.Replicas == o.Replicas &&
		slices.Equal(s.Configs, o.Configs) && slices.Equal(s.Writes, o.Writes)
}
