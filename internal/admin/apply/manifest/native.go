package manifest

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
	"go.yaml.in/yaml/v4"

	"odradek/core/security"
	"odradek/core/security/access"
	"odradek/core/security/quota"
	"odradek/internal/admin/apply/plan"
)

// apiVersion is the version of Odradek's own format. Documents may omit it.
const apiVersion = "odradek/v1"

var nativeKinds = []string{"Topic", "User", "ACL", "Quota", "UserGroup", "Mirror"}

// document adds the resources of a document or of an item in a list.
func (r *reader) document(n *yaml.Node) {
	o := r.object(n, "the document").require("kind")
	if !o.has("kind") {
		return
	}
	kind, version := o.text("kind"), o.text("apiVersion")
	if kind != "" && isForeign(kind, version) {
		r.warn(o.node, "skipping a resource of kind %s", plan.Printable(kind[:min(len(kind), 100)]))
		return
	}
	if slices.Contains(nativeKinds, kind) && version != "" && version != apiVersion {
		r.fail(o.values["apiVersion"], "unsupported apiVersion %.100q for kind %s: expected %s", version, kind,
			apiVersion)
		return
	}
	if slices.Contains(nativeKinds, kind) || kind == "KafkaTopic" || kind == "KafkaUser" {
		r.resources++
	}
	switch o.description = "a document of kind " + kind; kind {
	case "": // already reported
	case "Topic":
		o.allowOnly("apiVersion", "kind", "name", "partitions", "replicationFactor", "config").require("name")
		r.addTopic(o.node, o.text("name"), o, "replicationFactor")
	case "User":
		r.user(o.allowOnly("apiVersion", "kind", "name", "mechanisms", "password").require("name"))
	case "ACL":
		r.acl(o.allowOnly("apiVersion", "kind", "principal", "rules").require("principal", "rules"))
	case "UserGroup":
		r.group(o.allowOnly("apiVersion", "kind", "name", "members").require("name", "members"))
	case "Mirror":
		r.mirror(o.allowOnly("apiVersion", "kind", "name", "topics", "exclude", "groups", "acls", "writes", "throttle",
			"replicationFactor", "config").require("name", "topics"))
	case "Quota":
		r.quota(o.allowOnly("apiVersion", "kind", "user", "clientId", "ip", "limits").require("limits"))
	default:
		r.kubernetes(o, kind, version)
	}
}

func (r *reader) user(o *object) {
	name := o.text("name")
	if strings.HasPrefix(name, "User:") {
		r.warn(o.node, "the user name %.100q includes the prefix User:, which belongs only in ACLs", name)
	}
	all := []string{security.ScramSHA256, security.ScramSHA512}
	var mechanisms []string
	for _, n := range o.list("mechanisms") {
		mechanisms = append(mechanisms, all[r.choice(n, "mechanism", all)])
	}
	if o.values["mechanisms"] == nil {
		mechanisms = all
	} else if len(mechanisms) == 0 {
		r.fail(o.values["mechanisms"], "mechanisms is empty; list at least one, or omit the field for both")
	}
	r.addUser(o.node, name, mechanisms, r.nativePassword(o, name))
}

func (r *reader) acl(o *object) {
	principal := o.text("principal")
	if kind, name, typed := strings.Cut(principal, ":"); !typed {
		principal = "User:" + principal
	} else if kind != "User" && kind != "Group" || name == "" {
		r.warn(o.node, "principal %.100q matches no user; write User:NAME", principal)
	}
	if name := strings.TrimPrefix(principal, "User:"); access.CertificateName(name) != name {
		r.warn(o.node, "brokers write the certificate name %.200q as %.200q, so the ACL matches no client", name,
			access.CertificateName(name))
	}
	for _, n := range o.list("rules") {
		rule := r.object(n, "an ACL rule").allowOnly("resource", "name", "patternType", "operations", "permission",
			"host")
		rule.require("resource")
		r.addACLs(rule, rule, plan.ACL{
			Principal:  principal,
			Type:       kmsg.ACLResourceType(rule.option("resource", plan.ResourceTypes, 0)),
			Pattern:    kmsg.ACLResourcePatternType(rule.option("patternType", plan.PatternTypes, literal)),
			Permission: kmsg.ACLPermissionType(rule.option("permission", plan.Permissions, allow)),
		}, rule.list("operations"))
	}
}

// The defaults of an ACL rule.
const (
	literal = int8(kmsg.ACLResourcePatternTypeLiteral)
	allow   = int8(kmsg.ACLPermissionTypeAllow)
)

func (r *reader) quota(o *object) {
	e := plan.Entity{User: o.text("user"), ClientID: o.text("clientId"), IP: o.text("ip")}
	limits := o.child("limits")
	switch {
	case o.invalid:
	case e == plan.Entity{}:
		r.fail(o.node, "the quota has no entity; set user, clientId or ip")
	case e.IP != "" && e != plan.Entity{IP: e.IP}:
		r.fail(o.node, "an IP address quota cannot be combined with a user or a client ID")
	case len(limits.keys) == 0 && !limits.invalid:
		r.fail(limits.node, "limits is empty; set at least one quota, or remove the document")
	}
	r.addQuota(o.node, e, limits, quota.Keys[:])
}
