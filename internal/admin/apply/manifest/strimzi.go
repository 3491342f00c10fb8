package manifest

import (
	"cmp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/security"
	"odradek/internal/admin/apply/plan"
)

const clusterLabel = "strimzi.io/cluster"

var (
	strimziVersions = []string{"kafka.strimzi.io/v1", "kafka.strimzi.io/v1beta2", "kafka.strimzi.io/v1beta1",
		"kafka.strimzi.io/v1alpha1"}
	// skippedKinds are Kubernetes kinds that are often stored together with topics and users. Any other unknown kind is
	// an error unless isForeign accepts it, because skipping a misspelled kind would prune its resource.
	skippedKinds = []string{"Kafka", "KafkaNodePool", "KafkaConnect", "KafkaConnector", "KafkaBridge",
		"KafkaMirrorMaker", "KafkaMirrorMaker2", "KafkaRebalance", "StrimziPodSet", "Kustomization", "Namespace",
		"ConfigMap"}
	metadataFields = []string{"name", "namespace", "labels", "annotations", "generateName", "uid", "resourceVersion",
		"generation", "creationTimestamp", "deletionTimestamp", "deletionGracePeriodSeconds", "ownerReferences",
		"finalizers", "managedFields", "selfLink", "clusterName",
		"finalizer"} // as Strimzi's documentation spells it
	// strimziQuotas are in the order of quota.Keys.
	strimziQuotas = []string{"producerByteRate", "consumerByteRate", "requestPercentage",
		"controllerMutationRate"}
	strimziPatternTypes = []string{literal: "literal", "prefix"}
)

// kubernetes adds a document that is not in Odradek's own format.
func (r *reader) kubernetes(o *object, kind, version string) {
	switch kind {
	case "List", "KafkaTopicList", "KafkaUserList":
		for _, item := range o.allowOnly("apiVersion", "kind", "metadata", "items").list("items") {
			if r.countDocument(item) {
				r.document(item)
			}
		}
	case "Secret":
		r.secret(o.allowOnly("apiVersion", "kind", "metadata", "type", "immutable", "data", "stringData"))
	case "KafkaTopic", "KafkaUser":
		o.allowOnly("apiVersion", "kind", "metadata", "spec", "status").require("apiVersion", "metadata")
		if version != "" && !slices.Contains(strimziVersions, version) {
			r.fail(o.values["apiVersion"], "unsupported apiVersion %.100q for kind %s: expected %s", version, kind,
				strings.Join(strimziVersions, ", "))
		} else if kind == "KafkaTopic" {
			r.kafkaTopic(o)
		} else {
			r.kafkaUser(o)
		}
	default:
		if slices.Contains(skippedKinds, kind) && version != "" {
			r.warn(o.node, "skipping a resource of kind %s", kind)
			return
		}
		r.fail(o.values["kind"], "unknown kind %.100q; %s", kind,
			suggest(kind, append(slices.Clone(nativeKinds), "KafkaTopic", "KafkaUser", "Secret", "List")))
	}
}

// metadata is the part of a Kubernetes resource's metadata that affects a plan.
type metadata struct {
	name, namespace string
	unmanaged       bool
}

func (r *reader) metadata(o *object) metadata {
	fields := o.child("metadata").allowOnly(metadataFields...).require("name")
	annotations := fields.child("annotations")
	annotated := func(key, value string) bool {
		return annotations.has(key) && strings.EqualFold(annotations.values[key].Value, value)
	}
	if labels := fields.child("labels"); labels.has(clusterLabel) {
		r.clusters[labels.values[clusterLabel].Value] = true
	}
	m := metadata{name: fields.text("name"),
		unmanaged: annotated("strimzi.io/managed", "false") || annotated("strimzi.io/pause-reconciliation", "true")}
	if fields.has("namespace") {
		m.namespace = fields.values["namespace"].Value
	}
	return m
}

func (r *reader) skipUnmanaged(o *object, id plan.ID) {
	r.Unmanaged[id] = true
	r.warn(o.node, "skipping %s, because its annotations mark it as paused or not managed", id)
}

func (r *reader) kafkaTopic(o *object) {
	meta := r.metadata(o)
	spec := o.child("spec").allowOnly("topicName", "partitions", "replicas", "config")
	if name := cmp.Or(spec.text("topicName"), meta.name); meta.unmanaged {
		r.skipUnmanaged(o, plan.ID{Kind: plan.KindTopic, Name: name})
	} else {
		r.addTopic(o.node, name, spec, "replicas")
	}
}

func (r *reader) kafkaUser(o *object) {
	const tls, externalTLS, scram, none = 0, 1, 2, 3
	meta := r.metadata(o)
	spec := o.child("spec").allowOnly("authentication", "authorization", "quotas", "template")
	authentication := spec.child("authentication").allowOnly("type", "password", "validityDays", "renewalDays")
	method := authentication.require("type").option("type", []string{"tls", "tls-external", "scram-sha-512"}, none)
	name := meta.name
	if method == tls || method == externalTLS {
		name = "CN=" + name
	}
	switch {
	case meta.unmanaged:
		r.skipUnmanaged(o, plan.ID{Kind: plan.KindUser, Name: name})
		return
	case method == scram:
		r.addUser(o.node, name, []string{security.ScramSHA512}, r.strimziPassword(authentication, meta))
	case authentication.has("password"):
		r.fail(authentication.values["password"], "password requires the authentication type scram-sha-512")
	case method == tls:
		r.warn(o.node, "odradek apply does not issue certificates; the user needs one with the subject %s",
			plan.Printable(name))
	}
	authorization := spec.child("authorization").allowOnly("type", "acls").require("type")
	authorization.option("type", []string{"simple"}, 0)
	for _, n := range authorization.list("acls") {
		rule := r.object(n, "an ACL rule").allowOnly("resource", "operations", "operation", "type", "host")
		r.strimziRule(rule.require("resource"), "User:"+name)
	}
	r.addQuota(o.node, plan.Entity{User: name}, spec.child("quotas"), strimziQuotas)
}

func (r *reader) strimziRule(rule *object, principal string) {
	resource := rule.child("resource").allowOnly("type", "name", "patternType").require("type")
	if rule.has("operation") && rule.has("operations") {
		r.fail(rule.node, "the ACL rule has both operation and operations; keep only operations")
	}
	a := plan.ACL{
		Principal:  principal,
		Type:       kmsg.ACLResourceType(resource.option("type", plan.ResourceTypes, 0)),
		Pattern:    kmsg.ACLResourcePatternType(resource.option("patternType", strimziPatternTypes, literal)),
		Permission: kmsg.ACLPermissionType(rule.option("type", plan.Permissions, allow)),
	}
	if a.Type == kmsg.ACLResourceTypeCluster { // Strimzi ignores the pattern type here
		a.Pattern = kmsg.ACLResourcePatternTypeLiteral
	}
	r.addACLs(rule, resource, a, slices.Concat(rule.list("operations"), rule.list("operation")))
}
