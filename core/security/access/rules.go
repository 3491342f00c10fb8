package access

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/image"
)

// ClusterName is the name of the only resource of type CLUSTER.
const ClusterName = "kafka-cluster"

// Settings holds the authorizer's configuration.
type Settings struct {
	SuperUsers []Principal // super.users
	Everyone   bool        // allow.everyone.if.no.acl.found

	CredentialGroups bool // the node reads groups from tokens or certificates
}

// Rules holds the ACLs of a cluster, indexed for lookups. It is immutable and safe for concurrent use.
type Rules struct {
	settings *Settings
	loaded   bool // false until the node has loaded its metadata, which includes all DENY entries
	literal  map[resource][]entry
	prefixed map[resource][]entry
	lengths  map[kmsg.ACLResourceType][]int // the prefix lengths, in ascending order

	// byGroup holds the entries for groups. These entries are not in literal or prefixed, but their resources are still
	// keys of those maps.
	byGroup map[pattern]*groupEntries
	members map[Principal][]string // sorted stored groups
}

// pattern identifies a resource by its literal name or by a prefix.
type pattern struct {
	resource
	prefixed bool
}

type resource struct {
	kind kmsg.ACLResourceType
	name string
}

// entry is an ACL in the form in which Rules evaluates it.
type entry struct {
	principal Principal
	host      string // in Java's format, or * for any host
	operation kmsg.ACLOperation
	deny      bool
	network   netip.Prefix // valid if host is a CIDR range
	acl       *image.AccessControlEntryRecord
}

const (
	wildcardName = "*"
	wildcardHost = "*"
)

var wildcardUser = Principal{"User", "*"}

// NewRules indexes the ACLs of a metadata image. If loaded is false, the rules deny access to all but super users.
func NewRules(settings *Settings, img *image.Image, loaded bool) *Rules {
	r := &Rules{settings: settings, loaded: loaded, literal: map[resource][]entry{}, prefixed: map[resource][]entry{}, lengths: map[kmsg.ACLResourceType][]int{}}
	r.byGroup, r.members = map[pattern]*groupEntries{}, map[Principal][]string{}
	for a := range img.ACLs() {
		r.index(a)
	}
	return r
}

// index adds an ACL. It copies the lists of groups and lengths that it changes, because earlier rules may share them.
func (r *Rules) index(a *image.AccessControlEntryRecord) {
	if user, group, ok := Membership(a); ok {
		who := Principal{"User", user}
		i, _ := slices.BinarySearch(r.members[who], group)
		r.members[who] = slices.Insert(slices.Clip(r.members[who]), i, group)
		return
	}
	kind, name, _ := strings.Cut(a.Principal, ":")
	e := entry{principal: Principal{kind, name}, host: a.Host, operation: kmsg.ACLOperation(a.Operation),
		deny: kmsg.ACLPermissionType(a.PermissionType) == kmsg.ACLPermissionTypeDeny, acl: a}
	if e.host != wildcardHost {
		if address, err := netip.ParseAddr(a.Host); err == nil { // an address has several notations
			e.host = address.Unmap().String()
		}
		e.host, e.network = (&Subject{Host: e.host}).javaHost(), Network(a.Host)
	}
	p := patternOf(a)
	r.add(p, e)
	if i, listed := slices.BinarySearch(r.lengths[p.kind], len(p.name)); p.prefixed && !listed {
		r.lengths[p.kind] = slices.Insert(slices.Clip(r.lengths[p.kind]), i, len(p.name))
	}
}

func (r *Rules) table(p pattern) map[resource][]entry {
	if p.prefixed {
		return r.prefixed
	}
	return r.literal
}

func (r *Rules) add(p pattern, e entry) {
	list := r.table(p)[p.resource]
	if e.principal.Type == GroupType {
		if r.byGroup[p] == nil {
			r.byGroup[p] = &groupEntries{byName: map[string][]entry{}}
		}
		r.byGroup[p].add(e)
	} else {
		list = append(list, e)
	}
	r.table(p)[p.resource] = list
}

// visit calls found for the entries of a pattern that apply to a client, and reports whether the pattern has any entry.
func (r *Rules) visit(c *client, p pattern, found func(*entry)) bool {
	list, exists := r.table(p)[p.resource]
	if !exists {
		return false
	}
	if g := r.byGroup[p]; g != nil {
		g.visit(c, found)
	}
	for i := range list {
		if list[i].appliesTo(c.who, c.host) {
			found(&list[i])
		}
	}
	return true
}

// Loaded reports whether the rules contain all ACLs of the cluster.
func (r *Rules) Loaded() bool { return r.loaded }

// Allows reports whether a subject may perform an operation on a resource.
func (r *Rules) Allows(s *Subject, operation kmsg.ACLOperation, on kmsg.ACLResourceType, name string) bool {
	if slices.Contains(r.settings.SuperUsers, s.Principal) {
		return true
	}
	v := r.evaluate(s, operation, on, name)
	return r.loaded && v.denied == nil && (v.allowed != nil || !v.heard && r.settings.Everyone)
}

// Why explains the result of Allows. It describes the deciding ACL, or the default that applies without one.
func (r *Rules) Why(s *Subject, operation kmsg.ACLOperation, on kmsg.ACLResourceType, name string) string {
	v := r.evaluate(s, operation, on, name)
	switch {
	case slices.Contains(r.settings.SuperUsers, s.Principal):
		return "super.users"
	case !r.loaded:
		return "the node has not loaded its metadata yet"
	case v.denied != nil:
		return v.denied.describe()
	case v.allowed != nil:
		return v.allowed.describe()
	case v.heard:
		return "no ACL for this resource allows the operation"
	}
	return "the resource has no ACLs, so allow.everyone.if.no.acl.found applies"
}

func (r *Rules) evaluate(s *Subject, operation kmsg.ACLOperation, on kmsg.ACLResourceType, name string) verdict {
	c, v := r.clientOf(s), verdict{operation: operation}
	check := func(name string, prefixed bool) {
		v.heard = r.visit(&c, pattern{resource{on, name}, prefixed}, v.add) || v.heard
	}
	for _, n := range r.lengths[on] {
		if n > len(name) {
			break
		}
		check(name[:n], true)
	}
	check(name, false)
	if name != wildcardName {
		check(wildcardName, false)
	}
	return v
}

// verdict accumulates the result of the ACLs that were evaluated so far.
type verdict struct {
	operation       kmsg.ACLOperation
	heard           bool // the resource has at least one ACL, for any principal
	allowed, denied *entry
}

func (v *verdict) add(e *entry) {
	switch {
	case v.denied != nil || !e.matchesOperation(v.operation):
	case e.deny:
		v.denied = e
	default:
		v.allowed = e
	}
}

// appliesTo reports whether the ACL applies to a principal that connects from host.
func (e *entry) appliesTo(who Principal, host string) bool {
	return (e.principal == who || e.principal == wildcardUser) && e.isFrom(host)
}

func (e *entry) isFrom(host string) bool {
	return e.host == wildcardHost || e.host == host || e.rangeContains(host)
}

// Network parses the host of an ACL as a CIDR range, such as 10.0.0.0/8. The result is invalid if host is not a range.
func Network(host string) netip.Prefix {
	network, _ := netip.ParsePrefix(host)
	return network
}

func (e *entry) rangeContains(host string) bool {
	if !e.network.IsValid() {
		return false
	}
	address, _ := netip.ParseAddr(host)
	return e.network.Contains(address.WithZone(""))
}

// matchesOperation reports whether the ACL applies to an operation. Allowing READ, WRITE, DELETE or ALTER implies
// DESCRIBE, and allowing ALTER_CONFIGS implies DESCRIBE_CONFIGS. A DENY entry implies nothing.
func (e *entry) matchesOperation(operation kmsg.ACLOperation) bool {
	switch {
	case e.operation == kmsg.ACLOperationAll || e.operation == operation:
		return true
	case e.deny:
		return false
	case operation == describe:
		return e.operation == read || e.operation == write || e.operation == remove || e.operation == alter
	case operation == describeConfigs:
		return e.operation == alterConfigs
	}
	return false
}

// AllowsAny reports whether a subject may perform an operation on at least one resource of a type. Like Kafka, it first
// checks a resource named "hardcode", which represents the resources without ACLs.
func (r *Rules) AllowsAny(s *Subject, operation kmsg.ACLOperation, on kmsg.ACLResourceType) bool {
	if r.Allows(s, operation, on, "hardcode") {
		return true
	}
	if !r.loaded {
		return false
	}
	c := r.clientOf(s)
	hasACL := func(p pattern, deny bool) (found bool) {
		r.visit(&c, p, func(e *entry) {
			found = found || e.deny == deny && (e.operation == kmsg.ACLOperationAll || e.operation == operation)
		})
		return found
	}
	if hasACL(pattern{resource{on, wildcardName}, false}, true) {
		return false
	}
	for of := range r.literal { // any order: one match is enough
		p := pattern{of, false}
		if of.kind == on && hasACL(p, false) && !hasACL(p, true) && !r.deniedPrefix(on, of.name, hasACL) {
			return true
		}
	}
	for of := range r.prefixed { // any order: one match is enough
		if of.kind == on && hasACL(pattern{of, true}, false) && !r.deniedPrefix(on, of.name, hasACL) {
			return true
		}
	}
	return false
}

// deniedPrefix reports whether a prefixed DENY entry covers every name that starts with name.
func (r *Rules) deniedPrefix(on kmsg.ACLResourceType, name string, hasACL func(pattern, bool) bool) bool {
	return slices.ContainsFunc(r.lengths[on], func(n int) bool {
		return n <= len(name) && hasACL(pattern{resource{on, name[:n]}, true}, true)
	})
}

// Operations returns the authorized operations of a subject on a resource, as Kafka's bit field.
func (r *Rules) Operations(s *Subject, on kmsg.ACLResourceType, name string) (bits int32) {
	for _, operation := range operations[on] {
		if r.Allows(s, operation, on, name) {
			bits |= 1 << operation
		}
	}
	return bits
}

// operations lists the valid operations of each resource type.
var operations = map[kmsg.ACLResourceType][]kmsg.ACLOperation{
	topic:   {read, write, create, remove, alter, describe, describeConfigs, alterConfigs},
	group:   {read, remove, describe, describeConfigs, alterConfigs},
	cluster: {create, alter, describe, clusterAction, describeConfigs, alterConfigs, idempotentWrite},
	txn:     {write, describe, kmsg.ACLOperation(15)}, // TWO_PHASE_COMMIT
}

// SettingsOf returns the authorizer settings of a node, or nil if authorization is disabled. If super.users has an
// invalid entry, bad is that entry.
func SettingsOf(n *config.Node) (s *Settings, bad string) {
	if !n.Authorizer {
		return nil, ""
	}
	s, bad = ReadSettings(n.SuperUsers, n.AllowEveryone)
	s.CredentialGroups = n.CredentialGroups()
	return s, bad
}

// ReadSettings is like SettingsOf, but takes the values of super.users and allow.everyone.if.no.acl.found.
func ReadSettings(superUsers string, everyone bool) (s *Settings, bad string) {
	s = &Settings{Everyone: everyone}
	s.SuperUsers, bad = parseSuperUsers(superUsers)
	return s, bad
}

// parseSuperUsers parses a semicolon-separated list of TYPE:NAME principals.
func parseSuperUsers(text string) (out []Principal, bad string) {
	for part := range strings.SplitSeq(text, ";") {
		if part = strings.TrimSpace(part); part == "" {
			continue
		}
		kind, name, ok := strings.Cut(part, ":")
		if name = CertificateName(strings.TrimSpace(name)); strings.EqualFold(kind, "User") {
			kind = "User"
		}
		if !ok || strings.ContainsAny(kind, `"'`) || kind == "" || name == "" || name == wildcardName ||
			strings.Contains(strings.ToLower(name), ",user:") {
			return nil, part
		}
		out = append(out, Principal{kind, name})
	}
	return out, ""
}
