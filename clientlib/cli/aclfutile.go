package cli

import (
	"context"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/internal/aclcheck"
	"odradek/core/access"
	"odradek/core/config"
)

// tellFutile tells of new ACLs that change nothing, since another one or super.users comes before
// them. Who may not see the ACLs is told nothing.
func (s *session) tellFutile(ctx context.Context, acls []clientlib.ACL) {
	checker, err := aclcheck.Load(ctx, s.admin())
	if err != nil {
		return
	}
	told := map[string]bool{}
	for _, a := range acls {
		kind, name, _ := strings.Cut(a.Principal, ":")
		if kind == access.GroupType && !checker.CredentialGroups() && !checker.HasMembers(name) && !told[a.Principal] {
			told[a.Principal] = true
			s.say("odradek: %s has no members yet: add them with odradek user groups add, or set %s or %s", a.Principal,
				config.GroupsClaimKey, config.GroupsAttributeKey)
		}
		if name == "*" || a.Name == "*" { // others are meant by it, too
			continue
		}
		d, _ := checker.Check(aclcheck.Request{Principal: access.Principal{Type: kind, Name: name}, // cannot fail
			Host: strings.Trim(a.Host, "*"), Operation: a.Operation, Type: a.Type, Name: a.Name})
		why := d.Reason
		if d.Stored {
			why += " for " + groupPrefix + d.Group
		}
		text := ""
		switch {
		case why == "super.users" && a.Permission == kmsg.ACLPermissionTypeDeny:
			text = a.Principal + " is in super.users, so DENY ACLs have no effect on this user"
		case strings.HasPrefix(why, "DENY ") && a.Permission == kmsg.ACLPermissionTypeAllow:
			text = a.Principal + " is still denied access to " + a.Name + ": " + why + " takes precedence"
		}
		if text != "" && !told[text] {
			told[text] = true
			s.say("odradek: %s", text)
		}
	}
}
