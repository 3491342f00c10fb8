package config

import (
	"strings"

	"odradek/core/record"
)

const strategyPackage = "io.confluent.kafka.serializers.subject."

var strategies = []string{"TopicNameStrategy", "RecordNameStrategy", "TopicRecordNameStrategy",
	strategyPackage + "TopicNameStrategy", strategyPackage + "RecordNameStrategy",
	strategyPackage + "TopicRecordNameStrategy"}

// ValidationKey reports whether a topic config belongs to schema validation.
func ValidationKey(name string) bool {
	_, known := Find(TopicKeys, name)
	return known && inList([]string{"confluent.", "schema.validation."}, name)
}

func schemaPolicyOf(v *values) record.SchemaPolicy {
	strategy := func(enabledKey, strategyKey string) record.SubjectStrategy {
		if v.set[enabledKey] != "true" {
			return record.NotValidated
		}
		switch strings.TrimPrefix(v.set[strategyKey], strategyPackage) {
		case "RecordNameStrategy":
			return record.RecordName
		case "TopicRecordNameStrategy":
			return record.TopicRecordName
		}
		return record.TopicName
	}
	return record.SchemaPolicy{
		Key:     strategy("confluent.key.schema.validation", "confluent.key.subject.name.strategy"),
		Value:   strategy("confluent.value.schema.validation", "confluent.value.subject.name.strategy"),
		Payload: v.set["schema.validation.payload"] == "true",
	}
}
