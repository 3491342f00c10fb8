package access

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/image"
)

func member(t testing.TB, name string, groups ...string) *Subject {
	t.Helper()
	s := user(name)
	var err error
	if s.Groups, err = NewGroups(groups...); err != nil {
		t.Fatal(err)
	}
	return s
}

// TestEveryCombinationOfGroupACLs compares each subset of the entries with the rule that any DENY wins, and that
// otherwise any ALLOW is enough. It does so for each form of pattern, and for authorization by resource type.
func TestEveryCombinationOfGroupACLs(t *testing.T) {
	// Alice is not a member of the last group.
	principals := []string{"User:alice", "Group:claimed", "Group:stored", "Group:claim"}
	for _, pattern := range []string{"orders", "ord prefixed", "*"} {
		for subset := range 1 << (2 * len(principals)) {
			lines := []string{"allow Member:alice describe user Group:stored",
				"allow Member:bob describe user Group:claim"}
			var allowed, denied bool
			for i, p := range principals {
				if subset>>(2*i)&1 != 0 {
					lines, allowed = append(lines, "allow "+p+" write topic "+pattern), allowed || i < 3
				}
				if subset>>(2*i)&2 != 0 {
					lines, denied = append(lines, "deny "+p+" write topic "+pattern), denied || i < 3
				}
			}
			img, alice, want := acls(t, lines...), member(t, "alice", "a", "claimed", "z"), allowed && !denied
			r := NewRules(&Settings{}, img, true)
			if r.Allows(alice, write, topic, "orders") != want || r.AllowsAny(alice, write, topic) != want {
				t.Fatalf("%q: want allowed=%t", lines, want)
			}
			if a := r.DecidingACL(alice, write, topic, "orders"); (a != nil) != (allowed || denied) ||
				a != nil && (a.PermissionType == int8(kmsg.ACLPermissionTypeDeny)) != denied {
				t.Fatalf("%q: the deciding ACL is %+v", lines, a)
			}
			open := NewRules(&Settings{Everyone: true}, img, true)
			if open.Allows(alice, write, topic, "orders") != (want || subset == 0) {
				t.Fatalf("%q: wrong verdict with allow.everyone.if.no.acl.found", lines)
			}
		}
	}
}

func TestGroupACLDecisions(t *testing.T) {
	img := acls(t, "allow Group:eng read topic t", "allow Group:ops read topic t from 10.0.0.9",
		"allow User:ann read topic t", "deny Group:temps read topic t", "allow Group:* read topic staff",
		"allow User:ann read topic own", "allow Member:sam describe user Group:eng",
		"deny Member:eve describe user Group:eng", "allow Member:eve describe user Group:eng prefixed")
	with := func(s *Subject, change func(*Subject)) *Subject { change(s); return s }
	delegated := func(s *Subject) { s.ByToken = true }
	unknown := func(s *Subject) { s.Groups = UnknownGroups }
	for _, c := range []struct {
		why         string
		who         *Subject
		topic       string
		credentials bool
		want        bool
	}{
		{"an ACL alone gives a group no members", user("eng"), "t", false, false},
		{"names are case-sensitive", member(t, "x", "Eng"), "t", true, false},
		{"the host of the ACL counts", member(t, "x", "ops"), "t", true, false},
		{"Group:* matches any group", member(t, "x", "ops"), "staff", true, true},
		{"Group:* matches a stored group", user("sam"), "staff", false, true},
		{"Group:* needs a group", user("x"), "staff", true, false},
		{"only an exact entry is a membership", user("eve"), "t", false, false},
		{"a super user ignores a DENY", member(t, "root", "temps"), "t", true, true},
		{"a group is never a super user", member(t, "x", "admins"), "t", true, false},
		{"a delegation token gets every DENY", with(user("ann"), delegated), "t", true, false},
		{"but only if credentials have groups", with(user("ann"), delegated), "t", false, true},
		{"a delegation token keeps the user's ACLs", with(user("ann"), delegated), "own", true, true},
		{"a delegation token keeps stored groups", with(user("sam"), delegated), "staff", true, true},
		{"unknown groups get every DENY", with(user("ann"), unknown), "t", true, false},
		{"unknown groups get no ALLOW", with(user("ann"), unknown), "staff", true, false},
		{"a custom principal of type Group", &Subject{Principal: Principal{"Group", "eng"}}, "t", false, true},
	} {
		r := NewRules(&Settings{CredentialGroups: c.credentials,
			SuperUsers: []Principal{{"User", "root"}, {"Group", "admins"}}}, img, true)
		if got := r.Allows(c.who, read, topic, c.topic); got != c.want {
			t.Errorf("%s: allowed=%t: %s", c.why, got, r.Why(c.who, read, topic, c.topic))
		}
	}
	if NewRules(&Settings{}, img, false).Allows(member(t, "x", "eng"), read, topic, "t") {
		t.Error("a group has access before the node knows all ACLs")
	}
}

func groupNames(n int) (names []string) {
	for i := range n {
		names = append(names, fmt.Sprint("team-", i))
	}
	return names
}

func TestGroupLimits(t *testing.T) {
	for _, c := range []struct {
		names []string
		err   string
	}{
		{groupNames(MaxGroups), ""},
		{slices.Concat(groupNames(MaxGroups), groupNames(2), []string{"", " "}), ""},
		{groupNames(MaxGroups + 1), "1001 groups exceed the limit of 1000"},
		{[]string{strings.Repeat("x", MaxGroupNameBytes)}, ""},
		{[]string{"a", strings.Repeat("x", MaxGroupNameBytes+1)}, "the limit is 512"},
		{[]string{"a\nadmins"}, "control character"},
		{[]string{string(UnknownGroups)}, "control character"},
		{[]string{"\xff"}, "not UTF-8"},
	} {
		groups, err := NewGroups(c.names...)
		if (err == nil) != (c.err == "") || err != nil && !strings.Contains(err.Error(), c.err) {
			t.Errorf("%.40q: got %v, want %q", c.names[0], err, c.err)
		}
		if parsed, err := ParseGroups([]byte(groups)); err != nil || parsed != groups {
			t.Errorf("%.40q does not survive an envelope: %v", c.names[0], err)
		}
	}
	if _, err := ParseGroups([]byte(strings.Join(groupNames(MaxGroups+2), "\n"))); err == nil {
		t.Error("an envelope may exceed the limit")
	}
}

// tenThousandACLs returns a metadata image in which each of 5,000 groups has two ACLs: one on a prefix of the topic
// "orders", and one on the topic itself.
func tenThousandACLs(t testing.TB) *image.Image {
	var lines []string
	for _, group := range groupNames(5000) {
		lines = append(lines, "allow Group:"+group+" read topic ord prefixed",
			"allow Group:"+group+" write topic orders")
	}
	return acls(t, lines...)
}

func TestGroupAuthorizationDoesNotAllocate(t *testing.T) {
	r, who := NewRules(&Settings{}, tenThousandACLs(t), true), member(t, "alice", groupNames(100)...)
	if n := testing.AllocsPerRun(20, func() {
		if !r.Allows(who, write, topic, "orders") {
			t.Fatal("denied")
		}
	}); n > 0 {
		t.Errorf("%v allocations for a verdict", n)
	}
}

func BenchmarkGroupVerdict(b *testing.B) {
	r, who := NewRules(&Settings{}, tenThousandACLs(b), true), member(b, "alice", groupNames(100)...)
	for b.Loop() {
		r.Allows(who, write, topic, "orders")
	}
}
