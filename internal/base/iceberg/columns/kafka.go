package columns

import "slices"

// KafkaPrefix starts the names of the columns that every table has.
const KafkaPrefix = "_kafka_"

// The indexes of the _kafka_ columns in the result of [Schema.KafkaPositions].
const (
	KafkaGeneration = iota
	KafkaPartition
	KafkaOffset
	KafkaTimestamp
	KafkaKey
	KafkaHeaders
	KafkaValue
	KafkaSchemaID
	KafkaError
	KafkaCount
)

// kafkaFields returns the _kafka_ columns without IDs. The comments identify renamed columns, so they cannot change.
func kafkaFields() []Field {
	header := StructOf(Field{Name: "key", Type: Of(String)}, Field{Name: "value", Type: Of(Binary)})
	return []Field{
		{Name: "_kafka_generation", Type: Of(Int), Doc: "Kafka record: generation of the table"},
		{Name: "_kafka_partition", Type: Of(Int), Doc: "Kafka record: partition"},
		{Name: "_kafka_offset", Type: Of(Long), Doc: "Kafka record: offset"},
		{Name: "_kafka_timestamp", Type: Of(TimestampTZ), Doc: "Kafka record: timestamp"},
		{Name: "_kafka_key", Type: Of(Binary), Doc: "Kafka record: key"},
		{Name: "_kafka_headers", Type: ListOf(header), Doc: "Kafka record: headers"},
		{Name: "_kafka_value", Type: Of(Binary), Doc: "Kafka record: value, unless other columns hold all of it"},
		{Name: "_kafka_schema_id", Type: Of(Int), Doc: "Kafka record: schema ID of the value"},
		{Name: "_kafka_error", Type: Of(String), Doc: "Kafka record: why the value could not be converted"},
	}
}

// Base returns the schema of a new table, with the field IDs that Iceberg's catalogs assign.
func Base() Schema {
	fields := kafkaFields()
	new(Evolution).assignIDs(fields)
	return Schema{Fields: fields}
}

// KafkaPositions returns the position of each _kafka_ column in Fields, or -1 if another engine has dropped it.
func (s Schema) KafkaPositions() (positions [KafkaCount]int) {
	for k, want := range kafkaFields() {
		positions[k] = -1
		for i, f := range s.Fields {
			identified := f.Doc == want.Doc || f.Name == want.Name && positions[k] < 0
			if identified && fits(f.Type, want.Type) && !slices.Contains(positions[:k], i) {
				positions[k] = i
			}
		}
	}
	return positions
}
