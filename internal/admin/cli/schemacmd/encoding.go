package schemacmd

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/clientlib/schema"
	"odradek/clientlib/schema/formats"
	"odradek/internal/admin/schemas"
)

// Encoding holds the schema options of odradek produce. The zero value leaves records unchanged.
type Encoding struct{ key, value partEncoding }

type partEncoding struct {
	name, selector, message string
	encoder                 *schema.Encoder
}

// AddFlags defines the options.
func (e *Encoding) AddFlags(cmd *cobra.Command) {
	e.key.name, e.value.name = "key", "value"
	for _, p := range []*partEncoding{&e.key, &e.value} {
		cmd.Flags().StringVar(&p.selector, p.name+"-schema", "", "encode each JSON "+p.name+" with this schema: "+
			"latest (of the subject TOPIC-"+p.name+"), an ID, or SUBJECT[@VERSION]")
		cmd.Flags().StringVar(&p.message, p.name+"-message", "",
			"full name of the Protobuf message for --"+p.name+"-schema (default: the first message)")
	}
}

// Prepare checks the options and fetches the schemas.
func (e *Encoding) Prepare(ctx context.Context, s *Session, topic, separator string) error {
	if e.key.selector != "" && separator == "" {
		return usagef(`--key-schema requires a separator between key and value, such as -k '\t'`)
	}
	for _, p := range []*partEncoding{&e.key, &e.value} {
		if err := rejectEmpty(s.Command, p.name+"-schema", p.name+"-message"); err != nil {
			return err
		}
		if p.selector == "" && p.message != "" {
			return usagef("--%s-message requires --%[1]s-schema", p.name)
		}
		if p.selector == "" {
			continue
		}
		client, err := s.Connect(ctx)
		if err != nil {
			return err
		}
		p.encoder, err = schemas.Encoder(ctx, schema.NewSerde(client, formats.Parse), p.selector, topic+"-"+p.name,
			p.message)
		if err != nil {
			return WithExitCode(fmt.Errorf("--%s-schema %s: %w", p.name, p.selector, err))
		}
	}
	return nil
}

// Skips reports whether a record comes from a blank line, which cannot be the JSON that a value needs.
func (e *Encoding) Skips(record *clientlib.Message) bool {
	return e.value.encoder != nil && record.Key == nil && record.Value != nil && len(bytes.TrimSpace(record.Value)) == 0
}

// Cut splits a line at the first separator that is not inside a JSON key or value.
func (e *Encoding) Cut(line []byte, separator string) (key, value []byte, found bool) {
	if e.value.encoder != nil && json.Valid(line) && !bytes.HasPrefix(line, []byte(separator)) &&
		!bytes.HasSuffix(line, []byte(separator)) {
		return nil, nil, false
	}
	start := 0
	if e.key.encoder != nil && !bytes.HasPrefix(line, []byte(separator)) {
		if decoder := json.NewDecoder(bytes.NewReader(line)); decoder.Decode(new(json.RawMessage)) == nil {
			start = int(decoder.InputOffset())
		}
	}
	key, value, found = bytes.Cut(line[start:], []byte(separator))
	return line[:start+len(key)], value, found
}

// Encode converts the JSON key and value of a record. Null stays null.
func (e *Encoding) Encode(record *clientlib.Message) (err error) {
	if record.Key, err = e.key.encode(record.Key); err == nil {
		record.Value, err = e.value.encode(record.Value)
	}
	return err
}

func (p *partEncoding) encode(data []byte) ([]byte, error) {
	if p.encoder == nil || data == nil {
		return data, nil
	}
	encode := p.encoder.Encode
	if p.name == "key" {
		encode = p.encoder.EncodeKey
	}
	data, err := encode(data)
	if err != nil {
		return nil, fmt.Errorf("the %s does not match its schema: %w", p.name, err)
	}
	return data, nil
}
