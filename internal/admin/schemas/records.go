package schemas

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"odradek/clientlib"
	"odradek/clientlib/schema"
)

// ErrSyntax is wrapped by the errors for an invalid schema ID or version.
var ErrSyntax = errors.New("use a number from 1 to 2147483647, or latest")

func numeric(text string) bool {
	return strings.Trim(strings.TrimPrefix(text, "-"), "0123456789") == ""
}

func positive(what, text string) (int, error) {
	number, err := strconv.ParseInt(text, 10, 32)
	if err != nil || number < 1 {
		return 0, fmt.Errorf("invalid %s %q: %w", what, text, ErrSyntax)
	}
	return int(number), nil
}

// SplitVersion parses SUBJECT[@VERSION]. The version is 0 if there is none. A subject may itself contain an @.
func SplitVersion(text string) (subject string, version int, err error) {
	at := strings.LastIndexByte(text, '@')
	switch suffix := text[at+1:]; {
	case at > 0 && suffix == "latest":
		return text[:at], schema.Latest, nil
	case at > 0 && numeric(suffix):
		version, err = positive("version", suffix)
		return text[:at], version, err
	}
	return text, 0, nil
}

// Encoder returns the encoder for a selector: "latest" for the default subject, an ID, or SUBJECT[@VERSION].
func Encoder(ctx context.Context, serde *schema.Serde, selector, subject, message string) (*schema.Encoder, error) {
	if numeric(selector) {
		id, err := positive("schema ID", selector)
		if err != nil {
			return nil, err
		}
		return serde.ForSubject(subject).Encoder(ctx, id, message)
	}
	if selector == "latest" {
		selector = subject
	}
	subject, version, err := SplitVersion(selector)
	if err != nil {
		return nil, err
	}
	return serde.SubjectEncoder(ctx, subject, cmp.Or(version, schema.Latest), message)
}

// Part is the key or the value of a record.
type Part struct {
	Name   string
	Data   *[]byte
	Header []byte // the schema ID header, or nil
}

// Decode converts the part of a record from the given topic to JSON.
func (p Part) Decode(ctx context.Context, serde *schema.Serde, topic string) ([]byte, error) {
	return serde.ForSubject(topic+"-"+p.Name).Decode(ctx, *p.Data, p.Header)
}

// Parts returns the key and the value of a record.
func Parts(r *clientlib.Consumed) [2]Part {
	parts := [2]Part{{Name: "key", Data: &r.Key}, {Name: "value", Data: &r.Value}}
	for _, header := range r.Headers {
		switch header.Key {
		case schema.KeyHeader:
			parts[0].Header = header.Value
		case schema.ValueHeader:
			parts[1].Header = header.Value
		}
	}
	return parts
}
