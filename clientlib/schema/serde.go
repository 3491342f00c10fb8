package schema

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
)

// Serde converts between JSON and keys or values in the wire format. It caches schemas, so use one Serde for each set
// of credentials. It is safe for concurrent use.
type Serde struct {
	client  *Client
	format  Format
	schemas *cache
	subject string
}

// NewSerde returns a Serde that fetches schemas with the client. Pass formats.Parse to support every schema type.
func NewSerde(client *Client, format Format) *Serde {
	return &Serde{client: client, format: format, schemas: new(cache)}
}

// ForSubject returns a Serde that resolves schema IDs in the context in which the given subject uses them. It shares
// the cache of s. Each context assigns its own IDs starting at 1, so use ForSubject whenever you know the topic of the
// data.
func (s *Serde) ForSubject(subject string) *Serde {
	return &Serde{client: s.client, format: s.format, schemas: s.schemas, subject: subject}
}

// Decode converts a key or value to one line of JSON. Pass the value of the record's last [KeyHeader] or
// [ValueHeader], or nil. Decode returns [ErrNoID] for null and for data that is not in the wire format.
func (s *Serde) Decode(ctx context.Context, data, header []byte) ([]byte, error) {
	frame, err := ParseFrame(data, header)
	// Registries assign IDs starting at 1. Data that starts with five zero bytes is more likely a small 64-bit integer.
	if data == nil || err == nil && !frame.HasGUID && frame.ID <= 0 {
		err = ErrNoID
	}
	if err != nil {
		return nil, err
	}
	parsed, err := s.fetch(ctx, frame.key())
	if err != nil {
		return nil, err
	}
	return frame.Decode(parsed)
}

// Decode converts the frame's payload to one line of JSON, given the schema that the frame identifies.
func (f Frame) Decode(parsed Parsed) (text []byte, err error) {
	payload, index, err := f.Payload(parsed.Type())
	if err == nil {
		text, err = parsed.Decode(payload, index)
	}
	if err != nil {
		return nil, fmt.Errorf("the data does not match schema %s: %w", f.key(), err)
	}
	return text, nil
}

func (f Frame) key() schemaKey { return schemaKey{id: f.ID, guid: f.GUID, hasGUID: f.HasGUID} }

// Encoder returns an encoder for the schema with an ID. The message is the full name of a Protobuf message, or empty
// for the first message and for the other formats.
func (s *Serde) Encoder(ctx context.Context, id int, message string) (*Encoder, error) {
	parsed, err := s.fetch(ctx, schemaKey{id: id})
	if err != nil {
		return nil, err
	}
	return NewEncoder(parsed, id, message)
}

// SubjectEncoder is like Encoder, for a version of a subject or the [Latest] one. It always asks the registry.
func (s *Serde) SubjectEncoder(ctx context.Context, subject string, version int, message string) (*Encoder, error) {
	found, err := s.client.Version(ctx, subject, version)
	if err != nil {
		return nil, err
	}
	parsed, _, err := s.parse(ctx, found)
	if err != nil {
		return nil, err
	}
	return NewEncoder(parsed, found.ID, message)
}

// Parse parses a schema that the registry has returned, and fetches its references.
func (s *Serde) Parse(ctx context.Context, found Schema) (Parsed, error) {
	parsed, _, err := s.parse(ctx, found)
	return parsed, err
}

type schemaKey struct {
	id      int
	guid    GUID
	hasGUID bool
	subject string
}

func (k schemaKey) String() string {
	if k.hasGUID {
		return k.guid.String()
	}
	return strconv.Itoa(k.id)
}

func (s *Serde) fetch(ctx context.Context, key schemaKey) (Parsed, error) {
	if !key.hasGUID {
		key.subject = s.subject
	}
	parsed, err := s.schemas.get(ctx, key, func() (Parsed, int, error) {
		found, err := s.request(ctx, key)
		if err != nil {
			return nil, 0, err
		}
		return s.parse(ctx, found)
	})
	if err != nil {
		return nil, fmt.Errorf("cannot load schema %s: %w", key, err)
	}
	return parsed, nil
}

func (s *Serde) request(ctx context.Context, key schemaKey) (Schema, error) {
	if key.hasGUID {
		return s.client.getSchema(ctx, "/schemas/guids/"+key.String())
	}
	path := "/schemas/ids/" + key.String()
	if key.subject != "" {
		// If the URL selects a context, the registry finds the ID only if this exact subject uses it. After a 404
		// response, retry without the subject.
		found, err := s.client.getSchema(ctx, path+"?subject="+url.QueryEscape(key.subject))
		if failure, ok := errors.AsType[*Error](err); !ok || failure.Status != http.StatusNotFound {
			return found, err
		}
	}
	return s.client.getSchema(ctx, path)
}

// parse fetches a schema's references and parses it. It also returns the size of all text.
func (s *Serde) parse(ctx context.Context, found Schema) (Parsed, int, error) {
	size := len(found.Text)
	imports, err := ResolveImports(qualified(found), true, func(ref Reference) (string, []Reference, error) {
		imported, err := s.client.getSchema(ctx, versionPath(ref.Subject, ref.Version)+"?deleted=true")
		size += len(imported.Text)
		return imported.Text, qualified(imported), err
	})
	if err != nil {
		return nil, 0, err
	}
	parsed, err := s.format(Source{Type: found.Type, Text: found.Text, Imports: imports, Lenient: true})
	return parsed, size, err
}

// qualified returns a schema's references. Those that name no context get the context of the schema's subject.
func qualified(s Schema) (references []Reference) {
	for _, ref := range s.References {
		if strings.HasPrefix(s.Subject, ":.") && !strings.HasPrefix(ref.Subject, ":.") {
			context, _, _ := strings.Cut(s.Subject[1:], ":")
			ref.Subject = ":" + context + ":" + ref.Subject
		}
		references = append(references, ref)
	}
	return references
}

// Encoder converts JSON to keys or values of one schema. It is safe for concurrent use.
type Encoder struct {
	parsed Parsed
	id     int
	index  []int
}

// NewEncoder is like [Serde.Encoder], for a schema that you have parsed.
func NewEncoder(parsed Parsed, id int, message string) (*Encoder, error) {
	index, err := parsed.MessageIndex(message)
	if err != nil {
		return nil, err
	}
	return &Encoder{parsed, id, index}, nil
}

// Type returns the type of the encoder's schema.
func (e *Encoder) Type() Type { return e.parsed.Type() }

// Encode converts a JSON value to the wire format. The error names the field that does not match the schema.
func (e *Encoder) Encode(json []byte) ([]byte, error) {
	return e.frame(e.parsed.Encode(json, e.index))
}

// EncodeKey is like Encode, but equal values give equal bytes in every format, and therefore the same partition.
func (e *Encoder) EncodeKey(json []byte) ([]byte, error) {
	if keys, ok := e.parsed.(KeyEncoder); ok {
		return e.frame(keys.EncodeKey(json))
	}
	return e.Encode(json)
}

func (e *Encoder) frame(payload []byte, err error) ([]byte, error) {
	if err != nil {
		return nil, err
	}
	prefix := AppendPrefix(make([]byte, 0, idPrefixSize+1+len(e.index)+len(payload)), e.Type(), e.id, e.index)
	return append(prefix, payload...), nil
}
