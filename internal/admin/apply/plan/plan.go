package plan

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
)

// Options holds the inputs of a plan other than the two states.
type Options struct {
	// Prune selects the resources that are deleted if the desired state lacks them.
	Prune Scope
	// Unmanaged holds topics and users that are never pruned. A user includes its ACLs and quota.
	Unmanaged map[ID]bool
	// Rotate selects the users whose password is set even if they have one.
	Rotate []Pattern
	// Self is the name of the user that applies the plan, or empty if only the broker knows it.
	Self string
}

// Plan is the difference between two states.
type Plan struct {
	Changes  []Change // in the order in which they must be applied
	Problems []Note   // differences that no change can resolve; a plan that has any must not be applied
	Warnings []Note   // differences that the plan leaves in place on purpose
}

// Note is a statement about a resource.
type Note struct {
	ID
	Text string
}

// Differs reports whether the states differ in anything that the plan manages.
func (p Plan) Differs() bool { return len(p.Changes)+len(p.Problems) > 0 }

// Compute returns the plan that turns actual into desired.
func Compute(actual, desired State, o Options) Plan {
	p := planner{actual: actual, desired: desired, Options: o}
	p.topics()
	p.quotas()
	p.users()
	p.createACLs()
	p.mirrors()
	p.pruneMirrors()
	p.pruneACLs()
	p.pruneUsers()
	p.pruneQuotas()
	p.pruneTopics() // last, because only this step cannot be reverted
	return p.Plan
}

type planner struct {
	actual, desired State
	Options
	Plan
}

func (p *planner) add(c Change) { p.Changes = append(p.Changes, c) }

func (p *planner) problem(id ID, format string, args ...any) {
	p.Problems = append(p.Problems, Note{id, fmt.Sprintf(format, args...)})
}

func (p *planner) warn(id ID, format string, args ...any) {
	p.Warnings = append(p.Warnings, Note{id, fmt.Sprintf(format, args...)})
}

func (p *planner) topics() {
	metricName := func(name string) string { return strings.ReplaceAll(name, ".", "_") }
	taken := map[string]string{}
	for _, name := range sortedNames(p.actual.Topics) {
		taken[metricName(name)] = name
	}
	var updates []Change
	for _, name := range sortedNames(p.desired.Topics) {
		id, desired := ID{KindTopic, name}, p.desired.Topics[name]
		if owner := p.actual.ReadOnly[name]; owner != "" {
			p.warn(id, "skipped, because it is a read-only copy in the mirror %s", owner)
		} else if current, exists := p.actual.Topics[name]; exists {
			if c := p.updateTopic(id, current, desired); c.Partitions != 0 || len(c.Values) > 0 {
				updates = append(updates, c)
			}
		} else if other := taken[metricName(name)]; other != "" {
			p.problem(id, "the name collides with topic %s, because brokers treat . and _ as equal; rename one", other)
		} else {
			taken[metricName(name)] = name
			p.add(Change{Action: Create, ID: id, Partitions: desired.Partitions,
				ReplicationFactor: desired.ReplicationFactor,
				Values:            diff(nil, desired.Config)})
		}
	}
	p.Changes = append(p.Changes, updates...)
}

func (p *planner) updateTopic(id ID, current, desired Topic) Change {
	c := Change{Action: Update, ID: id}
	if desired.Partitions > current.Partitions {
		c.OldPartitions, c.Partitions = current.Partitions, desired.Partitions
	} else if desired.Partitions != 0 && desired.Partitions < current.Partitions {
		p.problem(id, "cannot reduce the partition count from %d to %d; set it to at least %[1]d, or create a new "+
			"topic", current.Partitions, desired.Partitions)
	}
	if desired.ReplicationFactor != 0 && desired.ReplicationFactor != current.ReplicationFactor {
		p.problem(id, "cannot change the replication factor from %d to %d; reassign the partitions first with "+
			"odradek cluster balance --apply FILE, or set it to %[1]d", current.ReplicationFactor,
			desired.ReplicationFactor)
	}
	c.Values = slices.DeleteFunc(diff(current.Config, desired.Config), func(f Field) bool {
		return f.To == nil && Transient(f.Name) || f.From != nil && f.To != nil && SameValue(f.Name, *f.From, *f.To)
	})
	return c
}

// diff returns the keys whose values differ, sorted.
func diff(current, desired map[string]string) (fields []Field) {
	for key, value := range current { // any order: sorted below
		if desiredValue, stillSet := desired[key]; !stillSet {
			fields = append(fields, Field{key, &value, nil})
		} else if desiredValue != value {
			fields = append(fields, Field{key, &value, &desiredValue})
		}
	}
	for key, value := range desired { // any order: sorted below
		if _, exists := current[key]; !exists {
			fields = append(fields, Field{key, nil, &value})
		}
	}
	slices.SortFunc(fields, func(a, b Field) int { return cmp.Compare(a.Name, b.Name) })
	return fields
}

func createOrUpdate(exists bool) Action {
	if exists {
		return Update
	}
	return Create
}

func (p *planner) quotas() {
	for _, e := range SortedKeys(p.desired.Quotas) {
		current, exists := p.actual.Quotas[e]
		if values := diff(current, p.desired.Quotas[e]); len(values) > 0 {
			p.add(Change{Action: createOrUpdate(exists), ID: ID{KindQuota, e.String()}, Entity: e, Values: values})
		}
	}
}

func except(list, others []string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(s string) bool { return slices.Contains(others, s) })
}

func (p *planner) users() {
	for _, name := range sortedNames(p.desired.Users) {
		current, exists := p.actual.Users[name]
		set := p.desired.Users[name]
		if !slices.ContainsFunc(p.Rotate, func(r Pattern) bool { return r.Matches(name) }) {
			set = except(set, current)
		}
		if len(set) > 0 {
			p.add(Change{Action: createOrUpdate(exists), ID: ID{KindUser, name}, Mechanisms: set})
		}
	}
}

func (p *planner) createACLs() {
	missing := maps.Clone(p.desired.ACLs)
	maps.DeleteFunc(missing, func(a ACL, _ bool) bool { return p.actual.ACLs[a] })
	for _, a := range p.inSafeOrder(Create, missing) {
		id := ID{KindACL, a.String()}
		p.add(Change{Action: Create, ID: id, ACL: a})
		if a.Permission == kmsg.ACLPermissionTypeDeny && p.Self != "" && p.controlsOwnAccess(a) {
			p.warn(id, "unless you are a super user, this ACL removes your permission to manage ACLs")
		}
	}
}

// controlsOwnAccess reports whether an ACL may decide if the applying user can manage ACLs.
func (p *planner) controlsOwnAccess(a ACL) bool {
	return a.Type == kmsg.ACLResourceTypeCluster &&
		(a.Operation == kmsg.ACLOperationAlter || a.Operation == kmsg.ACLOperationAll) &&
		(p.Self == "" || a.Principal == "User:*" || a.Principal == "User:"+p.Self || p.isOwnGroup(a.Principal))
}

func (p *planner) pruneACLs() {
	declared := map[string]bool{}
	for a := range p.desired.ACLs { // any order: fills a set
		declared[a.owner()] = true
	}
	extra, removalGrantsAccess := maps.Clone(p.actual.ACLs), p.undeclaredDeniedGroups()
	maps.DeleteFunc(extra, func(a ACL, _ bool) bool { return p.desired.ACLs[a] })
	for _, a := range p.inSafeOrder(Delete, extra) {
		id, allows := ID{KindACL, a.String()}, a.Permission == kmsg.ACLPermissionTypeAllow
		user, isUser := strings.CutPrefix(a.Principal, "User:")
		member, _, isMembership := a.Membership()
		switch {
		case isUser && p.Unmanaged[ID{KindUser, user}]:
		case !p.Prune.HasACL(a):
			if declared[a.owner()] || isUser && p.desired.Users[user] != nil {
				p.warn(id, "not in the files, but kept; to delete it, use --prune with an acls scope")
			}
		case isMembership && member == p.Self:
			p.warn(id, "not pruned, because your own access may depend on it; use odradek user groups remove")
		case isMembership && removalGrantsAccess(a.Name):
			p.warn(id, "not pruned, because that would lift a DENY, and the files list no member of the group; list "+
				"the members in a UserGroup, or use odradek user groups remove")
		case allows && (p.Self != "" && a.Principal == "User:"+p.Self || p.controlsOwnAccess(a)):
			p.warn(id, "not pruned, because your own access may depend on it; use odradek acl delete")
		default:
			p.add(Change{Action: Delete, ID: id, ACL: a})
		}
	}
}

func (p *planner) pruneUsers() {
	for _, name := range sortedNames(p.actual.Users) {
		id, extra := ID{KindUser, name}, except(p.actual.Users[name], p.desired.Users[name])
		switch {
		case len(extra) == 0 || p.Unmanaged[id]:
		case !p.Prune.Has(KindUser, name):
			if p.desired.Users[name] != nil {
				p.warn(id, "the password for %s is not in the files, but stays valid; to delete that password, "+
					"add --prune --scope users=NAME", strings.Join(extra, ","))
			}
		case name == p.Self:
			p.warn(id, "not pruned, because you are authenticated as this user; use odradek user delete")
		default:
			p.add(Change{Action: Delete, ID: id, Mechanisms: extra})
		}
	}
}

func (p *planner) pruneQuotas() {
	for _, e := range SortedKeys(p.actual.Quotas) {
		id := ID{KindQuota, e.String()}
		switch _, declared := p.desired.Quotas[e]; {
		case declared || p.Unmanaged[ID{KindUser, e.User}]:
		case p.Prune.HasQuota(e):
			p.add(Change{Action: Delete, ID: id, Entity: e, Values: diff(p.actual.Quotas[e], nil)})
		case e.ClientID == "" && p.desired.Users[e.User] != nil:
			p.warn(id, "not in the files, but kept; to delete it, use --prune with a quotas scope")
		}
	}
}

func (p *planner) pruneTopics() {
	for _, name := range sortedNames(p.actual.Topics) {
		id := ID{KindTopic, name}
		explicit := func(pattern Pattern) bool { return pattern != "*" && pattern.Matches(name) }
		switch _, declared := p.desired.Topics[name]; {
		case declared || p.Unmanaged[id] || config.InternalTopic(name) || !p.Prune.Has(KindTopic, name):
		case p.actual.ReadOnly[name] != "":
		case strings.HasPrefix(name, "_") && !slices.ContainsFunc(p.Prune[KindTopic], explicit):
			p.warn(id, "not pruned, because tools keep their state in topics that start with _; to delete it, "+
				"add --scope topics=%s", name)
		default:
			p.add(Change{Action: Delete, ID: id, OldPartitions: p.actual.Topics[name].Partitions})
		}
	}
}
