package console

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/core/security/access"
	"odradek/internal/admin/aclcheck"
)

func TestWarningsBeforeACLChanges(t *testing.T) {
	type acls = []clientlib.ACL
	const cluster, topic = kmsg.ACLResourceTypeCluster, kmsg.ACLResourceTypeTopic
	const alter, describe, all = kmsg.ACLOperationAlter, kmsg.ACLOperationDescribe, kmsg.ACLOperationAll
	const allow, deny = kmsg.ACLPermissionTypeAllow, kmsg.ACLPermissionTypeDeny
	const will, may, closes, opens = "You will lock", "You may lock", "After its first ACL", "opens the resource"
	own, bobs := rule(allow, "User:me", alter, cluster), rule(allow, "User:bob", alter, cluster)
	ops, member := rule(allow, "Group:ops", all, cluster), clientlib.MembershipACL("me", "ops")
	denyInterns, denyHost := rule(deny, "Group:interns", all, cluster), rule(deny, "User:me", alter, cluster)
	denyHost.Host = "10.0.0.7"
	onTopic, open := rule(allow, "User:bob", kmsg.ACLOperationRead, topic), &access.Settings{Everyone: true}
	me := access.Principal{Type: "User", Name: "me"}
	for name, test := range map[string]struct {
		aclChange
		lockout, others string
	}{
		"own ACL deleted":       {aclChange{before: acls{own}, removed: acls{own}}, will, ""},
		"one of two deleted":    {aclChange{before: acls{own, ops, member}, removed: acls{own}}, "", ""},
		"other user's deleted":  {aclChange{before: acls{own, bobs}, removed: acls{bobs}}, "", ""},
		"group's ACL deleted":   {aclChange{before: acls{ops, member}, removed: acls{ops}}, will, ""},
		"group left":            {aclChange{before: acls{ops, member}, removed: acls{member}}, will, ""},
		"token's group deleted": {aclChange{before: acls{ops}, removed: acls{ops}}, may, ""},
		"denied group joined": {aclChange{before: acls{own, denyInterns},
			added: acls{clientlib.MembershipACL("me", "interns")}}, will, ""},
		"all denied": {aclChange{before: acls{own},
			added: acls{rule(deny, "User:*", describe, cluster)}}, will, ""},
		"host denied":        {aclChange{before: acls{own}, added: acls{denyHost}}, may, ""},
		"other group denied": {aclChange{before: acls{own}, added: acls{denyInterns}}, "", ""},
		"group denied, with a token": {aclChange{before: acls{own}, added: acls{denyInterns}, unknownGroups: true},
			may, ""},
		"topic denied": {aclChange{before: acls{own}, added: acls{rule(deny, "User:*", all, topic)}}, "", ""},
		"super user": {aclChange{settings: &access.Settings{SuperUsers: []access.Principal{me}},
			added: acls{rule(deny, "User:*", all, cluster)}}, "", ""},
		"first ACL of the cluster": {aclChange{settings: open, added: acls{bobs}}, will, closes},
		"first ACL of a topic":     {aclChange{settings: open, added: acls{onTopic}}, "", closes},
		"last ACL of a topic": {aclChange{settings: open, before: acls{onTopic},
			removed: acls{onTopic}}, "", opens},
	} {
		if test.user = me; test.settings == nil {
			test.settings = &access.Settings{}
		}
		lockout, others, err := test.warnings()
		for _, text := range [][2]string{{lockout, test.lockout}, {others, test.others}} {
			if err != nil || !strings.Contains(text[0], text[1]) || text[1] == "" && text[0] != "" {
				t.Errorf("%s: got %q, %v; want %q", name, text[0], err, text[1])
			}
		}
	}
}

func TestGroupsPreventNoLockoutOnKafka(t *testing.T) {
	const allow, cluster = kmsg.ACLPermissionTypeAllow, kmsg.ACLResourceTypeCluster
	own, ops := rule(allow, "User:me", kmsg.ACLOperationAll, cluster), rule(allow, "Group:ops", kmsg.ACLOperationAll,
		cluster)
	for _, kafka := range []bool{false, true} {
		var ask confirmPage
		change := aclChange{before: []clientlib.ACL{own, clientlib.MembershipACL("me", "ops")},
			added: []clientlib.ACL{ops}, removed: []clientlib.ACL{own},
			user: access.Principal{Type: "User", Name: "me"}}
		must(t, change.explain(&ask, aclcheck.Authorizer{}, kafka))
		text := strings.Join(ask.Warnings, " ")
		if strings.Contains(text, "You will lock") != kafka || strings.Contains(text, kafkaIgnoresGroups) != kafka {
			t.Errorf("Kafka %t: the warnings are %q", kafka, text)
		}
	}
}
