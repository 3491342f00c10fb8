package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/core/config"
	"odradek/core/security/access"
	"odradek/internal/admin/aclcheck"
	"odradek/internal/admin/validate"
)

// warnIneffectiveACLs warns about new ACLs that have no effect because a DENY ACL or super.users takes precedence. It
// skips that check if the user may not describe ACLs.
func (s *session) warnIneffectiveACLs(ctx context.Context, acls []clientlib.ACL) {
	checker, err := aclcheck.Load(ctx, s.admin())
	warned := map[string]bool{}
	for _, a := range acls {
		kind, name, _ := strings.Cut(a.Principal, ":")
		for _, text := range append(validate.ACLWarnings(a, checker), groupWarning(kind, name, checker)) {
			if text != "" && !warned[text] {
				warned[text] = true
				s.say("odradek: %s", text)
			}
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

// groupWarning returns the reason why the cluster applies a group's ACL to no user, or "". The checker may be nil.
func groupWarning(kind, name string, checker *aclcheck.Checker) string {
	switch {
	case kind != access.GroupType || checker == nil:
	case checker.GroupsIgnored:
		return groupsIgnored
	case !checker.HasMembers(name) && !checker.CredentialGroups():
		return fmt.Sprintf("Group:%s has no members yet: add them with odradek user groups add, or set %s or %s", name,
			config.GroupsClaimKey, config.GroupsAttributeKey)
	}
	return ""
}
