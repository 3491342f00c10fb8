package model

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/image"
)

// This file models the entries of DescribeConfigs (KIP-226, KIP-569).

type configSynonym = kmsg.DescribeConfigsResponseResourceConfigConfigSynonym

// definition is the type and the default of a property. fallback is nil if there is no default.
type definition struct {
	kind     kmsg.ConfigType
	fallback *string
}

// changedDefaults lists the defaults that differ from Kafka's. See docs/reference/kafka-differences.md.
const changedDefaults = `
broker.session.timeout.ms INT 1500
broker.heartbeat.interval.ms INT 300
controller.quorum.fetch.timeout.ms INT 1000
socket.connection.setup.timeout.ms LONG 2000
socket.connection.setup.timeout.max.ms LONG 5000
group.consumer.heartbeat.interval.ms INT 2000
group.consumer.min.heartbeat.interval.ms INT 1000
queued.max.request.bytes LONG 268435456
socket.receive.buffer.bytes INT -1
socket.send.buffer.bytes INT -1
follower.fetch.last.tiered.offset.enable BOOLEAN true
listeners LIST PLAINTEXT://127.0.0.1:9092
listener.security.protocol.map STRING PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL
log.dir LIST
node.id INT 1
process.roles LIST broker,controller
log.flush.interval.messages LONG 1
log.segment.delete.delay.ms LONG 0
`

// ownDefinitions lists the properties of groups and client metrics that have no broker property.
const ownDefinitions = `
errors.deadletterqueue.copy.record.enable BOOLEAN false
errors.deadletterqueue.topic.name STRING
share.auto.offset.reset STRING latest
share.isolation.level STRING read_uncommitted
share.renew.acknowledge.enable BOOLEAN true
interval.ms INT 300000
match LIST
metrics LIST
`

// listedProperties holds the properties that a resource must list, even if they are not set.
var listedProperties = map[kmsg.ConfigResourceType]string{
	kmsg.ConfigResourceTypeClientMetrics: "interval.ms match metrics",
	kmsg.ConfigResourceTypeGroupConfig: `
		consumer.assignment.interval.ms consumer.heartbeat.interval.ms consumer.session.timeout.ms
		errors.deadletterqueue.copy.record.enable errors.deadletterqueue.topic.name
		share.assignment.interval.ms share.auto.offset.reset share.delivery.count.limit share.heartbeat.interval.ms
		share.isolation.level share.partition.max.record.locks share.record.lock.duration.ms
		share.renew.acknowledge.enable share.session.timeout.ms
		streams.assignment.interval.ms streams.assignor.name streams.heartbeat.interval.ms
		streams.initial.rebalance.delay.ms streams.num.standby.replicas streams.rack.aware.assignment.tags
		streams.session.timeout.ms`,
}

// definitionOf returns Kafka's definition of a property. Those of the broker come from Kafka's own ConfigDef.
func definitionOf(name string) (d definition, known bool) {
	types := strings.Fields("UNKNOWN BOOLEAN STRING INT SHORT LONG DOUBLE LIST CLASS PASSWORD")
	for _, text := range [...]string{ownDefinitions, changedDefaults, config.KafkaDefinitions()} {
		for at := strings.LastIndex(text, name); at >= 0 && name != ""; at = strings.LastIndex(text[:at], name) {
			line, _, _ := strings.Cut(text[strings.LastIndexByte(text[:at], '\n')+1:], "\n")
			if fields := append(strings.Fields(line), ""); len(fields) > 2 && fields[0] == name {
				kind, _, _ := strings.Cut(fields[1], ":")
				if d.kind = kmsg.ConfigType(slices.Index(types, kind)); fields[2] != "null" {
					d.fallback = &fields[2]
				}
				return d, true
			}
		}
	}
	return d, false
}

// coarserProperty is the property whose default applies if a property in milliseconds is not set.
var coarserProperty = map[string]string{"log.flush.interval.ms": "log.flush.scheduler.interval.ms",
	"log.retention.ms": "log.retention.hours", "log.roll.ms": "log.roll.hours",
	"log.roll.jitter.ms": "log.roll.jitter.hours"}

// brokerSynonyms returns the places that set a broker property, in the order of their precedence.
func (b *Broker) brokerSynonyms(img *image.Image, name string) (list []configSynonym) {
	add := func(source kmsg.ConfigSource, value string, isSet bool) {
		if isSet {
			list = append(list, configSynonym{Name: name, Value: new(strings.TrimSpace(value)), Source: source})
		}
	}
	value, ok := img.ConfigValue(image.ResourceBroker, strconv.Itoa(int(b.ID)), name)
	add(kmsg.ConfigSourceDynamicBrokerConfig, value, ok)
	value, ok = img.ConfigValue(image.ResourceBroker, "", name)
	add(kmsg.ConfigSourceDynamicDefaultBrokerConfig, value, ok)
	value, ok = b.Admin.Static[name]
	add(kmsg.ConfigSourceStaticBrokerConfig, value, ok)
	d, _ := definitionOf(name)
	add(kmsg.ConfigSourceDefaultConfig, orBlank(d.fallback), d.fallback != nil)
	if coarser := coarserProperty[name]; coarser != "" && len(list) > 0 {
		list = append(list, b.brokerSynonyms(img, coarser)...)
	}
	return list
}

// describeProperty returns the expected entry of a broker, a group or a subscription. It takes from the actual entry
// what Kafka does not define: the types and defaults of Odradek's own properties, and which ones are read-only.
func (v *view) describeProperty(r *kmsg.DescribeConfigsRequestResource, got configEntry) configEntry {
	name, ofBroker := got.Name, r.ResourceType == kmsg.ConfigResourceTypeBroker
	want := configEntry{Name: name, Source: kmsg.ConfigSourceDefaultConfig, ConfigType: got.ConfigType}
	if value, ok := v.image.ConfigValue(image.ResourceType(r.ResourceType), r.ResourceName, name); ok &&
		(!ofBroker || r.ResourceName == "") {
		want.ConfigSynonyms = []configSynonym{{Name: name, Value: new(strings.TrimSpace(value)),
			Source: dynamicSource(r.ResourceType, r.ResourceName)}}
	}
	_, inherits := definitionOf("group." + name)
	if inherits && r.ResourceType == kmsg.ConfigResourceTypeGroupConfig {
		name = "group." + name
	}
	d, known := definitionOf(name)
	if known {
		want.ConfigType = d.kind
	} else if got.ConfigType == 0 && got.IsSensitive { // versions below 3 have no types
		want.ConfigType = kmsg.ConfigTypePassword
	} else if got.ConfigType == 0 && strings.ContainsAny(orBlank(got.Value), ".E") {
		want.ConfigType = kmsg.ConfigTypeDouble
	}
	if r.ResourceName != "" && (r.ResourceType != kmsg.ConfigResourceTypeClientMetrics || !known) {
		want.ConfigSynonyms = append(want.ConfigSynonyms, v.broker.brokerSynonyms(v.image, name)...)
	}
	for i, s := range want.ConfigSynonyms {
		if want.ConfigType == kmsg.ConfigTypeDouble {
			want.ConfigSynonyms[i].Value = new(javaDouble(*s.Value))
		}
	}
	if want.Value = d.fallback; len(want.ConfigSynonyms) > 0 {
		want.Value, want.Source = want.ConfigSynonyms[0].Value, want.ConfigSynonyms[0].Source
	} else if !known {
		want.Value = got.Value
	}
	for _, s := range got.ConfigSynonyms {
		if !known && s.Source == kmsg.ConfigSourceDefaultConfig {
			want.ConfigSynonyms = append(want.ConfigSynonyms, s)
		}
	}
	want.ReadOnly = ofBroker && got.ReadOnly && findProperty(kmsg.ConfigResourceTypeBroker, name) == nil &&
		want.Source >= kmsg.ConfigSourceStaticBrokerConfig || ofBroker && name == "log.preallocate"
	if want.IsSensitive = want.ConfigType == kmsg.ConfigTypePassword; want.IsSensitive {
		want.Value = nil
		for i := range want.ConfigSynonyms {
			want.ConfigSynonyms[i].Value = nil
		}
	}
	return want
}

// javaDouble formats a decimal number of at most 15 significant digits as Java's Double.toString does. It returns any
// other text unchanged.
func javaDouble(text string) string {
	m := decimal.FindStringSubmatch(text)
	if m == nil || m[2]+m[3] == "" {
		return text
	}
	sign, significant := m[1], strings.TrimLeft(m[2]+m[3], "0")
	power, _ := strconv.Atoi(m[4]) // 0 without an exponent
	digits, point := strings.TrimRight(significant, "0"), len(significant)-len(m[3])+power
	switch {
	case digits == "":
		return sign + "0.0"
	case point < -2 || point > 7:
		return sign + digits[:1] + "." + cmp.Or(digits[1:], "0") + "E" + strconv.Itoa(point-1)
	case point <= 0:
		return sign + "0." + strings.Repeat("0", -point) + digits
	}
	digits += strings.Repeat("0", max(point-len(digits), 0))
	return sign + digits[:point] + "." + cmp.Or(digits[point:], "0")
}

var decimal = regexp.MustCompile(`^(-?)(\d*)\.?(\d*)(?:[eE]([-+]?\d+))?$`)

// dynamicSource returns the source of the entries that the metadata holds for a resource other than a topic.
func dynamicSource(kind kmsg.ConfigResourceType, name string) kmsg.ConfigSource {
	switch {
	case kind == kmsg.ConfigResourceTypeClientMetrics:
		return kmsg.ConfigSourceClientMetricsConfig
	case kind == kmsg.ConfigResourceTypeGroupConfig:
		return kmsg.ConfigSourceGroupConfig
	case name == "":
		return kmsg.ConfigSourceDynamicDefaultBrokerConfig
	}
	return kmsg.ConfigSourceDynamicBrokerConfig
}

// describeProperties returns the entries of a resource. got holds the actual ones. Odradek lists only the broker
// properties that it uses, so the model demands those that are set and those that give topics their defaults.
func (v *view) describeProperties(r *kmsg.DescribeConfigsRequestResource, got []configEntry) (list []configEntry) {
	own := ownConfigs(v.image, r.ResourceType, r.ResourceName)
	if r.ResourceType == kmsg.ConfigResourceTypeTopic {
		list = v.broker.topicSettings(v.image, own)
		for i := range list {
			e := &list[i]
			if _, ok := own[e.Name]; ok {
				e.ConfigSynonyms = []configSynonym{{Name: e.Name, Value: e.Value, Source: e.Source}}
			}
			e.ConfigSynonyms = append(e.ConfigSynonyms,
				v.broker.brokerSynonyms(v.image, findProperty(r.ResourceType, e.Name).broker)...)
		}
		if p := partitionOf(v.image, r.ResourceName, 0); p != nil {
			setDefault(list, minISRProperty, DefaultMinISR(len(p.Replicas)-len(p.Adding)))
		}
		return list
	}
	if r.ResourceType == kmsg.ConfigResourceTypeBroker && r.ResourceName != "" {
		maps.Copy(own, ownConfigs(v.image, r.ResourceType, ""))
		maps.Copy(own, v.broker.Admin.Static)
		for _, p := range topicProperties {
			own[p.broker] = ""
		}
		delete(own, "")
	}
	for _, name := range strings.Fields(listedProperties[r.ResourceType]) {
		own[name] = ""
	}
	for _, e := range got {
		list = append(list, v.describeProperty(r, e))
		delete(own, e.Name)
	}
	for _, name := range slices.Sorted(maps.Keys(own)) {
		list = append(list, v.describeProperty(r, configEntry{Name: name}))
	}
	if r.ResourceType == kmsg.ConfigResourceTypeBroker && r.ResourceName != "" {
		v.setBrokerDefaults(list)
	}
	return list
}
