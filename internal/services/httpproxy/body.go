package httpproxy

import (
	"bytes"
	"cmp"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
	"io"
	"net/http"
)

const (
	maxBodyBytes   = 4 << 20
	smallBodyBytes = 64 << 10
	maxLargeBodies = 32      // the number of large bodies in memory at the same time
	maxItems       = 100_000 // records or headers in a request
)

// readBody decodes the JSON body of a request.
func (c *call) readBody(into any, want *object) error {
	if encoding := c.r.Header.Get("Content-Encoding"); encoding != "" && encoding != "identity" {
		return errorf(http.StatusUnsupportedMediaType, "Content-Encoding %.20q is not supported; send the body "+
			"uncompressed.", encoding)
	}
	var body bytes.Buffer
	var err error
	if c.r.ContentLength <= maxBodyBytes {
		_, err = io.CopyN(&body, c.r.Body, smallBodyBytes)
	}
	if body.Len() == smallBodyBytes {
		if err := c.hold(c.largeBodies); err != nil {
			return err
		}
		_, err = io.CopyN(&body, c.r.Body, maxBodyBytes+1-smallBodyBytes)
	}
	switch err {
	case io.EOF:
		return decodeBody(body.Bytes(), into, want)
	case nil:
		return errorf(http.StatusRequestEntityTooLarge, "The body exceeds the limit of %d bytes; send fewer records "+
			"per request.", maxBodyBytes)
	}
	return errorf(http.StatusBadRequest, "Cannot read the body: %v.", err)
}

func decodeBody(body []byte, into any, want *object) error {
	err := json.Unmarshal(body, into)
	if err == nil {
		return checkMembers(body, want)
	}
	if _, ours := errors.AsType[*apiError](err); ours {
		return err
	}
	if e, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return errorf(http.StatusUnprocessableEntity, "Unexpected %.40s in %s; check the request format.", e.Value,
			cmp.Or(e.Field, "the body"))
	}
	return errorf(http.StatusBadRequest, "The body must be one valid JSON object: %v.", err)
}

// boundedList is a JSON array whose decoding stops at maxItems, because tiny items take far more memory than text.
type boundedList[T any] []T

// UnmarshalJSONFrom reads from the decoder of the whole body, so that errors have the path of their field.
func (l *boundedList[T]) UnmarshalJSONFrom(decoder *jsontext.Decoder) error {
	if *l = nil; decoder.PeekKind() != '[' {
		return jsonv2.UnmarshalDecode(decoder, (*[]T)(l)) // null, or an error
	}
	if _, err := decoder.ReadToken(); err != nil {
		return err
	}
	for decoder.PeekKind() != ']' {
		if len(*l) == maxItems {
			return errorf(http.StatusRequestEntityTooLarge, "A request can have at most %d records or headers.",
				maxItems)
		}
		var item T
		if err := jsonv2.UnmarshalDecode(decoder, &item); err != nil {
			return err
		}
		*l = append(*l, item)
	}
	_, err := decoder.ReadToken()
	return err
}
