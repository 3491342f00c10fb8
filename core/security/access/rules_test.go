package access

import (
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/image"
	"odradek/core/record"
)

// acls builds a metadata image from lines of the form
// "allow|deny PRINCIPAL OPERATION TYPE NAME [prefixed] [from HOST]".
func acls(t testing.TB, lines ...string) *image.Image {
	t.Helper()
	d := image.Empty().Draft()
	for i, line := range lines {
		f := strings.Fields(line)
		a := &image.AccessControlEntryRecord{ID: record.UUID{1, byte(i >> 8), byte(i)}, Principal: f[1], ResourceName: f[4], Host: "*", PatternType: int8(kmsg.ACLResourcePatternTypeLiteral)}
		permission, err1 := kmsg.ParseACLPermissionType(f[0])
		operation, err2 := kmsg.ParseACLOperation(f[2])
		kind, err3 := kmsg.ParseACLResourceType(f[3])
		if err1 != nil || err2 != nil || err3 != nil {
			t.Fatal(line, err1, err2, err3)
		}
		a.PermissionType, a.Operation, a.ResourceType = int8(permission), int8(operation), int8(kind)
		for j := 5; j < len(f); j++ {
			switch f[j] {
			case "prefixed":
				a.PatternType = int8(kmsg.ACLResourcePatternTypePrefixed)
			case "from":
				a.Host = f[j+1]
			}
		}
		if err := d.Replay(a); err != nil {
			t.Fatal(err)
		}
	}
	img, err := d.Freeze(image.At{})
	if err != nil {
		t.Fatal(err)
	}
	return img
}

func user(name string) *Subject {
	return &Subject{Principal: Principal{"User", name}, Host: "10.0.0.1"}
}

// The expected decisions are those of Kafka's StandardAuthorizer.
func TestDecisionsMatchStandardAuthorizer(t *testing.T) {
	img := acls(t, "allow User:alice read topic orders", "allow User:alice write topic logs- prefixed", "deny User:alice write topic logs-secret", "allow User:* describe topic public",
		"deny User:bob all topic *", "allow User:bob read topic orders", "allow User:carol read topic orders from 10.0.0.9", "allow User:carol read topic far from 2001:db8::1",
		"allow User:dave alter_configs topic orders", "deny User:dave read topic orders", "allow User:dave alter topic orders", "allow User:erin all group g")
	r := NewRules(&Settings{SuperUsers: []Principal{{"User", "root"}}}, img, true)
	for _, c := range []struct {
		who       *Subject
		operation kmsg.ACLOperation
		on        kmsg.ACLResourceType
		name      string
		want      bool
	}{
		{user("alice"), read, topic, "orders", true}, {user("alice"), write, topic, "orders", false}, {user("alice"), describe, topic, "orders", true},
		{user("alice"), write, topic, "logs-web", true}, {user("alice"), write, topic, "logs", false}, {user("alice"), write, topic, "logs-secret", false},
		{user("alice"), describe, topic, "logs-secret", true}, // a DENY does not imply other operations
		{user("zoe"), describe, topic, "public", true}, {user("bob"), read, topic, "orders", false}, {user("bob"), describe, topic, "public", false},
		{user("carol"), read, topic, "orders", false}, {&Subject{Principal: Principal{"User", "carol"}, Host: "10.0.0.9"}, read, topic, "orders", true},
		{&Subject{Principal: Principal{"User", "carol"}, Host: "2001:db8::1"}, read, topic, "far", true},
		{user("dave"), describeConfigs, topic, "orders", true}, {user("dave"), describe, topic, "orders", true}, {user("dave"), read, topic, "orders", false},
		{user("erin"), remove, group, "g", true}, {user("erin"), remove, group, "h", false}, {user("erin"), read, topic, "g", false},
		{user("root"), alter, cluster, ClusterName, true}, {user("ROOT"), alter, cluster, ClusterName, false}, {&Subject{Principal: Principal{"Group", "root"}}, alter, cluster, ClusterName, false},
	} {
		if got := r.Allows(c.who, c.operation, c.on, c.name); got != c.want {
			t.Errorf("%v %v %v %s: %t, %s", c.who.Principal, c.operation, c.on, c.name, got, r.Why(c.who, c.operation, c.on, c.name))
		}
	}
	open := NewRules(&Settings{Everyone: true}, acls(t, "allow User:alice read topic orders"), true)
	if !open.Allows(user("zoe"), write, topic, "nobody's") || open.Allows(user("zoe"), write, topic, "orders") {
		t.Error("allow.everyone.if.no.acl.found must apply only to resources without ACLs")
	}
	if early := NewRules(&Settings{Everyone: true, SuperUsers: []Principal{{"User", "root"}}}, image.Empty(), false); early.Allows(user("zoe"), read, topic, "t") || !early.Allows(user("root"), read, topic, "t") {
		t.Error("only super users may have access before the ACLs are loaded")
	}
}

func TestAllowsAnyTopic(t *testing.T) {
	for _, c := range []struct {
		acls string
		want bool
	}{
		{"", false}, {"allow User:alice write topic a", true}, {"allow User:alice all topic a prefixed", true}, {"allow User:alice read topic a", false}, {"allow User:bob write topic a", false},
		{"allow User:alice write topic a;deny User:alice write topic *", false}, {"allow User:alice write topic a;deny User:* write topic a", false},
		{"allow User:alice write topic abc;deny User:alice all topic ab prefixed", false}, {"allow User:alice write topic abc prefixed;deny User:alice all topic ab prefixed", false},
		{"allow User:alice write topic abc;deny User:alice write topic b prefixed", true}, {"allow User:alice write topic *", true},
	} {
		var lines []string
		if c.acls != "" {
			lines = strings.Split(c.acls, ";")
		}
		if got := NewRules(&Settings{}, acls(t, lines...), true).AllowsAny(user("alice"), write, topic); got != c.want {
			t.Errorf("%q: %t", c.acls, got)
		}
	}
}

func TestACLFilterMatching(t *testing.T) {
	img := acls(t, "allow User:a read topic orders", "allow User:a read topic ord prefixed", "allow User:a read topic *", "allow User:b read topic orders", "allow User:a read group orders")
	name, who := "orders", "User:a"
	for _, c := range []struct {
		choice Choice
		want   int
	}{
		{Choice{}, 5}, {Choice{Type: topic, Name: &name, Pattern: kmsg.ACLResourcePatternTypeMatch}, 4}, {Choice{Type: topic, Name: &name, Pattern: kmsg.ACLResourcePatternTypeLiteral}, 2},
		{Choice{Type: topic, Pattern: kmsg.ACLResourcePatternTypePrefixed}, 1}, {Choice{Name: &name, Principal: &who, Pattern: kmsg.ACLResourcePatternTypeAny}, 2}, {Choice{Operation: write}, 0},
	} {
		f := c.choice
		for _, any := range []*int8{(*int8)(&f.Type), (*int8)(&f.Pattern), (*int8)(&f.Operation), (*int8)(&f.Permission)} {
			*any = max(*any, 1)
		}
		n := 0
		for a := range img.ACLs() {
			if f.Matches(a) {
				n++
			}
		}
		if n != c.want || f.Unknown() != "" {
			t.Errorf("%+v matches %d ACLs, want %d", c.choice, n, c.want)
		}
	}
	if (&Choice{}).Unknown() == "" {
		t.Error("a filter with unknown enum values was accepted")
	}
}

func BenchmarkVerdict(b *testing.B) {
	var lines []string
	for i := range 10_000 {
		lines = append(lines, fmt.Sprintf("allow User:u%d read topic team-%d-%s prefixed", i, i, strings.Repeat("x", i%7)))
	}
	r, who := NewRules(&Settings{}, acls(b, lines...), true), user("u77")
	b.ReportAllocs()
	for b.Loop() {
		r.Allows(who, read, topic, "team-77-orders-of-the-year")
	}
}

func TestACLHostsWithCIDRRanges(t *testing.T) {
	r := NewRules(&Settings{}, acls(t, "allow User:a read topic t from 10.1.2.3/16",
		"deny User:a read topic t from 10.1.9.0/24", "allow User:a read topic t from 2001:db8::/32"), true)
	for host, want := range map[string]bool{"10.1.0.0": true, "10.1.255.255": true, "10.2.0.0": false,
		"10.1.9.7": false, "2001:db8::1": true, "2001:db8::1%eth0": true, "2001:db9::1": false, "": false} { // any order
		who := &Subject{Principal: Principal{"User", "a"}, Host: host}
		if r.Allows(who, read, topic, "t") != want || want && !r.AllowsAny(who, read, topic) {
			t.Errorf("from %q: want %t", host, want)
		}
	}
}

func TestACLHostMatchesInEveryNotation(t *testing.T) {
	for written, client := range map[string]string{ // any order: the cases are independent
		"2001:DB8::A": "2001:db8::a", "2001:0db8:0:0:0:0:0:000a": "2001:db8::a", "::ffff:10.0.0.9": "10.0.0.9",
	} {
		r := NewRules(&Settings{}, acls(t, "allow User:a read topic t", "deny User:a read topic t from "+written), true)
		if r.Allows(&Subject{Principal: Principal{"User", "a"}, Host: client}, read, topic, "t") {
			t.Errorf("a DENY for %s does not apply to %s", written, client)
		}
		if !r.Allows(user("a"), read, topic, "t") {
			t.Errorf("a DENY for %s applies to another host", written)
		}
	}
}
