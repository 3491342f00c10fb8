// Package aclcheck predicts how the brokers authorize a request, and finds the ACL and the group that decide it.
package aclcheck

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/core/access"
	"odradek/core/image"
	"odradek/core/record"
)

// Request is an operation that a client attempts.
type Request struct {
	Principal access.Principal
	Groups    []string          // from the client's token or certificate; Check adds the stored groups
	Host      string            // the client's IP address; if it is empty, only ACLs for all hosts apply
	Operation kmsg.ACLOperation // one that access.Supports; ALL stands for every operation of the resource type
	Type      kmsg.ACLResourceType
	Name      string // access.ClusterName for the cluster
}

// Decision is the result of a Request.
type Decision struct {
	Allowed bool
	Reason  string         // such as "DENY PREFIXED logs-" or "super.users"
	Rule    *clientlib.ACL // the deciding ACL; nil if no ACL decides
	Group   string         // the group through which Rule applies; empty if Rule names a user
	Stored  bool           // Group is one of the user's stored groups
}

// Checker holds the ACLs and stored groups of a cluster at one time. It is safe for concurrent use.
type Checker struct {
	rules *access.Rules
	acls  []clientlib.ACL
}

// New returns a Checker for the result of Admin.ACLs, which includes the stored groups.
func New(acls []clientlib.ACL, settings *access.Settings) (*Checker, error) {
	d := image.Empty().Draft()
	for i, a := range acls {
		r := &image.AccessControlEntryRecord{ID: record.UUID{1, byte(i >> 16), byte(i >> 8), byte(i)},
			ResourceType: int8(a.Type), ResourceName: a.Name, PatternType: int8(a.Pattern), Principal: a.Principal,
			Host: a.Host, Operation: int8(a.Operation), PermissionType: int8(a.Permission)}
		if err := d.Replay(r); err != nil {
			return nil, err
		}
	}
	img, err := d.Freeze(image.At{})
	if err != nil {
		return nil, err
	}
	return &Checker{access.NewRules(settings, img, true), acls}, nil
}

// StoredGroups returns the stored groups of a principal.
func (c *Checker) StoredGroups(who access.Principal) (groups []string) {
	for _, a := range c.acls {
		if user, group, ok := a.Membership(); ok && who == (access.Principal{Type: "User", Name: user}) {
			groups = append(groups, group)
		}
	}
	return groups
}

// Check decides a request. For ALL, it returns the first denial, if there is one. It fails for invalid groups.
func (c *Checker) Check(r Request) (d Decision, err error) {
	operations := []kmsg.ACLOperation{r.Operation}
	if r.Operation == kmsg.ACLOperationAll {
		operations = access.Operations(r.Type)
	}
	for _, r.Operation = range operations {
		if d = c.decide(r); !d.Allowed {
			break
		}
	}
	return d, nil
}

func (c *Checker) decide(r Request) Decision {
	d := c.decideFor(r.Principal, r)
	stored := c.StoredGroups(r.Principal)
	for i, group := range append(stored, r.Groups...) {
		g := c.decideFor(access.Principal{Type: "Group", Name: group}, r)
		final := d.Reason == "super.users" || d.Rule != nil && !d.Allowed
		if !final && g.Rule != nil && g.Rule.Principal != "User:*" && (!g.Allowed || !d.Allowed) {
			d, d.Group, d.Stored = g, group, i < len(stored)
		}
	}
	return d
}

func (c *Checker) decideFor(who access.Principal, r Request) Decision {
	s := &access.Subject{Principal: who, Host: r.Host}
	d := Decision{Allowed: c.rules.Allows(s, r.Operation, r.Type, r.Name),
		Reason: c.rules.Why(s, r.Operation, r.Type, r.Name)}
	for i, a := range c.acls {
		if d.Reason == strings.Join([]string{a.Permission.String(), a.Pattern.String(), a.Name}, " ") {
			if one, err := New(c.acls[i:i+1], &access.Settings{}); err == nil &&
				one.rules.Why(s, r.Operation, r.Type, r.Name) == d.Reason {
				d.Rule = &a
			}
		}
	}
	return d
}
