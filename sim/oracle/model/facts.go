package model

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/image"
	"odradek/core/record"
)

// facts is the part of the metadata that only administrators change, as texts by name. Leaders and ISRs follow from it
// by the rules of the package precondition.
type facts map[string]string

// factChange sets a fact. Without a value, it removes all facts whose names start with this one.
type factChange struct {
	name  string
	value *string
}

func topicFact(topic string) string { return "topic " + topic + ":" }

func partitionFact(topic string, index int) string {
	return topicFact(topic) + " partition " + strconv.Itoa(index) + ":"
}

func configsFact(kind kmsg.ConfigResourceType, resource string) string {
	if kind == kmsg.ConfigResourceTypeTopic {
		return topicFact(resource) + " config "
	}
	return kind.String() + " " + resource + ": config "
}

func brokerFact(id record.NodeID) string     { return "broker " + strconv.Itoa(int(id)) + ":" }
func controllerFact(id record.NodeID) string { return "controller " + strconv.Itoa(int(id)) + ":" }
func featureFact(name string) string         { return "feature " + name + ":" }

func aclFact(a image.AccessControlEntryRecord) string {
	a.ID = record.UUID{}
	return fmt.Sprintf("ACL %v:", a)
}

func quotaFact(entity []image.QuotaEntity, key string) string {
	return "quota " + strconv.Quote(image.QuotaKey(entity)) + " " + key + ":"
}

func credentialFact(user string, mechanism int8) string {
	return "credential " + user + "/" + strconv.Itoa(int(mechanism)) + ":"
}

func credentialText(c *image.UserScramCredentialRecord) string {
	return fmt.Sprintf("%d %x", c.Iterations, slices.Concat(c.Salt, c.StoredKey, c.ServerKey))
}

func nodesText[T ~int32](ids []T) string {
	var text []byte
	for _, id := range ids {
		text = append(strconv.AppendInt(text, int64(id), 10), ' ')
	}
	return string(text)
}

// factsOf returns the facts of an image. Those of the leaders are optional.
func factsOf(img *image.Image, withLeaders bool) facts {
	f := make(facts, 64)
	for t := range img.Topics() {
		f[topicFact(t.Name)+" ID"] = string(t.ID[:])
		for i, p := range t.Partitions {
			if f[partitionFact(t.Name, i)+" target"] = nodesText(p.Target()); withLeaders {
				f[partitionFact(t.Name, i)+" leader"] = strconv.Itoa(int(p.Leader))
			}
		}
	}
	for _, kind := range configurableTypes {
		for _, resource := range img.Configured(image.ResourceType(kind)) {
			for _, e := range img.Config(image.ResourceType(kind), resource) {
				f[configsFact(kind, resource)+e.Name+":"] = e.Value
			}
		}
	}
	for a := range img.ACLs() {
		f[aclFact(*a)] += "present"
	}
	for q := range img.Quotas() {
		for _, value := range q.Values {
			f[quotaFact(q.Entity, value.Key)] = strconv.FormatUint(value.ValueBits, 16)
		}
	}
	for c := range img.ScramCredentials() {
		f[credentialFact(c.Name, c.Mechanism)] = credentialText(c)
	}
	for name, level := range img.Features() {
		if level > 0 && !isImplicitFeature(name) {
			f[featureFact(name)] = strconv.Itoa(int(level))
		}
	}
	for b := range img.Brokers() {
		f[brokerFact(b.ID)] = "registered"
	}
	for c := range img.Controllers() {
		f[controllerFact(c.ControllerID)] = "registered"
	}
	return f
}

func (r *ruling) set(name, value string) { r.changes = append(r.changes, factChange{name, &value}) }

func (r *ruling) unset(prefix string) { r.changes = append(r.changes, factChange{prefix, nil}) }

// discardIf discards the changes of a request that only validates.
func (r *ruling) discardIf(validateOnly bool) {
	if validateOnly {
		r.changes = nil
	}
}

// checkEffect requires that the decision has made exactly the expected changes.
func (r *ruling) checkEffect() {
	d := r.decision
	if r.anyRecords || r.broken != nil {
		return
	}
	if len(r.changes) == 0 {
		r.require(d.After.Offset() == d.Before.Offset(), "the controller wrote the records up to offset %d, "+
			"expected no change", d.After.Offset())
		return
	}
	r.current()
	if elects := r.request.Key() == kmsg.ElectLeaders.Int16(); d.facts[0] == nil {
		d.facts = [2]facts{factsOf(d.Before, elects), factsOf(d.After, elects)}
	}
	want, got := maps.Clone(d.facts[0]), d.facts[1]
	for _, c := range r.changes {
		if c.value != nil {
			want[c.name] = *c.value
		} else {
			maps.DeleteFunc(want, func(name, _ string) bool { return strings.HasPrefix(name, c.name) })
		}
	}
	if maps.Equal(want, got) {
		return
	}
	for _, name := range distinct(slices.AppendSeq(slices.Collect(maps.Keys(want)), maps.Keys(got))) {
		r.require(want.text(name) == got.text(name), "afterwards, the metadata's %s is %s, expected %s",
			strings.TrimSuffix(name, ":"), got.text(name), want.text(name))
	}
}

func (f facts) text(name string) string {
	if value, ok := f[name]; ok {
		return strconv.Quote(value)
	}
	return "absent"
}
