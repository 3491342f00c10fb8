package mirroring

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"odradek/core/config"
	"odradek/core/mirror"
)

// configRule is how a mirror treats one topic config.
type configRule uint8

const (
	// nameConfig is for configs that depend on a cluster's disks, object store or durability policy, and for those of
	// other vendors. The mirror reports a different value, but does not copy it.
	nameConfig configRule = iota
	// copyAlways also copies the source's default. A shorter local default retention would otherwise delete records
	// after a promotion.
	copyAlways
	// copyCustom keeps the local default while the source has Kafka's default.
	copyCustom
	// copyStricter copies an explicit value, and a default that is higher than the local value.
	copyStricter
	// ignoreConfig is for configs that name the source's brokers, or that other configs replace.
	ignoreConfig
)

// configRules has a rule for each key in config.TopicKeys.
var configRules = map[string]configRule{
	"cleanup.policy":                  copyAlways,
	"compression.type":                copyAlways,
	"delete.retention.ms":             copyAlways,
	"max.compaction.lag.ms":           copyAlways,
	"max.message.bytes":               copyAlways,
	"message.timestamp.after.max.ms":  copyAlways,
	"message.timestamp.before.max.ms": copyAlways,
	"message.timestamp.type":          copyAlways,
	"min.compaction.lag.ms":           copyAlways,
	"retention.bytes":                 copyAlways,
	"retention.ms":                    copyAlways,

	"compression.gzip.level":                copyCustom,
	"compression.lz4.level":                 copyCustom,
	"compression.zstd.level":                copyCustom,
	"confluent.key.schema.validation":       copyCustom,
	"confluent.key.subject.name.strategy":   copyCustom,
	"confluent.value.schema.validation":     copyCustom,
	"confluent.value.subject.name.strategy": copyCustom,
	"errors.deadletterqueue.group.enable":   copyCustom,
	"index.interval.bytes":                  copyCustom,
	"max.decompressed.message.bytes":        copyCustom,
	"min.cleanable.dirty.ratio":             copyCustom,
	"schema.validation.payload":             copyCustom,
	"segment.bytes":                         copyCustom,
	"segment.index.bytes":                   copyCustom,
	"segment.jitter.ms":                     copyCustom,
	"segment.ms":                            copyCustom,

	"min.insync.replicas": copyStricter,

	"file.delete.delay.ms":               nameConfig,
	"flush.messages":                     nameConfig,
	"flush.ms":                           nameConfig,
	"internal.segment.bytes":             nameConfig,
	"local.retention.bytes":              nameConfig,
	"local.retention.ms":                 nameConfig,
	"odradek.iceberg.key.mode":           nameConfig,
	"odradek.iceberg.maintenance.enable": nameConfig,
	"odradek.iceberg.partitioning":       nameConfig,
	"odradek.iceberg.schema.fallback":    nameConfig,
	"odradek.iceberg.mode":               nameConfig,
	"odradek.iceberg.retention.ms":       nameConfig,
	"odradek.iceberg.table":              nameConfig,
	"preallocate":                        nameConfig,
	"remote.copy.lag.bytes":              nameConfig,
	"remote.copy.lag.ms":                 nameConfig,
	"remote.log.copy.disable":            nameConfig,
	"remote.log.delete.on.disable":       nameConfig,
	"remote.storage.enable":              nameConfig,
	"unclean.leader.election.enable":     nameConfig,

	"follower.replication.throttled.replicas": ignoreConfig,
	"leader.replication.throttled.replicas":   ignoreConfig,
	"odradek.writes.paused.until":             ignoreConfig,
	oldTimestampKey:                           ignoreConfig,
}

const (
	oldTimestampKey = "message.timestamp.difference.max.ms" // the only timestamp limit before Kafka 3.6
	// century replaces an unlimited duration, in milliseconds. It can be added to a timestamp without an overflow.
	century = "3153600000000"
)

var (
	// unlimitedValues replace the negative values with which other vendors disable a limit.
	unlimitedValues = map[string]string{"retention.ms": "-1", "delete.retention.ms": century, "segment.ms": century,
		"max.compaction.lag.ms": century, "message.timestamp.after.max.ms": century,
		"message.timestamp.before.max.ms": century, "max.message.bytes": strconv.Itoa(math.MaxInt32)}
	// keepingValues delete no records. They apply if the source's value is unknown or unusable.
	keepingValues = map[string]string{"cleanup.policy": "delete", "retention.bytes": "-1", "retention.ms": "-1"}
	// kafkaDefaults are Kafka's defaults, where they differ from Odradek's.
	kafkaDefaults = map[string]string{"file.delete.delay.ms": "60000", "flush.messages": "9223372036854775807"}
)

// configValue is the effective value of a topic config.
type configValue struct {
	text     string
	explicit bool // it is set on the topic
}

// configSet holds the configs of one topic. It is empty if the cluster does not describe configs.
type configSet map[string]configValue

// acceptedValue returns the closest value that Odradek accepts, and whether it has the same meaning. It returns
// ("", false) if there is none.
func acceptedValue(k *config.Key, text string) (value string, same bool) {
	if k.Check(text) == nil {
		return text, true
	}
	if i := slices.IndexFunc(k.Valid, func(valid string) bool { return strings.EqualFold(valid, text) }); i >= 0 {
		return k.Valid[i], true
	}
	if k.Name == "compression.type" && text == "none" {
		return "uncompressed", true
	}
	n, err := strconv.ParseInt(text, 10, 64) // returns the nearest bound for a number that is out of range
	if k.Type != config.Int && k.Type != config.Long || err != nil && n == 0 {
		return "", false
	}
	if unlimited := unlimitedValues[k.Name]; unlimited != "" && (n < 0 || err != nil) {
		return unlimited, true
	}
	if nearest := strconv.FormatInt(min(max(n, k.Min), k.Max), 10); n >= 0 && k.Check(nearest) == nil {
		return nearest, false
	}
	return "", false
}

func number(text string) int64 {
	n, _ := strconv.ParseInt(text, 10, 64) // an invalid or missing value counts as 0
	return n
}

// isCustom reports whether an operator or a vendor has chosen a value.
func (v configValue) isCustom(k *config.Key) bool {
	return v.explicit || k.Read(v.text) != k.Read(cmp.Or(kafkaDefaults[k.Name], k.Default))
}

// lookup returns the value of a config, including values that a cluster implies.
func (c configSet) lookup(k *config.Key) (configValue, bool) {
	v, ok := c[k.Name]
	switch {
	case ok || len(c) == 0:
	case k.Internal: // described only while it is set
		return configValue{text: k.Default}, true
	case k.Name == "message.timestamp.after.max.ms", k.Name == "message.timestamp.before.max.ms":
		v, ok = c[oldTimestampKey]
	}
	return v, ok
}

// configPlan holds the configs to set on a mirrored topic, and the source's settings that the topic will lack.
type configPlan struct {
	values  map[string]string
	lacking []string
}

// planConfigs applies configRules to one topic. local is nil for a new topic.
func planConfigs(spec *mirror.Spec, topic string, source, local configSet) configPlan {
	plan := configPlan{values: map[string]string{}}
	for _, c := range spec.Configs {
		plan.values[c.Name] = c.Value
	}
	for i := range config.TopicKeys {
		k := &config.TopicKeys[i]
		if _, overridden := plan.values[k.Name]; !overridden {
			plan.add(k, source, local)
		}
	}
	for _, name := range sortedKeys(source) {
		if _, known := configRules[name]; !known && source[name].explicit {
			plan.lacking = append(plan.lacking, name+"="+source[name].text)
		}
	}
	if len(source) == 0 && topic == defaultSchemasTopic {
		plan.values["cleanup.policy"] = "compact" // the registry requires it
	}
	low, high := plan.values["min.compaction.lag.ms"], plan.values["max.compaction.lag.ms"]
	if high != "" && number(low) > number(high) {
		plan.values["max.compaction.lag.ms"] = low
		plan.lacking = append(plan.lacking, "max.compaction.lag.ms="+high)
	}
	return plan
}

func (p *configPlan) add(k *config.Key, source, local configSet) {
	from, known := source.lookup(k)
	here, described := local.lookup(k)
	if !described {
		here.text = k.Default
	}
	copies := false
	switch rule := configRules[k.Name]; {
	case !known:
	case rule == nameConfig && from.isCustom(k) && k.Read(from.text) != k.Read(here.text):
		p.lacking = append(p.lacking, k.Name+"="+from.text)
	case rule == copyAlways:
		copies = true
	case rule == copyCustom:
		copies = from.isCustom(k) || here.explicit
	case rule == copyStricter:
		copies = from.explicit || number(from.text) > number(here.text)
	}
	if copies {
		value, same := acceptedValue(k, from.text)
		if !same {
			p.lacking = append(p.lacking, k.Name+"="+from.text)
		}
		if same || value != "" {
			p.values[k.Name] = value
			return
		}
	}
	if keeping := keepingValues[k.Name]; keeping != "" {
		if !here.explicit {
			p.values[k.Name], here.text = keeping, keeping
		}
		if !known {
			p.lacking = append(p.lacking, fmt.Sprintf("%s (not described by the source, %s here)", k.Name, here.text))
		}
	}
}

// changes returns the planned configs that the local topic does not have yet.
func (p *configPlan) changes(local configSet) (configs []mirror.Config) {
	for _, name := range sortedKeys(p.values) {
		k, known := config.Find(config.TopicKeys, name)
		if here := local[name]; !known || !here.explicit || k.Read(here.text) != k.Read(p.values[name]) {
			configs = append(configs, mirror.Config{Name: name, Value: p.values[name]})
		}
	}
	return configs
}
