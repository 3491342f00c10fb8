package plan

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"
)

// equivalentValues lists groups of equivalent values for some topic configs. Brokers return the first value of each
// group.
var equivalentValues = map[string][][]string{
	"retention.ms":                          {{"7", "007", " +7"}, {"-1"}},
	"cleanup.policy":                        {{"compact,delete", "delete, compact"}, {"delete"}, {""}},
	"min.cleanable.dirty.ratio":             {{"1.0E-4", "0.0001"}, {"1.0", "1"}},
	"unclean.leader.election.enable":        {{"true", "TRUE"}, {"false"}},
	"leader.replication.throttled.replicas": {{"*"}, {"0:1"}},
}

func normalizedValue(key, value string) string {
	for _, group := range equivalentValues[key] {
		if slices.Contains(group, value) {
			return group[0]
		}
	}
	return value
}

func pick[T any](t *rapid.T, values ...T) T { return rapid.SampledFrom(values).Draw(t, "value") }

func subset[T any](t *rapid.T, values ...T) []T {
	return slices.DeleteFunc(slices.Clone(values), func(T) bool { return rapid.Bool().Draw(t, "omit") })
}

var userNames = []string{"ann", "anna", "bob"}

func randomState(t *rapid.T, desired bool) State {
	s := NewState()
	for _, name := range subset(t, "a", "a.b", "ab", "b", "_schemas") {
		topic := Topic{pick[int32](t, 1, 2), 1, map[string]string{}}
		if desired {
			topic.Partitions, topic.ReplicationFactor = pick[int32](t, 0, 2, 3), pick[int16](t, 0, 1)
		}
		for _, key := range subset(t, sortedNames(equivalentValues)...) {
			if topic.Config[key] = pick(t, pick(t, equivalentValues[key]...)...); !desired {
				topic.Config[key] = normalizedValue(key, topic.Config[key])
			}
		}
		s.Topics[name] = topic
	}
	for _, name := range subset(t, userNames...) {
		s.Users[name] = pick(t, []string{"256"}, []string{"512"}, []string{"256", "512"})
	}
	for range rapid.IntRange(0, 8).Draw(t, "ACLs") {
		s.ACLs[ACL{Principal: "User:" + pick(t, "ann", "bob", "*"), Host: "*", Name: "n",
			Operation:  pick(t, kmsg.ACLOperationRead, kmsg.ACLOperationAlter),
			Permission: pick(t, kmsg.ACLPermissionTypeAllow, kmsg.ACLPermissionTypeDeny),
			Type:       pick(t, kmsg.ACLResourceTypeTopic, kmsg.ACLResourceTypeCluster)}] = true
	}
	for _, e := range subset(t, Entity{User: "ann"}, Entity{User: "ann", ClientID: Default}, Entity{ClientID: "bob"}) {
		s.Quotas[e] = pick(t, map[string]string{"p": "1"}, map[string]string{"p": "2"},
			map[string]string{"p": "1", "c": "1"})
	}
	return s
}

func randomOptions(t *rapid.T) Options {
	o := Options{Prune: Scope{}, Unmanaged: map[ID]bool{}, Self: pick(t, "", "ann", "root")}
	for _, kind := range Kinds {
		o.Prune[kind] = subset[Pattern](t, "*", "a*", "bob", "_*")
	}
	for _, id := range subset(t, ID{KindTopic, "b"}, ID{KindUser, "bob"}) {
		o.Unmanaged[id] = true
	}
	return o
}

func withValues(values map[string]string, fields []Field) map[string]string {
	out := map[string]string{}
	maps.Copy(out, values)
	for _, f := range fields {
		if delete(out, f.Name); f.To != nil {
			out[f.Name] = normalizedValue(f.Name, *f.To)
		}
	}
	return out
}

// execute is a model of a broker. It fails for a change that a broker would reject.
func execute(t *rapid.T, s State, changes []Change) State {
	s = State{maps.Clone(s.Topics), maps.Clone(s.Users), maps.Clone(s.ACLs), maps.Clone(s.Quotas),
		maps.Clone(s.Mirrors), maps.Clone(s.ReadOnly)}
	for _, c := range changes {
		topic, exists := s.Topics[c.Name]
		switch c.Kind {
		case KindTopic:
			if c.Partitions != 0 && c.Partitions <= topic.Partitions {
				t.Fatalf("%+v adds no partition", c)
			}
			s.Topics[c.Name] = Topic{max(topic.Partitions, c.Partitions, 1), 1, withValues(topic.Config, c.Values)}
			if c.Action == Delete {
				delete(s.Topics, c.Name)
			}
		case KindUser:
			exists = s.Users[c.Name] != nil
			rest := except(s.Users[c.Name], c.Mechanisms)
			if c.Action != Delete {
				rest = slices.Sorted(slices.Values(append(rest, c.Mechanisms...)))
			}
			if s.Users[c.Name] = rest; len(rest) == 0 {
				delete(s.Users, c.Name)
			}
		case KindACL:
			exists = s.ACLs[c.ACL]
			if s.ACLs[c.ACL] = true; c.Action == Delete {
				delete(s.ACLs, c.ACL)
			}
		case KindQuota:
			exists = s.Quotas[c.Entity] != nil
			if s.Quotas[c.Entity] = withValues(s.Quotas[c.Entity], c.Values); len(s.Quotas[c.Entity]) == 0 {
				delete(s.Quotas, c.Entity)
			}
		}
		if exists == (c.Action == Create) {
			t.Fatalf("%+v, although exists is %v", c, exists)
		}
	}
	return s
}

func requireContains(t *rapid.T, s, desired State) {
	for name, want := range desired.Topics {
		got := s.Topics[name]
		if got.Partitions == 0 || want.Partitions != 0 && got.Partitions != want.Partitions {
			t.Fatalf("topic %s is %v, want %v", name, got, want)
		}
		for key := range equivalentValues {
			value, set := got.Config[key]
			wanted, declared := want.Config[key]
			if (declared || !Transient(key)) && (set != declared || value != normalizedValue(key, wanted)) {
				t.Fatalf("topic %s has %v, want %v", name, got.Config, want.Config)
			}
		}
	}
	for name, want := range desired.Users {
		if len(except(want, s.Users[name])) > 0 {
			t.Fatalf("user %s has %v, want %v", name, s.Users[name], want)
		}
	}
	for a := range desired.ACLs {
		if !s.ACLs[a] {
			t.Fatalf("%v is missing", a)
		}
	}
	for e, want := range desired.Quotas {
		if !maps.Equal(s.Quotas[e], want) {
			t.Fatalf("quota %v is %v, want %v", e, s.Quotas[e], want)
		}
	}
}

func TestPlanConverges(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		actual, desired, options := randomState(t, false), randomState(t, true), randomOptions(t)
		p := Compute(actual, desired, options)
		if len(p.Problems) > 0 || !reflect.DeepEqual(p, Compute(actual, desired, options)) {
			t.Fatalf("the plan has problems or is not deterministic: %+v", p)
		}
		result := execute(t, actual, p.Changes)
		requireContains(t, result, desired)
		if next := Compute(result, desired, options); next.Differs() {
			t.Fatalf("the next plan is %+v", next)
		}
		interrupted := execute(t, actual, p.Changes[:rapid.IntRange(0, len(p.Changes)).Draw(t, "completed")])
		resumed := execute(t, interrupted, Compute(interrupted, desired, options).Changes)
		if !reflect.DeepEqual(resumed, result) {
			t.Fatalf("a resumed plan reaches %v, want %v", resumed, result)
		}
	})
}

func TestFullPruneLeavesOnlyTheDesiredState(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		actual, desired := randomState(t, false), randomState(t, true)
		maps.DeleteFunc(actual.ACLs, func(a ACL, _ bool) bool { return a.Principal == "User:*" })
		options := Options{Prune: Everything(), Self: "root"}
		options.Prune[KindTopic] = []Pattern{"*", "_*"}
		result := execute(t, actual, Compute(actual, desired, options).Changes)
		size := func(s State) [3]int { return [3]int{len(s.Topics), len(s.ACLs), len(s.Quotas)} }
		if size(result) != size(desired) || !reflect.DeepEqual(result.Users, desired.Users) {
			t.Fatalf("the result is %v, want %v", result, desired)
		}
	})
}

func TestDeletionsStayInScope(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		actual, o := randomState(t, false), randomOptions(t)
		actual.Topics["__consumer_offsets"] = Topic{Partitions: 1}
		deleting := false
		for _, c := range Compute(actual, randomState(t, true), o).Changes {
			if c.Action != Delete {
				if deleting {
					t.Fatalf("%+v follows a deletion", c)
				}
				continue
			}
			deleting = true
			name := map[Kind]string{KindTopic: c.Name, KindUser: c.Name, KindQuota: c.Entity.User,
				KindACL: strings.TrimPrefix(c.ACL.Principal, "User:")}[c.Kind]
			unmanaged := o.Unmanaged[ID{KindTopic, name}] || o.Unmanaged[ID{KindUser, name}]
			if c.Kind == KindQuota && name == "" {
				name = c.Entity.ClientID
			}
			has := func(p Pattern) bool { return slices.Contains(o.Prune[c.Kind], p) }
			inScope := has("*") && name != "_schemas" || has("a*") && name[0] == 'a' || has(Pattern(name)) ||
				has("_*") && name[0] == '_'
			allows := c.ACL.Permission == kmsg.ACLPermissionTypeAllow
			admin := allows && c.ACL.Type == kmsg.ACLResourceTypeCluster && c.ACL.Operation == kmsg.ACLOperationAlter
			own := name == o.Self && (c.Kind == KindUser || allows) || admin && (o.Self == "" || name == "*")
			if !inScope || own || unmanaged || name == "__consumer_offsets" || !c.Destructive() {
				t.Fatalf("the plan deletes %v with %+v", c.ID, o)
			}
		}
	})
}

func TestRotationChangesOnlyTheSelectedUsers(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := randomState(t, false)
		var got []string
		for _, c := range Compute(s, s, Options{Rotate: []Pattern{"an*"}}).Changes {
			if got = append(got, c.Name); !slices.Equal(c.Mechanisms, s.Users[c.Name]) {
				t.Fatalf("%+v leaves an old password", c)
			}
		}
		if want := except(sortedNames(s.Users), []string{"bob"}); !slices.Equal(got, want) {
			t.Fatalf("the plan rotates %v, want %v", got, want)
		}
	})
}

func TestNamesCannotForgeOutput(t *testing.T) {
	a := ACL{Principal: "User:a\ndelete", Host: "*", Name: "x from y"}
	b := ACL{Principal: a.Principal, Host: "y", Name: "x"}
	if a.String() == b.String() || strings.Contains(a.String(), "\n") {
		t.Errorf("%v and %v", a, b)
	}
}
