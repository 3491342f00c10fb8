package console

import (
	"context"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/core/security/access"
	"odradek/internal/admin/aclcheck"
)

// principal returns the session's principal, derived from its user name. The result is wrong if the session uses a
// client certificate, or if the brokers map names to other principals.
func (s *session) principal() access.Principal {
	if s.login() == "" {
		return access.Anonymous()
	}
	return access.Principal{Type: "User", Name: s.login()}
}

// authorizer returns the authorizer settings of the brokers. It marks them as unknown if the user may not read the
// brokers' configuration, or if no broker responds in time.
func (s *session) authorizer(ctx context.Context) *aclcheck.Authorizer {
	ctx, cancel := s.admin().WithTimeout(ctx, brokerTimeout)
	defer cancel()
	if found, err := aclcheck.LoadAuthorizer(ctx, s.admin()); err == nil {
		return found
	}
	return &aclcheck.Authorizer{SuperUsersUnknown: true, EveryoneUnknown: true}
}

const kafkaIgnoresGroups = "This cluster has Apache Kafka brokers. Kafka's standard authorizer stores groups and " +
	"their ACLs, but ignores them, including each DENY."

// concernsGroup reports whether an ACL names a group of users or stores a membership.
func concernsGroup(a clientlib.ACL) bool {
	_, _, member := a.Membership()
	return member || strings.HasPrefix(a.Principal, groupPrefix)
}

// aclChange is a planned change of ACLs or stored groups.
type aclChange struct {
	settings               *access.Settings
	before, added, removed []clientlib.ACL

	user          access.Principal // the user who makes the change
	unknownGroups bool             // the user may have groups from a token or a certificate
}

// addSideEffects adds the side effects of a change to its confirmation page. If the user may lock themselves out, the
// page asks for their name.
func (s *session) addSideEffects(
	ctx context.Context, confirmation *confirmPage, before, added, removed []clientlib.ACL,
) error {
	kafka, err := s.admin().HasKafkaBrokers(ctx)
	if err != nil {
		return err
	}
	login := s.config.Login
	change := aclChange{before: before, added: added, removed: removed, user: s.principal(),
		unknownGroups: login == nil && s.config.TLS != nil || login != nil && login.Tokens != nil}
	return change.explain(confirmation, *s.authorizer(ctx), kafka)
}

func (c *aclChange) explain(confirmation *confirmPage, authorizer aclcheck.Authorizer, kafka bool) error {
	if c.settings = &authorizer.Settings; kafka {
		if slices.ContainsFunc(c.added, concernsGroup) {
			confirmation.Warnings = append(confirmation.Warnings, kafkaIgnoresGroups)
		}
		c.before, c.added, c.removed = withoutGroups(c.before), withoutGroups(c.added), withoutGroups(c.removed)
	}
	lockout, others, err := c.warnings()
	if lockout != "" {
		confirmation.Warnings, confirmation.Name = append(confirmation.Warnings, lockout), c.user.Name
	}
	if err == nil && authorizer.EveryoneUnknown {
		c.settings.Everyone = true
		if _, others, err = c.warnings(); others != "" {
			others = "The console cannot read allow.everyone.if.no.acl.found. If it is true, this warning applies: " +
				others
		}
	}
	if others != "" {
		confirmation.Warnings = append(confirmation.Warnings, others)
	}
	return err
}

// warnings returns the effect on the user's own permission to manage ACLs, and the effect on clients that no ACL names.
func (c *aclChange) warnings() (lockout, others string, err error) {
	kept := slices.DeleteFunc(slices.Clone(c.before),
		func(a clientlib.ACL) bool { return slices.Contains(c.removed, a) })
	before, err := aclcheck.New(c.before, c.settings)
	if err != nil {
		return "", "", err
	}
	after, err := aclcheck.New(append(kept, c.added...), c.settings)
	if err != nil {
		return "", "", err
	}
	return c.lockoutWarning(before, after), c.effectOnOthers(before, after), nil
}

func allows(c *aclcheck.Checker, r aclcheck.Request) bool {
	d, err := c.Check(r)
	return err == nil && d.Allowed
}

func (c *aclChange) lockoutWarning(before, after *aclcheck.Checker) string {
	const remedy = " Only a super user or another administrator can then restore your access."
	if slices.Contains(c.settings.SuperUsers, c.user) {
		return ""
	}
	allowedByKnownACLs := true // whether the ACLs that the console can evaluate allow the user to make this change
	for _, operation := range []kmsg.ACLOperation{kmsg.ACLOperationAlter, kmsg.ACLOperationDescribe} {
		r := aclcheck.Request{Principal: c.user, Operation: operation, Type: kmsg.ACLResourceTypeCluster,
			Name: access.ClusterName}
		if !allows(before, r) {
			allowedByKnownACLs = false
		} else if !allows(after, r) {
			return "You will lock yourself out: " + c.user.String() + " loses the " + operation.String() +
				" permission on the cluster, which you need to manage users and ACLs." + remedy
		}
	}
	risky := slices.ContainsFunc(c.removed, func(a clientlib.ACL) bool {
		return !allowedByKnownACLs &&
			(managesACLs(a) && a.Permission == kmsg.ACLPermissionTypeAllow || c.isOwnMembership(a))
	}) || slices.ContainsFunc(c.added, func(a clientlib.ACL) bool {
		if !managesACLs(a) || a.Permission == kmsg.ACLPermissionTypeAllow {
			return !allowedByKnownACLs && c.isOwnMembership(a)
		}
		return !allowedByKnownACLs || a.Host != "*" || c.unknownGroups && strings.HasPrefix(a.Principal, "Group:")
	})
	if risky {
		return "You may lock yourself out. The change affects who can manage users and ACLs, and the console does " +
			"not know all of your groups, your address or whether you are a super user." + remedy
	}
	return ""
}

// managesACLs reports whether an ACL concerns the permissions that the security pages need.
func managesACLs(a clientlib.ACL) bool {
	return a.Type == kmsg.ACLResourceTypeCluster && slices.Contains([]kmsg.ACLOperation{kmsg.ACLOperationAll,
		kmsg.ACLOperationAlter, kmsg.ACLOperationDescribe}, a.Operation)
}

func (c *aclChange) isOwnMembership(a clientlib.ACL) bool {
	user, _, ok := a.Membership()
	return ok && user == c.user.Name
}

// effectOnOthers returns a warning if the change affects other users through allow.everyone.if.no.acl.found. With that
// setting, creating the first ACL of a resource denies access to all other users, and deleting its last ACL allows
// access to all users.
func (c *aclChange) effectOnOthers(before, after *aclcheck.Checker) string {
	for _, a := range slices.Concat(c.added, c.removed) {
		if _, _, member := a.Membership(); member || !c.settings.Everyone {
			continue
		}
		r := aclcheck.Request{Principal: access.Principal{Type: "User"}, Operation: kmsg.ACLOperationAll, Type: a.Type,
			Name: a.Name}
		switch was, will := allows(before, r), allows(after, r); {
		case was && !will:
			return "The resource is open to all users, because of allow.everyone.if.no.acl.found. After its first " +
				"ACL, each client needs an ACL that allows it."
		case will && !was:
			return "This change opens the resource to all users. allow.everyone.if.no.acl.found does that for a " +
				"resource without ACLs."
		}
	}
	return ""
}
