package manifest

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"odradek/core/mirror"
	"odradek/internal/admin/apply/plan"
	"odradek/internal/base/input/quantity"
)

// mirror adds a document of kind Mirror, whose fields are the flags of odradek mirror create.
func (r *reader) mirror(o *object) {
	patterns := func(field string) (list []string) {
		for _, n := range o.list(field) {
			pattern, _ := r.scalar(n, "a pattern in "+field)
			list = append(list, pattern)
		}
		return list
	}
	name := o.text("name")
	spec := mirror.Spec{Topics: patterns("topics"), Exclude: patterns("exclude"), Groups: patterns("groups"),
		ACLs: patterns("acls"), Writes: patterns("writes"), Replicas: int16(o.positive("replicationFactor", 16))}
	if len(spec.Groups) == 0 {
		spec.Groups = []string{"*"}
	}
	if text := o.text("throttle"); text != "" && text != "off" {
		var err error
		if spec.Throttle, err = quantity.ParseRate(wholeNumber(text)); err != nil || spec.Throttle <= 0 {
			r.fail(o.values["throttle"], "invalid throttle %.100q: expected bytes per second, such as 50MB, or off",
				text)
		}
	}
	configs := o.child("config")
	for _, key := range configs.keys {
		spec.Configs = append(spec.Configs, mirror.Config{Name: key.Value,
			Value: r.configValue(key.Value, configs.values[key.Value])})
	}
	slices.SortFunc(spec.Configs, func(a, b mirror.Config) int { return strings.Compare(a.Name, b.Name) })
	for _, err := range []error{mirror.CheckName(name), spec.Check()} {
		if err != nil && !o.invalid {
			r.fail(o.node, "%v", err)
			return
		}
	}
	r.declare(o.node, plan.ID{Kind: plan.KindMirror, Name: name})
	r.State.Mirrors[name] = spec
}

func mirrorDocuments(mirrors map[string]mirror.Spec) (list []*document) {
	for _, name := range slices.Sorted(maps.Keys(mirrors)) {
		spec, configs := mirrors[name], map[string]string{}
		for _, c := range spec.Configs {
			configs[c.Name] = c.Value
		}
		d := &document{Kind: "Mirror", Name: name, Topics: spec.Topics, Exclude: spec.Exclude, Groups: spec.Groups,
			ACLs: spec.ACLs, Writes: spec.Writes, ReplicationFactor: spec.Replicas, Config: typedValues(configs)}
		if spec.Throttle > 0 {
			d.Throttle = strconv.FormatInt(spec.Throttle, 10)
		}
		list = append(list, d)
	}
	return list
}
