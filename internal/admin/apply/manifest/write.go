package manifest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"
	"go.yaml.in/yaml/v4"

	"odradek/internal/admin/apply/plan"
	"odradek/internal/base/input/lazyregexp"
)

// document has the fields of all kinds in Odradek's own format.
type document struct {
	APIVersion        string         `yaml:"apiVersion" json:"apiVersion"`
	Kind              string         `yaml:"kind" json:"kind"`
	Name              string         `yaml:"name,omitempty" json:"name,omitempty"`
	Topics            []string       `yaml:"topics,omitempty,flow" json:"topics,omitempty"`
	Exclude           []string       `yaml:"exclude,omitempty,flow" json:"exclude,omitempty"`
	Groups            []string       `yaml:"groups,omitempty,flow" json:"groups,omitempty"`
	ACLs              []string       `yaml:"acls,omitempty,flow" json:"acls,omitempty"`
	Writes            []string       `yaml:"writes,omitempty,flow" json:"writes,omitempty"`
	Throttle          string         `yaml:"throttle,omitempty" json:"throttle,omitempty"`
	Partitions        int32          `yaml:"partitions,omitempty" json:"partitions,omitempty"`
	ReplicationFactor int16          `yaml:"replicationFactor,omitempty" json:"replicationFactor,omitempty"`
	Config            map[string]any `yaml:"config,omitempty" json:"config,omitempty"`
	Mechanisms        []string       `yaml:"mechanisms,omitempty,flow" json:"mechanisms,omitempty"`
	Members           []string       `yaml:"members,omitempty" json:"members,omitempty"`
	Principal         string         `yaml:"principal,omitempty" json:"principal,omitempty"`
	Rules             []*rule        `yaml:"rules,omitempty" json:"rules,omitempty"`
	User              string         `yaml:"user,omitempty" json:"user,omitempty"`
	ClientID          string         `yaml:"clientId,omitempty" json:"clientId,omitempty"`
	IP                string         `yaml:"ip,omitempty" json:"ip,omitempty"`
	Limits            map[string]any `yaml:"limits,omitempty" json:"limits,omitempty"`
}

type rule struct {
	Resource    string   `yaml:"resource" json:"resource"`
	Name        string   `yaml:"name,omitempty" json:"name,omitempty"`
	PatternType string   `yaml:"patternType,omitempty" json:"patternType,omitempty"`
	Operations  []string `yaml:"operations,flow" json:"operations"`
	Permission  string   `yaml:"permission,omitempty" json:"permission,omitempty"`
	Host        string   `yaml:"host,omitempty" json:"host,omitempty"`
}

// YAML returns a state as sorted YAML documents.
func YAML(state plan.State) ([]byte, error) {
	var out bytes.Buffer
	for _, d := range documents(state) {
		text, err := yaml.Dump(d, yaml.WithIndent(2), yaml.WithLineWidth(-1), yaml.WithCompactSeqIndent(false))
		if err != nil {
			return nil, err
		}
		out.WriteString("---\n") // also before the first document, so that exports can be concatenated
		out.Write(text)
	}
	return out.Bytes(), nil
}

// JSON returns a state as one document of kind List.
func JSON(state plan.State) ([]byte, error) {
	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	encoder.SetIndent("", "  ")
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(struct {
		Kind  string      `json:"kind"`
		Items []*document `json:"items"`
	}{"List", documents(state)})
	return notInYAML().ReplaceAllFunc(out.Bytes(), func(char []byte) []byte {
		return fmt.Appendf(nil, `\u%04x`, bytes.Runes(char)[0])
	}), err
}

// notInYAML matches the characters that JSON allows in a string, but YAML only as an escape.
var notInYAML = lazyregexp.New(`[\x{7f}-\x{9f}\x{feff}\x{fffe}\x{ffff}]`)

func documents(state plan.State) []*document {
	list := []*document{}
	for _, name := range slices.Sorted(maps.Keys(state.Topics)) {
		t := state.Topics[name]
		list = append(list, &document{Kind: "Topic", Name: name, Partitions: t.Partitions,
			ReplicationFactor: t.ReplicationFactor, Config: typedValues(t.Config)})
	}
	for _, name := range slices.Sorted(maps.Keys(state.Users)) {
		list = append(list, &document{Kind: "User", Name: name, Mechanisms: state.Users[name]})
	}
	list = append(append(list, groupDocuments(state.ACLs)...), aclDocuments(state.ACLs)...)
	for _, e := range plan.SortedKeys(state.Quotas) {
		list = append(list, &document{Kind: "Quota", User: e.User, ClientID: e.ClientID, IP: e.IP,
			Limits: typedValues(state.Quotas[e])})
	}
	list = append(list, mirrorDocuments(state.Mirrors)...)
	for _, d := range list {
		d.APIVersion = apiVersion
	}
	return list
}

// aclDocuments returns a document for each principal, with a rule for each set of operations.
func aclDocuments(acls map[plan.ACL]bool) (list []*document) {
	principals, rules := map[string]*document{}, map[plan.ACL]*rule{}
	for _, a := range plan.SortedKeys(acls) {
		if _, _, isMembership := a.Membership(); isMembership {
			continue
		}
		if principals[a.Principal] == nil {
			principals[a.Principal] = &document{Kind: "ACL", Principal: a.Principal}
			list = append(list, principals[a.Principal])
		}
		operation := plan.NameOf(plan.Operations, a.Operation)
		if a.Operation = 0; rules[a] == nil {
			rules[a] = newRule(a)
			principals[a.Principal].Rules = append(principals[a.Principal].Rules, rules[a])
		}
		rules[a].Operations = append(rules[a].Operations, operation)
	}
	return list
}

// newRule returns a rule without operations, and without the fields that have their default.
func newRule(a plan.ACL) *rule {
	r := &rule{Resource: plan.NameOf(plan.ResourceTypes, a.Type)}
	if a.Type != kmsg.ACLResourceTypeCluster {
		r.Name = a.Name
	}
	if int8(a.Pattern) != literal {
		r.PatternType = plan.NameOf(plan.PatternTypes, a.Pattern)
	}
	if int8(a.Permission) != allow {
		r.Permission = plan.NameOf(plan.Permissions, a.Permission)
	}
	if a.Host != "*" {
		r.Host = a.Host
	}
	return r
}

// typedValues converts strings to numbers and booleans if that does not change their text, so that the output has no
// unnecessary quotes.
func typedValues(values map[string]string) map[string]any {
	out := make(map[string]any, len(values))
	for key, text := range values {
		out[key] = text
		if n, err := strconv.ParseInt(text, 10, 64); err == nil && strconv.FormatInt(n, 10) == text {
			out[key] = n
		} else if f, _ := strconv.ParseFloat(text, 64); f >= 0.001 && f < 1e6 && FormatNumber(f) == text {
			out[key] = f
		} else if text == "true" || text == "false" {
			out[key] = text == "true"
		}
	}
	return out
}
