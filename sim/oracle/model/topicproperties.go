package model

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/image"
)

// topicProperty describes a topic property of Kafka, with the changed defaults of docs/reference/kafka-differences.md.
type topicProperty struct {
	name, broker string // broker is the property that gives the default, if there is one
	kind         kmsg.ConfigType
	fallback     string
	valid        string // the choices, or the minimum and an optional maximum
}

const (
	boolType   = kmsg.ConfigTypeBoolean
	intType    = kmsg.ConfigTypeInt
	longType   = kmsg.ConfigTypeLong
	listType   = kmsg.ConfigTypeList
	stringType = kmsg.ConfigTypeString
	longMax    = "9223372036854775807"
)

var topicProperties = [...]topicProperty{
	{"cleanup.policy", "log.cleanup.policy", listType, "delete", "compact delete"},
	{"compression.gzip.level", "compression.gzip.level", intType, "-1", "-1 9"},
	{"compression.lz4.level", "compression.lz4.level", intType, "9", "1 17"},
	{"compression.type", "compression.type", stringType, "producer", "uncompressed zstd lz4 snappy gzip producer"},
	{"compression.zstd.level", "compression.zstd.level", intType, "3", "-131072 22"},
	{"delete.retention.ms", "log.cleaner.delete.retention.ms", longType, "86400000", "0"},
	{"errors.deadletterqueue.group.enable", "", boolType, "false", "true false"},
	{"file.delete.delay.ms", "log.segment.delete.delay.ms", longType, "0", "0"},
	{"flush.messages", "log.flush.interval.messages", longType, "1", "1"},
	{"flush.ms", "log.flush.interval.ms", longType, longMax, "0"},
	{"follower.replication.throttled.replicas", "", listType, "", ""},
	{"index.interval.bytes", "log.index.interval.bytes", intType, "4096", "0"},
	{"internal.segment.bytes", "", intType, "", "1"},
	{"leader.replication.throttled.replicas", "", listType, "", ""},
	{"local.retention.bytes", "log.local.retention.bytes", longType, "-2", "-2"},
	{"local.retention.ms", "log.local.retention.ms", longType, "-2", "-2"},
	{"max.compaction.lag.ms", "log.cleaner.max.compaction.lag.ms", longType, longMax, "1"},
	{"max.decompressed.message.bytes", "max.decompressed.message.bytes", intType, "2147483639", "1 2147483639"},
	{"max.message.bytes", "message.max.bytes", intType, "1048588", "0"},
	{"message.timestamp.after.max.ms", "log.message.timestamp.after.max.ms", longType, "3600000", "0"},
	{"message.timestamp.before.max.ms", "log.message.timestamp.before.max.ms", longType, longMax, "0"},
	{"message.timestamp.type", "log.message.timestamp.type", stringType, "CreateTime", "CreateTime LogAppendTime"},
	{"min.cleanable.dirty.ratio", "log.cleaner.min.cleanable.ratio", kmsg.ConfigTypeDouble, "0.5", ""},
	{"min.compaction.lag.ms", "log.cleaner.min.compaction.lag.ms", longType, "0", "0"},
	{"min.insync.replicas", "min.insync.replicas", intType, "1", "1"},
	{"odradek.iceberg.mode", "", stringType, "", "off raw schema"},
	{"preallocate", "log.preallocate", boolType, "false", "false"},
	{"remote.copy.lag.bytes", "log.remote.copy.lag.bytes", longType, "-1", "-1"},
	{"remote.copy.lag.ms", "log.remote.copy.lag.ms", longType, "0", "-1"},
	{"remote.log.copy.disable", "", boolType, "false", "true false"},
	{"remote.log.delete.on.disable", "", boolType, "false", "true false"},
	{"remote.storage.enable", "", boolType, "false", "true false"},
	{"retention.bytes", "log.retention.bytes", longType, "-1", "-" + longMax},
	{"retention.ms", "log.retention.ms", longType, "604800000", "-1"},
	{"segment.bytes", "log.segment.bytes", intType, "1073741824", "1048576"},
	{"segment.index.bytes", "log.index.size.max.bytes", intType, "10485760", "4"},
	{"segment.jitter.ms", "log.roll.jitter.ms", longType, "0", "0"},
	{"segment.ms", "log.roll.ms", longType, "604800000", "1"},
	{"unclean.leader.election.enable", "unclean.leader.election.enable", boolType, "false", "true false"},
}

// findProperty returns the topic property with a name, or the one whose default a broker property sets, or nil.
func findProperty(kind kmsg.ConfigResourceType, name string) *topicProperty {
	for i := range topicProperties {
		if p := &topicProperties[i]; kind == kmsg.ConfigResourceTypeTopic && p.name == name ||
			kind == kmsg.ConfigResourceTypeBroker && p.broker == name && name != "" {
			return p
		}
	}
	return nil
}

func (p *topicProperty) accepts(value string) bool {
	valid := strings.Fields(p.valid)
	switch value = strings.TrimSpace(value); p.kind {
	case intType, longType:
		n, err := strconv.ParseInt(value, 10, 64)
		least, _ := strconv.ParseInt(valid[0], 10, 64) // the table has numbers
		most, _ := strconv.ParseInt(append(valid, longMax)[1], 10, 64)
		return err == nil && least <= n && n <= most && (p.kind == longType || n == int64(int32(n))) &&
			(n != 0 || p.name != "compression.gzip.level")
	case kmsg.ConfigTypeDouble: // a ratio
		return value == "1" || value == "1.0" || value == "0" || strings.HasPrefix(value, "0.")
	case listType:
		if len(valid) == 0 { // PARTITION:BROKER pairs
			return value == "*" || strings.Trim(value, "0123456789:,") == ""
		}
		return value == "" || !slices.ContainsFunc(strings.Split(value, ","),
			func(item string) bool { return !slices.Contains(valid, item) })
	}
	return slices.Contains(valid, value)
}

// setting returns the value of a topic property on this node, and its source (KIP-226). own is what the topic sets.
func (b *Broker) setting(img *image.Image, own map[string]string, p *topicProperty) (string, kmsg.ConfigSource) {
	if value, ok := own[p.name]; ok {
		return value, kmsg.ConfigSourceDynamicTopicConfig
	}
	if value, ok := img.ConfigValue(image.ResourceBroker, strconv.Itoa(int(b.ID)), p.broker); ok {
		return value, kmsg.ConfigSourceDynamicBrokerConfig
	}
	if value, ok := img.ConfigValue(image.ResourceBroker, "", p.broker); ok {
		return value, kmsg.ConfigSourceDynamicDefaultBrokerConfig
	}
	if value, ok := b.Admin.Static[p.broker]; ok {
		return value, kmsg.ConfigSourceStaticBrokerConfig
	}
	return p.fallback, kmsg.ConfigSourceDefaultConfig
}

// topicSettings returns all properties of a topic. An internal one is listed only if the topic sets it.
func (b *Broker) topicSettings(img *image.Image, own map[string]string) (list []configEntry) {
	for i := range topicProperties {
		p := &topicProperties[i]
		value, source := b.setting(img, own, p)
		internal := strings.HasPrefix(p.name, "internal.") || strings.HasPrefix(p.name, "odradek.")
		if value = strings.TrimSpace(value); value != "" || !internal {
			list = append(list, configEntry{Name: p.name, Value: &value, Source: source, ConfigType: p.kind})
		}
	}
	return list
}

// ownConfigs returns the properties that the metadata sets for a resource.
func ownConfigs(img *image.Image, kind kmsg.ConfigResourceType, name string) map[string]string {
	own := map[string]string{}
	for _, e := range img.Config(image.ResourceType(kind), name) {
		own[e.Name] = e.Value
	}
	return own
}

// defaults returns the metadata from which the controller takes the brokers' defaults. It may ignore uncommitted ones.
func (r *ruling) defaults() *image.Image {
	d := r.decision
	differ := func(name string) bool {
		return !slices.Equal(d.Before.Config(image.ResourceBroker, name),
			d.Committed.Config(image.ResourceBroker, name))
	}
	if (differ("") || differ(strconv.Itoa(int(d.Node.ID)))) && r.either() {
		return d.Committed
	}
	return d.Before
}

// topicValue returns the value of a topic property on the controller.
func (r *ruling) topicValue(own map[string]string, name string) string {
	p := findProperty(kmsg.ConfigResourceTypeTopic, name)
	value, _ := r.decision.Node.setting(r.decision.Before, own, p)
	return strings.TrimSpace(value)
}

// validTopicConfigs validates the properties that a topic gets. It leaves the rules of tiered storage open.
func (r *ruling) validTopicConfigs(was, is map[string]string) bool {
	tiered := false
	for name, value := range is { // any order: one is enough
		p := findProperty(kmsg.ConfigResourceTypeTopic, name)
		if old, had := was[name]; (!had || old != value) && (p == nil || !p.accepts(value)) {
			return false
		}
		tiered = tiered || strings.HasPrefix(name, "remote.") || strings.HasPrefix(name, "local.")
	}
	least, _ := strconv.ParseInt(r.topicValue(is, "min.compaction.lag.ms"), 10, 64) // they are valid
	most, _ := strconv.ParseInt(cmp.Or(r.topicValue(is, "max.compaction.lag.ms"), longMax), 10, 64)
	return least <= most && !((tiered || was["remote.storage.enable"] != "") && r.either())
}
