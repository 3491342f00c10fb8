// Package aclcheck predicts how the brokers authorize a request, and finds the ACL and the group that decide it.
package aclcheck

import (
	"cmp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/security/access"
)

// Request is an operation that a client attempts.
type Request struct {
	Principal access.Principal
	Groups    []string          // from the client's token or certificate; Check adds the stored groups
	Host      string            // the client's IP address; if it is empty, only ACLs for all hosts apply
	Operation kmsg.ACLOperation // one that access.Supports; ALL stands for every operation of the resource type
	Type      kmsg.ACLResourceType
	Name      string // access.ClusterName for the cluster

	DelegationToken bool // the client authenticates with a delegation token of Principal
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
	GroupsIgnored bool // no broker enforces ACLs for groups, so Load has left out the stored groups

	rules     *access.Rules
	populated map[string]bool // the groups that have stored members
	groupACLs bool
}

// New returns a Checker for the result of Admin.ACLs, which includes the stored groups.
func New(acls []clientlib.ACL, settings *access.Settings) (*Checker, error) {
	d, populated, groupACLs := image.Empty().Draft(), map[string]bool{}, false
	for i, a := range acls {
		groupACLs = groupACLs || strings.HasPrefix(a.Principal, access.GroupType+":")
		if _, group, ok := a.Membership(); ok {
			populated[group], populated["*"] = true, true
		}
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
	return &Checker{rules: access.NewRules(settings, img, true), populated: populated, groupACLs: groupACLs}, nil
}

// HasGroupACLs reports whether any ACL names a group.
func (c *Checker) HasGroupACLs() bool { return c.groupACLs }

// StoredGroups returns the stored groups of a principal.
func (c *Checker) StoredGroups(who access.Principal) []string { return c.rules.StoredGroups(who) }

// HasMembers reports whether a group has stored members. The name * stands for any group.
func (c *Checker) HasMembers(group string) bool { return c.populated[group] }

// CredentialGroups reports whether the brokers read groups from tokens or certificates. If they do, a Decision is exact
// only if Request.Groups is complete.
func (c *Checker) CredentialGroups() bool { return c.rules.CredentialGroups() }

// Check decides a request. For ALL, it returns the first denial, if there is one. It fails for invalid groups.
func (c *Checker) Check(r Request) (d Decision, err error) {
	s := &access.Subject{Principal: r.Principal, Host: r.Host, ByToken: r.DelegationToken}
	if s.Groups, err = access.NewGroups(r.Groups...); err != nil {
		return d, err
	}
	operations := []kmsg.ACLOperation{r.Operation}
	if r.Operation == kmsg.ACLOperationAll {
		operations = access.Operations(r.Type)
	}
	for _, r.Operation = range operations {
		if d = c.decide(s, &r); !d.Allowed {
			d = c.checkClusterPermission(s, r, d)
		}
		if !d.Allowed {
			break
		}
	}
	return d, nil
}

// checkClusterPermission checks whether a denied topic creation or deletion is allowed by the same operation on the
// cluster resource. In that case, Odradek and Apache Kafka ignore the topic's ACLs, including a DENY. Otherwise, it
// returns the denial unchanged.
func (c *Checker) checkClusterPermission(s *access.Subject, r Request, denial Decision) Decision {
	if r.Type != kmsg.ACLResourceTypeTopic ||
		r.Operation != kmsg.ACLOperationCreate && r.Operation != kmsg.ACLOperationDelete {
		return denial
	}
	r.Type, r.Name = kmsg.ACLResourceTypeCluster, access.ClusterName
	d := c.decide(s, &r)
	if !d.Allowed {
		return denial
	}
	d.Reason = r.Operation.String() + " on the cluster covers every topic: " + d.Reason
	return d
}

func (c *Checker) decide(s *access.Subject, r *Request) Decision {
	d := Decision{Allowed: c.rules.Allows(s, r.Operation, r.Type, r.Name),
		Reason: c.rules.Why(s, r.Operation, r.Type, r.Name)}
	a := c.rules.DecidingACL(s, r.Operation, r.Type, r.Name)
	if a == nil {
		return d
	}
	d.Rule = &clientlib.ACL{Principal: a.Principal, Host: a.Host, Operation: kmsg.ACLOperation(a.Operation),
		Permission: kmsg.ACLPermissionType(a.PermissionType), Type: kmsg.ACLResourceType(a.ResourceType),
		Pattern: kmsg.ACLResourcePatternType(a.PatternType), Name: a.ResourceName}
	if group, ok := strings.CutPrefix(a.Principal, access.GroupType+":"); ok {
		stored := c.StoredGroups(r.Principal)
		if group == "*" { // applies through any group
			group = cmp.Or(slices.Concat(stored, r.Groups, []string{group})...)
		}
		d.Group, d.Stored = group, slices.Contains(stored, group)
	}
	return d
}
