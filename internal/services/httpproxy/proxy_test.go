package httpproxy

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/record"
)

const (
	oneRecord = `{"records":[{"value":1}]}`
	plainJSON = "application/json"
)

func TestProduceAndRead(t *testing.T) {
	f := start(t)
	var waiting sync.WaitGroup
	f.expect("/topics/t", "json", `{"records":[{"key":"k","value":{"n": 12345678901234567890}},{"value":null}]}`, 200,
		`{"partition":0,"offset":1,"error_code":null,"error":null}],"key_schema_id":null`)
	waiting.Go(func() { f.expect(from("t", "2&timeout=20000"), "*/*", "", 200, `"key":"","value":"/wA="`) })
	f.expect("/topics/t/partitions/0", "binary", `{"records":[{"key":"","value":"/wA="}]}`, 200, `"offset":2`)
	waiting.Wait()
	f.expect(f.v3("t"), plainJSON, `{"headers":[{"name":"h","value":"eA=="}],"timestamp":"2020-01-01T01:00:00+01:00",
		"key":{"type":"STRING","data":"plain"},"value":{"type":"JSON","data":[1]}}`, 200,
		`"offset":3,"timestamp":"2020-01-01T00:00:00Z","key":{"type":"STRING","size":5}`)

	f.expect("/topics", "*/*", "", 200, `["t"]`)
	f.expect(from("t", "0"), "json", "", 200, `"key":"k","value":{"n":12345678901234567890}`, `"value":null`)
	f.expect(from("t", "1"), "json", "", 200, `[{"topic":"t","key":null`)
	f.expect(from("t", "2"), "json", "", 422, "offset 2", "binary")
	f.expect(from("t", "3"), "json", "", 200, `"key":"plain"`, `1577836800000,"headers":[{"name":"h","value":"eA=="}]`)
	f.expect(from("t", "4&timeout=0"), "json", "", 200, "[]")
	f.expect(from("t", "9"), "json", "", 400, "from 0 to 4")
	if got := f.expect(from("t", "0&max_bytes=1"), "json", "", 200); strings.Count(got, "offset") != 1 {
		t.Errorf("max_bytes=1 returned %s", got)
	}

	must(t, f.kafka.Admin().CreatePartitions(t.Context(), "t", 5))
	f.expect("/topics/t/partitions/4", "json", oneRecord, 200, `"partition":4`)
	f.expect("/topics/t", "json", `{"records":[{"key":7}]}`, 200,
		fmt.Sprint(`"partition":`, proto.KeyPartition([]byte("7"), 5)))
}

func TestReadSkipsTransactionMarkers(t *testing.T) {
	f := start(t, "transaction.state.log.num.partitions=1")
	f.create("t", 1)
	producer, err := f.kafka.NewProducer(clientlib.ProducerConfig{TransactionalID: "x", Compression: record.CodecZstd})
	must(t, err)
	for _, value := range []string{"10", "20"} {
		txn, err := producer.Begin(t.Context())
		must(t, err)
		must(t, txn.Produce(t.Context(), &clientlib.Message{Topic: "t", Value: []byte(value)}, nil))
		must(t, txn.Commit(t.Context()))
	}
	f.expect(from("t", "1&max_bytes=1&timeout=0&isolation_level=read_uncommitted"), "json", "", 200,
		`"value":20,"partition":0,"offset":2`)
}

func TestReadOmitsAbortedRecords(t *testing.T) {
	f := start(t, "transaction.state.log.num.partitions=1")
	f.create("t", 1)
	producer, err := f.kafka.NewProducer(clientlib.ProducerConfig{TransactionalID: "x"})
	must(t, err)
	send := func(value string) *clientlib.Txn {
		txn, err := producer.Begin(t.Context())
		must(t, err)
		must(t, txn.Produce(t.Context(), &clientlib.Message{Topic: "t", Value: []byte(value)}, nil))
		must(t, producer.Flush(t.Context()))
		return txn
	}
	open := send("10")
	f.expect(from("t", "0&timeout=0"), "json", "", 200, "[]")
	must(t, open.Abort(t.Context()))
	must(t, send("20").Commit(t.Context()))
	f.expect(from("t", "0&max_bytes=1&timeout=20000"), "json", "", 200, `"value":20,"partition":0,"offset":2`)
	f.expect(from("t", "0&isolation_level=read_uncommitted"), "json", "", 200, `"value":10,`)
	f.expect(from("t", "0&isolation_level=all"), "json", "", 400, "read_committed or read_uncommitted")
}

func TestSchemaFormats(t *testing.T) {
	f := start(t)
	for i, c := range [][2]string{
		{"avro", `{"type":"record","name":"R","fields":[{"name":"amount","type":"int"}]}`},
		{"protobuf", `syntax = "proto3"; message R { int32 amount = 1; }`},
		{"jsonschema", `{"properties":{"amount":{"type":"integer"}}}`},
	} {
		name, id := c[0], fmt.Sprint(`"value_schema_id":`, i+1)
		f.create(name, 1, "confluent.value.schema.validation=true", "schema.validation.payload=true")
		path := "/topics/" + name
		f.expect(path, name, fmt.Sprintf(`{"value_schema":%q,"records":[{"value":{"amount":1}}]}`, c[1]), 200, id)
		f.expect(path, name, `{`+id+`,"records":[{"value":{"amount":9}},{"value":{"amount":"x"}}]}`, 422,
			"42203", "records[1]", "amount")
		f.expect(path, name, `{`+id+`,"records":[{"value":{"amount":2}}]}`, 200, `"offset":1`)
		f.expect(f.v3(name), plainJSON, `{"value":{"data":{"amount":3}}}`, 200, strings.ToUpper(name),
			`"schema_version":1`)
		f.expect(from(name, "0"), name, "", 200, `{"amount":1}`, `{"amount":2}`, `{"amount":3}`)
		f.expect(path, "json", oneRecord, 400, "schema validation", `"offset":null`)
	}
	f.expect("/topics/avro", "avro", `{"value_schema_id":2,`+oneRecord[1:], 422, "PROTOBUF")
	f.expect("/topics/avro", "avro", `{"value_schema_id":99,`+oneRecord[1:], 422, "99")
	f.expect("/topics/avro", "avro", `{"value_schema":"\"int\"",`+oneRecord[1:], 409, "incompatible")
	inflating := `{"type":"record","name":"R","fields":[{"name":"s","type":"string","default":"` +
		strings.Repeat("x", 100_000) + `"}]}`
	f.expect("/topics/big", "avro", fmt.Sprintf(`{"value_schema":%q,"records":[%s{"value":{}}]}`, inflating,
		strings.Repeat(`{"value":{}},`, 1000)), 413, "encoded records")
}

func TestInvalidRequestsStoreNothing(t *testing.T) {
	f := start(t, "auto.create.topics.enable=false")
	f.create("t", 1, "max.message.bytes=1000")
	for _, c := range []struct {
		path, mediaType, body string
		status                int
		part                  string
	}{
		{"/consumers/g", "json", "{}", 404, "consumer instances"},
		{"/topics/t", "json", "", 405, "POST"},
		{"/topics/missing", "json", oneRecord, 404, "40401"},
		{"/topics/a%20b", "json", oneRecord, 400, "40002"},
		{"/topics/t/partitions/-1", "json", oneRecord, 404, "40402"},
		{"/topics/t", "json", `{"records":[{"value":1},{"value":1,"partition":1}]}`, 404, "40402"},
		{"/topics/t", "text/plain", oneRecord, 415, "Content-Type"},
		{"/topics/t", "json", oneRecord + oneRecord, 400, "one valid JSON"},
		{"/topics/t", "json", `{"records":{}}`, 422, "object in records"},
		{"/topics/t", "json", `{"records":[{"value":1},{"value":2,"partition":"x"}]}`, 422, "in records.1.partition"},
		{"/topics/t", "json", `{"records":[{"partition":0}]}`, 422, "a key or a value"},
		{"/topics/t", "json", `{"records":[{"key":1,"vaule":1}]}`, 422, "vaule"},
		{f.v3("t"), plainJSON, `{"value":{"type":"JSON","data":1,"data":2}}`, 422, "twice"},
		{"/topics/t", "binary", `{"records":[{"value":"!"}]}`, 422, "base64"},
		{"/topics/t", "avro", oneRecord, 422, "42202"},
		{"/topics/t", "avro", `{"records":[{"key":1}]}`, 422, "42201"},
		{"/topics/t", "avro", `{"value_schema":"{",` + oneRecord[1:], 422, "42205"},
		{"/topics/t", "json", `{"records":[{"value":` + strings.Repeat("1", 2000) + `}]}`, 413, "max.message.bytes"},
		{"/topics/t", "json", strings.Repeat(" ", maxBodyBytes+1), 413, "exceeds"},
		{"/topics/t", "json", `{"records":[` + strings.Repeat("{},", maxItems) + "{}]}", 413, "at most"},
		{"/v3/clusters/other/topics/t/records", plainJSON, "{}", 404, f.node.Env().ClusterID},
		{f.v3("t"), plainJSON, `{"value":{"n":1}}`, 422, "field data"},
		{f.v3("t"), plainJSON, `{"value":{"type":"XML","data":1}}`, 422, "BINARY"},
		{from("t", ""), "json", "", 400, "offset"},
		{from("t", "0"), "text/xml", "", 406, "Accept"},
		{from("missing", "0"), "json", "", 404, "40401"},
	} {
		f.expect(c.path, c.mediaType, c.body, c.status, c.part, `"error_code"`)
	}
	f.expect("/topics/t", "json", oneRecord, 200, `"offset":0`)
}

func TestRejectedRecordsFailOnlyTheirRequest(t *testing.T) {
	f := start(t)
	f.create("t", 2, "cleanup.policy=compact")
	var clients sync.WaitGroup
	for range 8 {
		clients.Go(func() {
			for range 5 {
				f.expect("/topics/t/partitions/0", "json", oneRecord, 400, "must have a key")
				f.expect("/topics/t/partitions/0", "json", `{"records":[{"key":1}]}`, 200)
			}
		})
	}
	clients.Wait()
	f.expect("/topics/t", "json", `{"records":[{"key":1,"partition":0},{"value":1,"partition":1}]}`, 400,
		`"offset":40`, `"offset":null,"error_code":40002`)
}
