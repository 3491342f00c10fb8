package console

import (
	"cmp"
	"errors"
	"net/url"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/core/security/access"
	"odradek/internal/admin/validate"
)

// resourceKind is a type of resource for which the console and the CLI create ACLs.
type resourceKind struct {
	Type  kmsg.ACLResourceType
	Label string
	flag  string
}

var resourceKinds = []resourceKind{
	{kmsg.ACLResourceTypeTopic, "Topic", "--topic"},
	{kmsg.ACLResourceTypeGroup, "Consumer group", "--group"},
	{kmsg.ACLResourceTypeTransactionalId, "Transactional ID", "--transactional-id"},
	{kmsg.ACLResourceTypeCluster, "Cluster", "--cluster"},
}

var aclOperations = strings.Fields("READ WRITE CREATE DELETE ALTER DESCRIBE DESCRIBE_CONFIGS ALTER_CONFIGS " +
	"CLUSTER_ACTION IDEMPOTENT_WRITE ALL")

// aclFields are the fields of the forms that create and delete ACLs.
var aclFields = []string{"principal", "permission", "operation", "type", "pattern", "name", "host"}

// aclChoices provides the options of the ACL forms to templates.
type aclChoices struct{}

func (aclChoices) Kinds() []resourceKind { return resourceKinds }
func (aclChoices) Operations() []string  { return aclOperations }

func kindOf(name string) (resourceKind, bool) {
	i := slices.IndexFunc(resourceKinds, func(k resourceKind) bool { return k.Type.String() == name })
	if i < 0 {
		return resourceKind{}, false
	}
	return resourceKinds[i], true
}

// principalOf adds "User:" to a name that has no principal type.
func principalOf(typed string) string {
	kind, name, typedKind := strings.Cut(typed, ":")
	for _, known := range []string{"User", "Group"} {
		if typedKind && strings.EqualFold(kind, known) {
			return known + ":" + strings.TrimSpace(name)
		}
	}
	return "User:" + typed
}

func parsePrincipal(typed string) (access.Principal, error) {
	principal, err := validate.NewPrincipal(typed)
	if errors.Is(err, validate.ErrList) {
		return access.Principal{}, badRequest("%v; for several, create the ACLs of each principal separately", err)
	}
	kind, name, _ := strings.Cut(principal, ":")
	return access.Principal{Type: kind, Name: name}, cmp.Or(asBadRequest(err), checkName("principal's name", name))
}

// parseResource validates the fields "type" and "name".
func parseResource(form url.Values, prefixed bool) (kmsg.ACLResourceType, string, error) {
	kind, known := kindOf(form.Get("type"))
	name := field(form, "name")
	switch {
	case !known:
		return 0, "", badRequest("invalid resource type %q: expected TOPIC, GROUP, TRANSACTIONAL_ID or CLUSTER",
			form.Get("type"))
	case kind.Type == kmsg.ACLResourceTypeCluster && (prefixed || name != "" && name != access.ClusterName):
		return 0, "",
			badRequest("the cluster has no name or prefix: leave the name empty, or select another resource type")
	case kind.Type == kmsg.ACLResourceTypeCluster:
		return kind.Type, access.ClusterName, nil
	}
	err := validate.ResourceName(kind.Type, name, prefixed)
	if errors.Is(err, validate.ErrWildcard) {
		return 0, "", badRequest("%v: for all names, use the exact name *; for all names that start with a text, "+
			"use that text as a prefix", err)
	}
	return kind.Type, name, cmp.Or(checkName("resource name", name), asBadRequest(err))
}

func parseOperation(name string, on kmsg.ACLResourceType) (kmsg.ACLOperation, error) {
	operation, _ := kmsg.ParseACLOperation(name)
	if slices.Contains(aclOperations, name) && access.Supports(on, operation) {
		return operation, nil
	}
	valid := slices.DeleteFunc(slices.Clone(aclOperations), func(name string) bool {
		operation, _ := kmsg.ParseACLOperation(name)
		return !access.Supports(on, operation)
	})
	return 0, badRequest("operation %q does not apply to a %s resource: select %s", name, on, strings.Join(valid, ", "))
}

// parseNewACLs returns one ACL for each selected operation.
func parseNewACLs(form url.Values) (acls []clientlib.ACL, err error) {
	who, err := parsePrincipal(field(form, "principal"))
	if err != nil {
		return nil, err
	}
	a := aclOf(form)
	a.Principal, a.Host = who.String(), cmp.Or(field(form, "host"), "*")
	hostErr := validate.Host(a.Host)
	switch {
	case a.Permission != kmsg.ACLPermissionTypeAllow && a.Permission != kmsg.ACLPermissionTypeDeny:
		return nil, badRequest("invalid permission %q: expected ALLOW or DENY", form.Get("permission"))
	case a.Pattern != kmsg.ACLResourcePatternTypeLiteral && a.Pattern != kmsg.ACLResourcePatternTypePrefixed:
		return nil, badRequest("invalid pattern type %q: expected LITERAL or PREFIXED", form.Get("pattern"))
	case hostErr != nil:
		return nil, badRequest("invalid host %q: %v", a.Host, hostErr)
	case len(form["operation"]) == 0:
		return nil, badRequest("no operation is selected: select at least one")
	}
	if a.Type, a.Name, err = parseResource(form, a.Pattern == kmsg.ACLResourcePatternTypePrefixed); err != nil {
		return nil, err
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(form["operation"]))) {
		if a.Operation, err = parseOperation(name, a.Type); err != nil {
			return nil, err
		}
		acls = append(acls, a)
	}
	return acls, nil
}

// twoPhaseCommit is an operation of Kafka 4.1 for which kmsg has no name.
const twoPhaseCommit kmsg.ACLOperation = 15

func operationName(operation kmsg.ACLOperation) string {
	if operation == twoPhaseCommit {
		return "TWO_PHASE_COMMIT"
	}
	return operation.String()
}

// aclOf returns the ACL that a form names, without validation. An invalid enumerated value becomes UNKNOWN.
func aclOf(form url.Values) clientlib.ACL {
	a := clientlib.ACL{Principal: form.Get("principal"), Host: form.Get("host"), Name: form.Get("name")}
	a.Permission, _ = kmsg.ParseACLPermissionType(form.Get("permission"))
	a.Operation, _ = kmsg.ParseACLOperation(form.Get("operation"))
	if form.Get("operation") == operationName(twoPhaseCommit) {
		a.Operation = twoPhaseCommit
	}
	a.Type, _ = kmsg.ParseACLResourceType(form.Get("type"))
	a.Pattern, _ = kmsg.ParseACLResourcePatternType(form.Get("pattern"))
	return a
}

// withResourceFlags adds the flags that select an ACL's resource. If the CLI cannot express the ACL, the result is a
// shell comment that describes it.
func withResourceFlags(c command, a clientlib.ACL) command {
	kind, known := kindOf(a.Type.String())
	if a.Type == kmsg.ACLResourceTypeDelegationToken {
		kind.flag, known = "--delegation-token", true
	} else if a.Type == kmsg.ACLResourceTypeUser {
		kind.flag = "--user-principal"
		known = a.Name == "*" ||
			strings.HasPrefix(a.Name, "User:") && a.Name != "User:*" && isCanonicalPrincipal(a.Name)
	}
	switch {
	case !known || a.Operation == twoPhaseCommit || hasSurroundingSpace(a.Name) || !isCanonicalPrincipal(a.Principal):
		return describeACL(c, a)
	case a.Type == kmsg.ACLResourceTypeCluster:
		return c.with(kind.flag)
	}
	return c.with(kind.flag, a.Name, "--resource-pattern-type", strings.ToLower(a.Pattern.String()))
}

func describeACL(c command, a clientlib.ACL) command {
	return comment("no equivalent, because the CLI cannot name this ACL: "+c.name, a.Permission.String(), a.Principal,
		operationName(a.Operation), a.Pattern.String(), a.Type.String(), a.Name, a.Host)
}

// isCanonicalPrincipal reports whether the CLI would parse a principal without changing it.
func isCanonicalPrincipal(principal string) bool {
	name, user := strings.CutPrefix(principal, "User:")
	return principalOf(principal) == principal && (!user || access.CertificateName(name) == name)
}

func addACLCommand(a clientlib.ACL, operations ...string) command {
	c := odradek("acl add").with("--"+strings.ToLower(a.Permission.String()), a.Principal,
		"--operation", strings.ToLower(strings.Join(operations, ",")))
	if a.Host != "*" {
		c = c.withValue("--host", a.Host)
	}
	return withResourceFlags(c, a)
}

func createACLsCommand(form url.Values) command {
	a := aclOf(form)
	a.Principal, a.Name, a.Host = principalOf(field(form, "principal")), field(form, "name"), field(form, "host")
	return addACLCommand(a, form["operation"]...)
}

func deleteACLCommand(form url.Values) command {
	a := aclOf(form)
	c := odradek("acl delete").with("--user", a.Principal, "--operation", strings.ToLower(a.Operation.String()),
		"--permission", strings.ToLower(a.Permission.String()), "--host", a.Host)
	if hasSurroundingSpace(a.Host) || a.Type == kmsg.ACLResourceTypeCluster &&
		(a.Name != access.ClusterName || a.Pattern != kmsg.ACLResourcePatternTypeLiteral) {
		return describeACL(c, a)
	}
	return withResourceFlags(c, a)
}
