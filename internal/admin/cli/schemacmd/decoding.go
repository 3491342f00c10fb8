package schemacmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"odradek/clientlib"
	"odradek/clientlib/schema"
	"odradek/clientlib/schema/formats"
	"odradek/internal/admin/schemas"
)

const maxWarnings = 10

// Decoding runs a consumer with a function that replaces the key and the value of a record with JSON. It returns an
// error at the end if any record could not be decoded.
func Decoding(ctx context.Context, s *Session, consume func(decode func(*clientlib.Consumed)) error) error {
	client, err := s.Connect(ctx)
	if err != nil {
		return err
	}
	// A wrong URL or password must stop the command before a consumer group commits offsets.
	err = client.Do(ctx, http.MethodGet, "/schemas/types", nil, nil)
	if err != nil && (errorCode(err) == 0 || schemas.Status(err) == http.StatusUnauthorized) {
		return WithExitCode(err)
	}
	serde, failures := schema.NewSerde(client, formats.Parse), 0
	err = consume(func(r *clientlib.Consumed) {
		for _, part := range schemas.Parts(r) {
			decoded, err := part.Decode(ctx, serde, r.Topic)
			if err == nil {
				*part.Data = decoded
			} else if !errors.Is(err, schema.ErrNoID) {
				if failures++; failures <= maxWarnings {
					s.Log("odradek: warning: cannot decode the %s of %s-%d at offset %d: %v",
						part.Name, r.Topic, r.Partition, r.Offset, err)
				} else if failures == maxWarnings+1 {
					s.Log("odradek: warning: further decoding errors are only counted")
				}
			}
		}
	})
	if err == nil && failures > 0 {
		return fmt.Errorf("keys or values that could not be decoded and were printed unchanged: %d", failures)
	}
	return err
}
