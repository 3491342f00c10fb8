package state

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
)

// This file handles the metadata and rule set of a data contract. The registry stores both, but executes no rules.

type metadata struct {
	Tags       map[string][]string `json:"tags,omitempty"`
	Properties map[string]scalar   `json:"properties,omitempty"`
	Sensitive  []string            `json:"sensitive,omitempty"`
}

type ruleSet struct {
	MigrationRules []rule `json:"migrationRules,omitempty"`
	DomainRules    []rule `json:"domainRules,omitempty"`
	EncodingRules  []rule `json:"encodingRules,omitempty"`
	EnableAt       string `json:"enableAt,omitempty"`
}

type rule struct {
	Name      string            `json:"name,omitempty"`
	Doc       string            `json:"doc,omitempty"`
	Kind      string            `json:"kind,omitempty"`
	Mode      string            `json:"mode,omitempty"`
	Type      string            `json:"type,omitempty"`
	Tags      []string          `json:"tags,omitempty"`
	Params    map[string]scalar `json:"params,omitempty"`
	Expr      string            `json:"expr,omitempty"`
	OnSuccess string            `json:"onSuccess,omitempty"`
	OnFailure string            `json:"onFailure,omitempty"`
	Disabled  bool              `json:"disabled"`
}

var (
	ruleKinds = []string{"TRANSFORM", "CONDITION"}
	ruleModes = []string{"UPGRADE", "DOWNGRADE", "UPDOWN", "WRITE", "READ", "WRITEREAD"}
)

// scalar is a string that a client may also send as a number or a Boolean.
type scalar string

func (s *scalar) UnmarshalJSON(data []byte) error {
	if c := data[0]; c == '"' || c == '{' || c == '[' || c == 'n' {
		return json.Unmarshal(data, (*string)(s))
	}
	*s = scalar(data)
	return nil
}

// canonicalizeContract rewrites the metadata and the rule set, so that equal values have equal text.
func (s *Schema) canonicalizeContract() (err error) {
	if s.Metadata, err = rewrite(s.Metadata, (*metadata).sort); err != nil {
		return fmt.Errorf("the metadata is invalid: %w", err)
	}
	if s.RuleSet, err = rewrite(s.RuleSet, (*ruleSet).sort); err != nil {
		return fmt.Errorf("the rule set is invalid: %w", err)
	}
	return nil
}

// rewrite decodes JSON text, changes the value and encodes it again. On an error, it returns the original text.
func rewrite[T any](text string, change func(*T)) (string, error) {
	if text == "" || text == "null" {
		return "", nil
	}
	var value T
	if err := json.Unmarshal([]byte(text), &value); err != nil {
		return text, err
	}
	change(&value)
	return string(marshal(&value)), nil
}

// decoded returns as much of a stored JSON text as fits the type.
func decoded[T any](text string) (value T) {
	_ = json.Unmarshal([]byte(text), &value)
	return value
}

func (m *metadata) sort() {
	slices.Sort(m.Sensitive)
	for _, tags := range m.Tags { // any order: the lists are independent
		slices.Sort(tags)
	}
}

func (s *ruleSet) sort() {
	for _, r := range s.rules() {
		slices.Sort(r.Tags)
	}
}

func (s *ruleSet) rules() []rule {
	return slices.Concat(s.MigrationRules, s.DomainRules, s.EncodingRules)
}

// versionProperty is the metadata property that contains the version's own number.
const versionProperty = "confluent:version"

// metadataFor returns metadata for the version with the given number. It updates versionProperty, and adds that
// property if add is set.
func metadataFor(text string, number int32, add bool) string {
	if add && text == "" {
		text = "{}"
	}
	text, _ = rewrite(text, func(m *metadata) {
		if _, ok := m.Properties[versionProperty]; ok || add {
			m.Properties = maps.Collect(maps.All(m.Properties)) // never nil
			m.Properties[versionProperty] = scalar(strconv.Itoa(int(number)))
		}
	})
	return text
}

// cutVersion separates a numeric versionProperty from the other metadata.
func cutVersion(text string) (rest string, number int, found bool) {
	rest, _ = rewrite(cmp.Or(text, "{}"), func(m *metadata) {
		var err error
		if number, err = strconv.Atoi(string(m.Properties[versionProperty])); err == nil {
			delete(m.Properties, versionProperty)
			found = true
		}
	})
	return rest, number, found
}

// hasRuleOfType reports whether a rule set has a rule of the given type.
func hasRuleOfType(text, ruleType string) bool {
	set := decoded[ruleSet](text)
	return slices.ContainsFunc(set.rules(), func(r rule) bool { return r.Type == ruleType })
}

// appendMetadata appends the bytes that metadata contributes to a GUID.
func appendMetadata(b []byte, text string) []byte {
	if text == "" {
		return b
	}
	m := decoded[metadata](text)
	for _, path := range slices.Sorted(maps.Keys(m.Tags)) {
		b = appendStrings(append(b, path...), m.Tags[path]...)
	}
	return appendStrings(appendPairs(b, m.Properties), m.Sensitive...)
}

// appendRuleSet appends the bytes that a rule set contributes to a GUID.
func appendRuleSet(b []byte, text string) []byte {
	if text == "" {
		return b
	}
	set := decoded[ruleSet](text)
	for _, r := range set.rules() {
		b = appendStrings(b, r.Name, r.Doc)
		for _, ordinal := range []int{slices.Index(ruleKinds, r.Kind), slices.Index(ruleModes, r.Mode)} {
			if ordinal >= 0 {
				b = append(b, byte(ordinal))
			}
		}
		b = appendPairs(appendStrings(append(b, r.Type...), r.Tags...), r.Params)
		b = append(appendStrings(b, r.Expr, r.OnSuccess, r.OnFailure), 0)
		if r.Disabled {
			b[len(b)-1] = 1
		}
	}
	return append(b, set.EnableAt...)
}

func appendStrings(b []byte, texts ...string) []byte {
	for _, text := range texts {
		b = append(b, text...)
	}
	return b
}

func appendPairs(b []byte, pairs map[string]scalar) []byte {
	for _, key := range slices.Sorted(maps.Keys(pairs)) {
		b = appendStrings(b, key, string(pairs[key]))
	}
	return b
}
