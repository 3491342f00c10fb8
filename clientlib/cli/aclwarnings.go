package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/internal/aclcheck"
	"odradek/core/access"
	"odradek/core/config"
)

// warnIneffectiveACLs warns about new ACLs that have no effect because a DENY ACL or super.users takes precedence. It
// skips that check if the user may not describe ACLs.
func (s *session) warnIneffectiveACLs(ctx context.Context, acls []clientlib.ACL) {
	checker, err := aclcheck.Load(ctx, s.admin())
	warned := map[string]bool{}
	for _, a := range acls {
		kind, name, _ := strings.Cut(a.Principal, ":")
		if text := groupWarning(kind, name, checker); text != "" && !warned[text] {
			warned[text] = true
			s.say("odradek: %s", text)
		}
		if err != nil || name == "*" || a.Name == "*" { // a wildcard also covers other principals or resources
			continue
		}
		d, _ := checker.Check(aclcheck.Request{Principal: access.Principal{Type: kind, Name: name}, // cannot fail
			Host: strings.Trim(a.Host, "*"), Operation: a.Operation, Type: a.Type, Name: a.Name})
		reason := d.Reason
		if d.Stored {
			reason += " for " + groupPrefix + d.Group
		}
		text := ""
		switch {
		case reason == "super.users" && a.Permission == kmsg.ACLPermissionTypeDeny:
			text = a.Principal + " is in super.users, so DENY ACLs have no effect on this user"
		case strings.HasPrefix(reason, "DENY ") && a.Permission == kmsg.ACLPermissionTypeAllow:
			text = a.Principal + " is still denied access to " + a.Name + ": " + reason + " takes precedence"
		}
		if text != "" && !warned[text] {
			warned[text] = true
			s.say("odradek: %s", text)
		}
	}
}

// groupWarning returns the reason why an ACL's principal may not match the intended group, or "" if there is none. The
// checker may be nil.
func groupWarning(kind, name string, checker *aclcheck.Checker) string {
	who := kind + ":" + name
	switch invalid := access.CheckGroupName(name); {
	case kind == "User" && strings.HasPrefix(strings.ToLower(name), "group:"):
		return who + " is a user: for a group, write Group:NAME"
	case kind != access.GroupType:
	case checker != nil && checker.GroupsIgnored:
		return groupsIgnored
	case invalid != nil:
		return fmt.Sprintf("the ACL matches no group: %v", invalid)
	case checker != nil && checker.HasMembers(name):
	case name != "*" && strings.Contains(name, "*"):
		return who + " is not a wildcard, and matches only a group with exactly this name: name each group"
	case strings.Contains(name, ",") && !strings.Contains(name, "="):
		return who + " is one group: for several groups, repeat --allow or --deny"
	case checker != nil && !checker.CredentialGroups():
		return fmt.Sprintf("%s has no members yet: add them with odradek user groups add, or set %s or %s", who,
			config.GroupsClaimKey, config.GroupsAttributeKey)
	}
	return ""
}
