package console

import (
	"cmp"
	"context"
	"encoding/base64"
	"net/http"
	"strconv"
	"strings"

	"odradek/clientlib"
	"odradek/clientlib/proto"
)

// produceForm holds the fields of the form that produces a record.
type produceForm struct {
	Topic, Partition string
	Key, KeyKind     string // kinds: text, null, base64, schema
	Value, ValueKind string
	Headers          string // one "name: value" per line
	BinaryHeaders    bool   // the record to resend has headers that the form cannot represent
	Partitions       int
	Schemas          []schemaChoice // for the key and the value
	Error            string
}

func (p *produceForm) command() command {
	return odradek("produce", cmp.Or(p.Topic, "TOPIC"))
}

var kinds = []string{"text", "null", "base64", schemaKind}

// Kinds returns the encodings that the form offers for a key or value.
func (p *produceForm) Kinds() []string { return kinds }

func formOf(b []byte) (text, kind string) {
	switch {
	case b == nil:
		return "", "null"
	case readable(b) && !strings.Contains(string(b), "\r"): // browsers normalize line breaks to CRLF
		return string(b), "text"
	}
	return base64.StdEncoding.EncodeToString(b), "base64"
}

func (c *Console) produceForm(w http.ResponseWriter, r *http.Request, s *session) error {
	q := r.URL.Query()
	form := &produceForm{Topic: q.Get("topic"), KeyKind: "null", ValueKind: "text", Schemas: schemaChoices(r)}
	if q.Get("offset") != "" { // resend an existing record
		found, _, err := s.readRecord(r)
		if err != nil {
			return err
		}
		form.Key, form.KeyKind = formOf(found.Key)
		form.Value, form.ValueKind = formOf(found.Value)
		form.Partition = strconv.Itoa(int(found.Partition))
		for _, h := range found.Headers {
			if !readable(h.Value) || h.Value == nil || strings.ContainsAny(h.Key+string(h.Value), "\r\n") || strings.Contains(h.Key, ":") {
				form.BinaryHeaders = true
				continue
			}
			form.Headers += h.Key + ": " + string(h.Value) + "\n"
		}
	}
	return c.show(w, r, s, "produce", "Produce", form)
}

// bytesOf decodes the key or value field of the form.
func bytesOf(r *http.Request, field string) ([]byte, error) {
	text := r.FormValue(field)
	switch kind := r.FormValue(field + "-kind"); kind {
	case "null", "text", "":
		if text == "" && kind == "null" {
			return nil, nil
		}
		return []byte(strings.ReplaceAll(text, "\r\n", "\n")), nil
	case "base64":
		b, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(text), ""))
		if err != nil {
			return nil, badRequest("the %s is not valid base64: %v", field, err)
		}
		return b, nil
	default:
		return nil, badRequest("invalid %s-kind=%s: expected text, null, base64 or schema", field, kind)
	}
}

func (c *Console) produce(w http.ResponseWriter, r *http.Request, s *session) error {
	t, err := s.findTopic(r.Context(), strings.TrimSpace(r.FormValue("topic")))
	if err != nil {
		return err
	}
	out := clientlib.Message{Topic: t.Name}
	if text := strings.TrimSpace(r.FormValue("partition")); text != "" {
		n, err := strconv.ParseInt(text, 10, 32)
		if err != nil || n < 0 || int(n) >= len(t.Partitions) {
			return badRequest("topic %s has no partition %q: its partition count is %d, numbered from 0", t.Name, text,
				len(t.Partitions))
		}
		out.Partition = new(int32(n))
	}
	for i, data := range []*[]byte{&out.Key, &out.Value} {
		if *data, err = s.encode(r, t.Name, schemaChoices(r)[i]); err != nil {
			return c.rejectRecord(w, r, s, err)
		}
	}
	for line := range strings.Lines(r.FormValue("headers")) {
		if line = strings.TrimRight(line, "\r\n"); line == "" {
			continue
		}
		name, value, ok := strings.Cut(line, ":")
		if !ok {
			return badRequest("invalid header %q: expected NAME: VALUE, one per line", line)
		}
		out.Headers = append(out.Headers, clientlib.Header{Key: strings.TrimSpace(name), Value: []byte(strings.TrimPrefix(value, " "))})
	}
	sent, err := s.send(r.Context(), &out)
	if err != nil {
		return err
	}
	return redirectAfterChange(w, r, "/record", "sent", "topic", sent.Topic, "partition",
		strconv.Itoa(int(sent.Partition)), "offset", strconv.FormatInt(max(sent.Offset, 0), 10))
}

// send produces one record. It uses a separate client, so that retries end with the HTTP request.
func (s *session) send(ctx context.Context, r *clientlib.Message) (clientlib.Sent, error) {
	client, err := s.newClient(ctx)
	if err != nil {
		return clientlib.Sent{}, err
	}
	defer client.Close()
	p, err := client.NewProducer(clientlib.ProducerConfig{Acks: proto.AcksAll, DeliveryTimeout: requestTimeout / 2,
		DeliveryFollowsProgress: true, TopicTimeout: requestTimeout / 2})
	if err != nil {
		return clientlib.Sent{}, err
	}
	return p.ProduceWait(ctx, r)
}
