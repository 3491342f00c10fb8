package manifest

import (
	"cmp"
	"math"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
	"go.yaml.in/yaml/v4"

	"odradek/core/config"
	"odradek/core/security/access"
	"odradek/core/security/quota"
	"odradek/internal/admin/apply/plan"
	"odradek/internal/base/input/lazyregexp"
	"odradek/internal/base/units"
)

// This file validates and adds resources, whichever format they are written in.

// addTopic adds a topic. spec has the fields partitions, config and replicasField.
func (r *reader) addTopic(at *yaml.Node, name string, spec *object, replicasField string) {
	topic := plan.Topic{Partitions: int32(spec.positive("partitions", 32)),
		ReplicationFactor: int16(spec.positive(replicasField, 16)), Config: map[string]string{}}
	configs := spec.child("config")
	for _, key := range configs.keys {
		if name := key.Value; name == "" || len(name) > maxTextBytes {
			r.fail(key, "a config name must have 1 to %d bytes", maxTextBytes)
		}
		topic.Config[key.Value] = r.configValue(key.Value, configs.values[key.Value])
		r.configLines[[2]string{name, key.Value}] = key.Line
	}
	switch err := config.CheckTopicName(name); {
	case name == "": // already reported
	case err != nil:
		r.fail(at, "invalid topic name %.300q: use at most 249 letters, digits, dots, hyphens and underscores", name)
	case config.InternalTopic(name):
		r.warn(at, "skipping topic %s, which the brokers manage", name)
	default:
		r.declare(at, plan.ID{Kind: plan.KindTopic, Name: name})
		r.State.Topics[name] = topic
	}
}

// configValue returns a topic config as brokers expect it.
func (r *reader) configValue(key string, n *yaml.Node) string {
	items := []*yaml.Node{n}
	if n.Kind == yaml.SequenceNode {
		items = n.Content
	}
	var parts []string
	for _, item := range items {
		part, _ := r.scalar(resolve(item), "config "+plan.Printable(key[:min(len(key), 100)]))
		parts = append(parts, part)
	}
	value := strings.TrimSpace(strings.Join(parts, ","))
	if len(value) > maxTextBytes {
		r.fail(n, "the list is longer than the limit of %d bytes", maxTextBytes)
	}
	if err := units.Check(key, value); err != nil {
		r.fail(n, "invalid %s %.100q: %v", plan.Printable(key[:min(len(key), 100)]), value, err)
	}
	switch k, known := config.Find(config.TopicKeys, key); {
	case known && (k.Type == config.Int || k.Type == config.Long):
		return wholeNumber(units.Read(key, value))
	case known && k.Type == config.Double: // Kafka rounds the value to a double
		if number, err := strconv.ParseFloat(value, 64); err == nil && math.Abs(number) <= 1 {
			return FormatNumber(number)
		}
	}
	return value
}

var (
	groupedDigits = lazyregexp.New(`^-?\d+(_\d+)+$`)
	realNumber    = lazyregexp.New(`^-?\d+(\.\d*|(\.\d*)?[eE][+-]?\d+)$`)
)

// wholeNumber converts 604_800_000, and 6.048e+08 as Helm renders it, to 604800000. It returns any
// other text unchanged.
func wholeNumber(text string) string {
	if groupedDigits().MatchString(text) {
		return strings.ReplaceAll(text, "_", "")
	}
	n, err := strconv.ParseFloat(text, 64)
	if err == nil && realNumber().MatchString(text) && n == math.Trunc(n) && math.Abs(n) < 1<<53 {
		return strconv.FormatInt(int64(n), 10)
	}
	return text
}

// FormatNumber returns the form that quota values have in a plan.State.
func FormatNumber(n float64) string { return strconv.FormatFloat(n, 'f', -1, 64) }

func (r *reader) addUser(at *yaml.Node, name string, mechanisms []string, password passwordSource) {
	r.declare(at, plan.ID{Kind: plan.KindUser, Name: name})
	slices.Sort(mechanisms)
	r.State.Users[name], r.passwords[name] = slices.Compact(mechanisms), password
}

// addACLs adds a copy of an ACL for each operation. resource has the field name.
func (r *reader) addACLs(rule, resource *object, a plan.ACL, operations []*yaml.Node) {
	a.Host = cmp.Or(rule.text("host"), "*")
	if a.Name = resource.text("name"); a.Type == kmsg.ACLResourceTypeCluster {
		a.Name = access.ClusterName
	} else {
		resource.require("name")
	}
	if len(operations) == 0 && !rule.invalid {
		r.fail(rule.node, "the ACL rule has no operations; list at least one in the field operations")
	}
	if _, err := netip.ParseAddr(a.Host); a.Host != "*" && err != nil && !access.Network(a.Host).IsValid() {
		if strings.Contains(a.Host, "/") {
			r.fail(rule.node, "invalid host %.100q: expected an IP address, a range such as 192.0.2.0/24, or *", a.Host)
		}
		r.warn(rule.node, "host %.100q is not an IP address, so the ACL matches no client", a.Host)
	}
	if strings.HasSuffix(a.Name, "*") && (a.Name != "*" || a.Pattern != kmsg.ACLResourcePatternTypeLiteral) {
		r.warn(rule.node, "the * in %.100q is not a wildcard; to match a prefix, remove the * and set patternType",
			a.Name)
	}
	for _, operation := range operations {
		a.Operation = kmsg.ACLOperation(r.choice(operation, "operation", plan.Operations))
		r.addACL(rule.node, a)
	}
}

func (r *reader) addACL(at *yaml.Node, a plan.ACL) {
	if r.State.ACLs[a] || r.limitReached() { // rules may overlap
		return
	}
	id := plan.ID{Kind: plan.KindACL, Name: a.String()}
	r.State.ACLs[a], r.Positions[id] = true, r.position(at)
	// A rule repeats its principal and name for each operation, so a small input can expand to a large size.
	if r.aclBytes += len(id.Name); r.aclBytes > maxTotalBytes {
		r.fail(at, "the ACLs expand to more than %d MiB; apply them in parts", maxTotalBytes>>20)
	}
}

// addQuota adds the quotas of an entity. fields holds the field name of each kind of quota.
func (r *reader) addQuota(at *yaml.Node, e plan.Entity, values *object, fields []string) {
	values.allowOnly(fields...)
	set := map[string]string{}
	for kind, field := range fields {
		text := values.text(field)
		if text == "" {
			continue
		}
		number, want := quotaValue(quota.Kind(kind), text)
		countsBytes := quota.Kind(kind) == quota.Produce || quota.Kind(kind) == quota.Fetch
		if err := units.CheckRate(text); err != nil && countsBytes {
			r.fail(values.values[field], "invalid %s %.100q: %v", field, text, err)
		} else if want != "" {
			r.fail(values.values[field], "invalid %s %.100q: expected %s; omit the field for no limit", field, text,
				want)
		} else if (e.IP != "") != (quota.Kind(kind) == quota.Connection) {
			r.fail(values.values[field], "%s does not apply to this entity: %s requires an IP address, and an IP "+
				"address supports no other quota", field, quota.Keys[quota.Connection])
		}
		set[quota.Keys[kind]] = FormatNumber(number)
	}
	if len(set) > 0 {
		r.declare(at, plan.ID{Kind: plan.KindQuota, Name: e.String()})
		r.State.Quotas[e] = set
	}
}

// quotaValue parses a quota. If the text is invalid, want describes the valid values.
func quotaValue(kind quota.Kind, text string) (number float64, want string) {
	number, err := strconv.ParseFloat(wholeNumber(text), 64)
	bytes := kind == quota.Produce || kind == quota.Fetch
	if rate, ok := units.Rate(text); err != nil && bytes && ok {
		number = float64(rate)
	}
	valid := number > 0 && !math.IsInf(number, 0)
	whole := valid && number == math.Trunc(number)
	switch {
	case bytes && (!whole || number > math.MaxInt64):
		return 0, "bytes per second above 0, such as 1048576 or 10MB"
	case kind == quota.Connection && (!whole || number > math.MaxInt32):
		return 0, "a whole number above 0"
	case !valid:
		return 0, "a number above 0"
	}
	return number, ""
}
