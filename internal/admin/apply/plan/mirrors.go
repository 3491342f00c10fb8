package plan

import (
	"strconv"
	"strings"

	"odradek/core/mirror"
)

// mirrorFields returns the settings of a mirror that are set, under the names of the file format.
func mirrorFields(spec mirror.Spec) map[string]string {
	fields := map[string]string{}
	set := func(name, value string) {
		if value != "" && value != "0" {
			fields[name] = value
		}
	}
	set("topics", strings.Join(spec.Topics, ","))
	set("exclude", strings.Join(spec.Exclude, ","))
	set("groups", strings.Join(spec.Groups, ","))
	set("acls", strings.Join(spec.ACLs, ","))
	set("writes", strings.Join(spec.Writes, ","))
	set("throttle", strconv.FormatInt(spec.Throttle, 10))
	set("replicationFactor", strconv.Itoa(int(spec.Replicas)))
	for _, c := range spec.Configs {
		fields["config."+c.Name] = c.Value
	}
	return fields
}

func (p *planner) mirrors() {
	for _, name := range sortedNames(p.desired.Mirrors) {
		want := p.desired.Mirrors[name]
		if has, exists := p.actual.Mirrors[name]; !exists || !has.Equal(&want) {
			p.add(Change{Action: createOrUpdate(exists), ID: ID{KindMirror, name}, Mirror: want,
				Values: diff(mirrorFields(has), mirrorFields(want))})
		}
	}
}

func (p *planner) pruneMirrors() {
	for _, name := range sortedNames(p.actual.Mirrors) {
		if _, declared := p.desired.Mirrors[name]; !declared && p.Prune.Has(KindMirror, name) {
			p.add(Change{Action: Delete, ID: ID{KindMirror, name}, Values: diff(mirrorFields(p.actual.Mirrors[name]),
				nil)})
		}
	}
}
