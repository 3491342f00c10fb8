package httpproxy

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
)

type v2Request struct {
	KeySchema     string                `json:"key_schema"`
	KeySchemaID   int                   `json:"key_schema_id"`
	ValueSchema   string                `json:"value_schema"`
	ValueSchemaID int                   `json:"value_schema_id"`
	Records       boundedList[v2Record] `json:"records"`
}

type v2Record struct {
	Key       json.RawMessage `json:"key"`
	Value     json.RawMessage `json:"value"`
	Partition *int32          `json:"partition"`
}

type v2Response struct {
	Offsets       []v2Offset `json:"offsets"`
	KeySchemaID   *int       `json:"key_schema_id"`
	ValueSchemaID *int       `json:"value_schema_id"`
	ErrorCode     int        `json:"error_code,omitempty"`
	Message       string     `json:"message,omitempty"`
}

type v2Offset struct {
	Partition *int32  `json:"partition"`
	Offset    *int64  `json:"offset"`
	ErrorCode *int    `json:"error_code"`
	Error     *string `json:"error"`
}

func (c *call) produceV2() error {
	partition, err := c.pathPartition()
	if err = cmp.Or(c.authorize(kmsg.ACLOperationWrite), err); err != nil {
		return err
	}
	f, ok := formatOf(c.r.Header.Get("Content-Type"))
	if !ok {
		return errorf(http.StatusUnsupportedMediaType, "Set Content-Type to %s.", mediaTypes)
	}
	var req v2Request
	if err := c.readBody(&req, v2Body); err != nil {
		return err
	}
	if err := req.check(f); err != nil {
		return err
	}
	var resp v2Response
	var results []delivery
	if err := c.withSession(c.produces, func() error {
		keys, err := c.v2Encoder(schemaChoice{Type: f, Subject: c.topic + "-key", ID: req.KeySchemaID,
			Text: req.KeySchema}, "key", &resp.KeySchemaID)
		if err != nil {
			return err
		}
		values, err := c.v2Encoder(schemaChoice{Type: f, Subject: c.topic + "-value", ID: req.ValueSchemaID,
			Text: req.ValueSchema}, "value", &resp.ValueSchemaID)
		if err != nil {
			return err
		}
		messages, err := req.encode(c.ctx, keys, values, partition)
		if err == nil {
			results, err = c.send(messages)
		}
		return err
	}); err != nil {
		return err
	}
	c.respond(resp.setResults(results), v2ContentType, &resp)
	c.code = resp.ErrorCode
	return nil
}

// check rejects an incomplete request before it registers a schema.
func (r *v2Request) check(f format) error {
	has := func(test func(v2Record) bool) bool { return slices.ContainsFunc(r.Records, test) }
	switch {
	case len(r.Records) == 0 || has(func(r v2Record) bool { return r.Key == nil && r.Value == nil }):
		return errorf(http.StatusUnprocessableEntity, `The body needs records that each have a key or a value, such `+
			`as {"records":[{"value":...}]}.`)
	case schemaTypes[f] == "":
		if r.KeySchema != "" || r.ValueSchema != "" || r.KeySchemaID != 0 || r.ValueSchemaID != 0 {
			return errorf(codeInvalidSchema, "To use a schema, set the Content-Type for avro, protobuf or jsonschema.")
		}
	case r.KeySchema == "" && r.KeySchemaID == 0 && has(func(r v2Record) bool { return !isNull(r.Key) }):
		return errorf(codeKeySchemaMissing, "The records have keys; add key_schema or key_schema_id.")
	case r.ValueSchema == "" && r.ValueSchemaID == 0 && has(func(r v2Record) bool { return !isNull(r.Value) }):
		return errorf(codeValueSchemaMissing, "The records have values; add value_schema or value_schema_id.")
	}
	return nil
}

// v2Encoder returns the encoder for keys or values, and sets id if it uses a schema.
func (c *call) v2Encoder(choice schemaChoice, part string, id **int) (encoder, error) {
	if choice.ID == 0 && choice.Text == "" {
		return choice.Type.encode, nil
	}
	*id = &choice.ID
	return c.schemaEncoder(&choice, part)
}

// encode converts all records before any is sent. A partition in the URL overrides those of the records.
func (r *v2Request) encode(ctx context.Context, keys, values encoder, partition *int32) ([]clientlib.Message, error) {
	messages, size := make([]clientlib.Message, len(r.Records)), 0
	for i, record := range r.Records {
		key, keyErr := keys.apply("key", record.Key)
		value, valueErr := values.apply("value", record.Value)
		if err := cmp.Or(keyErr, valueErr, ctx.Err()); err != nil {
			return nil, fmt.Errorf("records[%d]: %w", i, err)
		}
		if size += len(key) + len(value); size > maxEncodedBytes {
			return nil, errorf(http.StatusRequestEntityTooLarge, "The encoded records exceed the limit of %d bytes; "+
				"send fewer records per request.", maxEncodedBytes)
		}
		messages[i] = clientlib.Message{Key: key, Value: value, Partition: cmp.Or(partition, record.Partition)}
	}
	return messages, nil
}

// setResults fills in the result of each record, and returns the HTTP status. The status is 200 only if every record
// was stored, because log shippers check only the status. A retriable error takes precedence over other errors.
func (r *v2Response) setResults(results []delivery) int {
	status := http.StatusOK
	var last error
	var e *apiError
	r.Offsets = make([]v2Offset, len(results))
	for i := range results {
		d := &results[i]
		if d.err == nil {
			r.Offsets[i] = v2Offset{Partition: &d.Partition, Offset: &d.Offset}
			continue
		}
		if d.err != last { // the records of a batch share their error
			last, e = d.err, classify(d.err)
		}
		r.Offsets[i] = v2Offset{ErrorCode: &e.code, Error: &e.message}
		if e.code > r.ErrorCode {
			status, r.ErrorCode, r.Message = e.status(), e.code, e.message
		}
	}
	return status
}
