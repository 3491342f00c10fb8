package httpproxy

import (
	"cmp"
	"encoding/json"
	"mime"
	"net/http"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
)

type v3Request struct {
	Partition *int32              `json:"partition_id"`
	Headers   boundedList[header] `json:"headers"`
	Key       *v3Data             `json:"key"`
	Value     *v3Data             `json:"value"`
	Timestamp *time.Time          `json:"timestamp"`
}

type header struct {
	Name  string `json:"name"`
	Value []byte `json:"value"`
}

type v3Data struct {
	schemaChoice
	Strategy string          `json:"subject_name_strategy"`
	Data     json.RawMessage `json:"data"`
}

type v3Response struct {
	ErrorCode int        `json:"error_code"`
	Cluster   string     `json:"cluster_id"`
	Topic     string     `json:"topic_name"`
	Partition int32      `json:"partition_id"`
	Offset    int64      `json:"offset"`
	Timestamp time.Time  `json:"timestamp"`
	Key       *v3Encoded `json:"key,omitempty"`
	Value     *v3Encoded `json:"value,omitempty"`
}

type v3Encoded struct {
	schemaChoice
	Size int `json:"size"`
}

func (c *call) produceV3() error {
	if err := c.authorize(kmsg.ACLOperationWrite); err != nil {
		return err
	}
	resp := v3Response{ErrorCode: http.StatusOK, Cluster: c.node.Env().ClusterID, Topic: c.topic}
	if id := c.r.PathValue("cluster"); id != resp.Cluster {
		return errorf(http.StatusNotFound, "Cluster %.40q not found; this cluster's ID is %s.", id, resp.Cluster)
	}
	if name, _, _ := mime.ParseMediaType(c.r.Header.Get("Content-Type")); name != "application/json" {
		return errorf(http.StatusUnsupportedMediaType, "Set Content-Type to application/json.")
	}
	var req v3Request
	if err := c.readBody(&req, v3Body); err != nil {
		return err
	}
	if err := req.check(); err != nil {
		return err
	}
	if err := c.withSession(c.produces, func() error { return c.sendV3(&req, &resp) }); err != nil {
		return err
	}
	c.respond(http.StatusOK, "application/json", &resp)
	return nil
}

func (r *v3Request) check() error {
	if r.Key == nil && r.Value == nil {
		return errorf(http.StatusUnprocessableEntity, `The body needs a key or a value, such as `+
			`{"value":{"type":"JSON","data":...}}.`)
	}
	if r.Timestamp != nil && r.Timestamp.UnixMilli() < 0 {
		return errorf(http.StatusUnprocessableEntity, "The timestamp must not be before 1970.")
	}
	return cmp.Or(r.Key.check("key"), r.Value.check("value"))
}

func (d *v3Data) usesSchema() bool {
	return d.Type != formatBinary && d.Type != formatJSON && d.Type != formatString
}

func (d *v3Data) check(name string) error {
	problem := ""
	switch {
	case d == nil:
	case d.Data == nil:
		problem = "needs the field data, which may be null"
	case d.usesSchema() && schemaTypes[d.Type] == "" && (d.Type != "" || d.Text != ""):
		problem = "needs the type BINARY, JSON, STRING, AVRO, PROTOBUF or JSONSCHEMA"
	case !d.usesSchema() && d.schemaChoice != schemaChoice{Type: d.Type}:
		problem = "names a schema, so its type must be AVRO, PROTOBUF, JSONSCHEMA or absent"
	case strings.HasPrefix(d.Subject, ":."):
		problem = "must use a subject in the default context"
	case d.ID != 0 && d.Text != "", d.Version != 0 && (d.ID != 0 || d.Text != ""):
		problem = "can have only one of schema, schema_id and schema_version"
	case d.Strategy != "" && d.Strategy != "TOPIC_NAME" && d.Subject == "" && d.ID == 0:
		problem = "needs a subject or a schema_id, unless its subject_name_strategy is TOPIC_NAME"
	}
	if problem != "" {
		return errorf(http.StatusUnprocessableEntity, "The %s %s.", name, problem)
	}
	return nil
}

func (c *call) sendV3(req *v3Request, resp *v3Response) (err error) {
	m := clientlib.Message{Partition: req.Partition, Timestamp: time.Now()}
	if req.Timestamp != nil {
		m.Timestamp = *req.Timestamp
	}
	for _, h := range req.Headers {
		m.Headers = append(m.Headers, clientlib.Header{Key: h.Name, Value: h.Value})
	}
	if m.Key, resp.Key, err = c.encodeV3("key", req.Key); err != nil {
		return err
	}
	if m.Value, resp.Value, err = c.encodeV3("value", req.Value); err != nil {
		return err
	}
	results, err := c.send([]clientlib.Message{m})
	if err != nil {
		return err
	}
	resp.Partition, resp.Offset = results[0].Partition, results[0].Offset
	resp.Timestamp = cmp.Or(results[0].Timestamp, m.Timestamp).UTC().Truncate(time.Millisecond)
	return results[0].err
}

func (c *call) encodeV3(name string, d *v3Data) (data []byte, _ *v3Encoded, err error) {
	if d == nil || isNull(d.Data) {
		return nil, nil, nil
	}
	encode := encoder(d.Type.encode)
	if d.usesSchema() {
		if d.Subject == "" && d.ID == 0 {
			d.Subject = c.topic + "-" + name
		}
		if encode, err = c.schemaEncoder(&d.schemaChoice, name); err != nil {
			return nil, nil, err
		}
	}
	d.Text = "" // the response does not repeat it
	data, err = encode.apply(name, d.Data)
	return data, &v3Encoded{d.schemaChoice, len(data)}, err
}
