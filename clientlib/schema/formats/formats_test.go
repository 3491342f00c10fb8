package formats

import (
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/clientlib/schema"
	ft "odradek/clientlib/schema/internal/formattest"
)

// BenchmarkParse reports the time for a Protobuf schema as a multiple of that for the same records in Avro. It takes
// the shortest times, which other programs affect least. A registration also prints the canonical text.
func BenchmarkParse(b *testing.B) {
	avro := schema.Source{Type: schema.Avro, Text: "[" + ft.Series(5, `{"type":"record","name":"shop.RTHIS","fields":[`+
		"FIELDS]}", ",") + "]"}
	avro.Text = strings.ReplaceAll(avro.Text, "FIELDS", ft.Series(10, `{"name":"field_NEXT","type":"string"}`, ","))
	text := strings.ReplaceAll(`syntax = "proto3"; package shop; `+ft.Series(5, "message RTHIS { FIELDS }", "\n"),
		"FIELDS", ft.Series(10, "string field_NEXT = NEXT;", "\n"))
	options := text + `import "confluent/meta.proto"; import "google/protobuf/timestamp.proto";
		message T { google.protobuf.Timestamp at = 1 [(confluent.field_meta).tags = "PII"]; }`
	descriptor := ft.Format(byType[schema.Protobuf]).Must(b, text).Serialized()
	for _, c := range []struct {
		name, text string
		stored     bool
	}{
		{"register-text", text, false}, {"register-descriptor", descriptor, false},
		{"register-options", options, false}, {"stored-text", text, true}, {"stored-options", options, true},
	} {
		b.Run(c.name, func(b *testing.B) {
			var spent [2][]time.Duration
			for b.Loop() {
				for i, source := range []schema.Source{avro, {Type: schema.Protobuf, Text: c.text}} {
					source.Lenient = c.stored
					start := time.Now()
					parsed, err := Parse(source)
					if err != nil {
						b.Fatal(err)
					}
					if !c.stored {
						parsed.Canonical()
					}
					spent[i] = append(spent[i], time.Since(start))
				}
			}
			b.ReportMetric(float64(slices.Min(spent[1]))/float64(slices.Min(spent[0])), "protobuf/avro")
		})
	}
}
