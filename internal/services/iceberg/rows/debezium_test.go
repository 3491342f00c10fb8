package rows

import (
	"fmt"
	"testing"

	"odradek/clientlib/schema"
	"odradek/internal/base/iceberg/columns"
	"odradek/internal/services/iceberg/rows/rowstest"
)

func connectDecimal(precision, scale int) string {
	return fmt.Sprintf(`{"type":"number","title":"org.apache.kafka.connect.data.Decimal",
		"connect.parameters":{"scale":"%d","connect.decimal.precision":"%d"}}`, scale, precision)
}

func TestDecimalsOfKafkaConnect(t *testing.T) {
	price := connectDecimal(10, 2)
	for _, c := range []struct {
		declaration, value, want string
		lossy                    bool
	}{
		{price, `"B88="`, `"19.99"`, false},
		{price, `"+DE="`, `"-19.99"`, false},
		{price, `19.9`, `"19.90"`, false},
		{price, `1.5E+3`, `"1500.00"`, false},
		{price, `19.999`, `"19.99"`, true},
		{price, `1e8`, `null`, true},
		{price, `1e-999999999`, `null`, true},
		{price, `"not base64"`, `null`, true},
		{`{"oneOf":[{"type":"null"},` + price + `]}`, `"B88="`, `"19.99"`, false},
		{`{"type":"array","items":` + price + `}`, `["B88=",1]`, `["19.99","1.00"]`, false},
		{connectDecimal(30, 2), `123456789012345678901.23`, `"123456789012345678901.23"`, false},
		{connectDecimal(65, 2), `"B88="`, `19.99`, false},
		{connectDecimal(10, -2), `"B88="`, `199900`, false},
	} {
		_, row := edge{rowstest.JSON, c.declaration, `{"f0":` + c.value + `}`, c.want}.convert(t)
		if show(row["f0"]) != c.want || (row["_kafka_value"] != nil) != c.lossy {
			t.Errorf("%s, %s: %s", c.declaration, c.value, show(row))
		}
	}
}

func TestDecimalsKeepTheirDoubleColumn(t *testing.T) {
	tb := newTable(t)
	tb.addColumns(columns.Field{Name: "price", Type: columns.Of(columns.Double)})
	source := schema.Source{Type: schema.JSON, Text: `{"properties":{"price":` + connectDecimal(10, 2) + `}}`}
	tb.commit(tb.frame(source, nil, `{"price":"B88="}`))
	tb.commit(tb.frame(source, nil, `{"price":0.125}`))
	tb.verify()
	equal(t, show(withoutKafka(tb.read(byName))), `[{"price":19.99},{"price":0.125}]`)
}

const zonedTimestamp = `{"type":"string","connect.name":"io.debezium.time.ZonedTimestamp"}`

func TestInfiniteTimestamps(t *testing.T) {
	const millis = `{"type":"long","connect.name":"io.debezium.time.Timestamp"}`
	for _, e := range []edge{
		{rowstest.Avro, zonedTimestamp, "\x10infinity", "9223372036825200000"},
		{rowstest.Avro, zonedTimestamp, "\x12-infinity", "-9223372036832400000"},
		{rowstest.Avro, millis, long(9223372036825200000), "9223372036825200000"},
		{rowstest.Avro, millis, long(-9223372036832400000), "-9223372036832400000"},
	} {
		if _, row := e.convert(t); show(row["f0"]) != e.want || row["_kafka_value"] != nil {
			t.Errorf("%s, %q: %s", e.declaration, e.payload, show(row))
		}
	}
}

// Release 0.7.0 stored an infinite timestamp as null, next to the value's bytes.
func TestNullInfinityOfAnEarlierReleaseMatches(t *testing.T) {
	tb := newTable(t)
	tb.commit(tb.frame(schema.Source{Type: schema.JSON, Text: `{"properties":{"other":{}}}`}, nil, `{"at":"infinity"}`))
	tb.addColumns(columns.Field{Name: "at", Type: columns.Of(columns.TimestampTZ)})
	tb.registry.schemas = nil
	tb.frame(schema.Source{Type: schema.JSON,
		Text: `{"properties":{"at":{"type":"string","title":"io.debezium.time.ZonedTimestamp"}}}`}, nil, "")
	tb.verify()
}
