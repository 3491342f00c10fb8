package httpproxy

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"time"

	"odradek/clientlib/schema"
	"odradek/net/tcp/fair"
	"odradek/node/httpapi"
)

const (
	// registrationTTL is how long a session caches a schema registration. It keeps clients that send their schema with
	// every request below the registry's rate limit.
	registrationTTL  = 10 * time.Second
	maxRegistrations = 256 // per session
)

var errNoRegistry = errorf(codeInvalidSchema, "Formats with a schema need the schema registry; set "+
	"schema.registry.listener on this node.")

// schemas calls the node's schema registry on behalf of the caller in the request's context.
type schemas struct {
	client *schema.Client
	parsed *fair.Cache[schemaDigest, schema.Parsed]
}

func newSchemas(registry http.Handler) *schemas {
	if registry == nil {
		return nil
	}
	client, _ := schema.NewClient(schema.ClientConfig{URL: "http://localhost", // only an invalid URL fails
		HTTPClient: httpapi.LocalClient(registry)})
	return &schemas{client, fair.NewCache[schemaDigest, schema.Parsed](maxParsedBytes)}
}

// schemaChoice selects a schema by ID, by text, or as a version of a subject. The default is the latest version.
type schemaChoice struct {
	Type    format `json:"type"`
	Subject string `json:"subject,omitempty"`
	ID      int    `json:"schema_id,omitempty"`
	Version int    `json:"schema_version,omitempty"`
	Text    string `json:"schema,omitempty"`
}

type registration struct {
	id, version int
	at          time.Time
}

// schemaEncoder returns the encoder for the "key" or "value" of a record, and fills in the missing fields of the
// schemaChoice.
func (c *call) schemaEncoder(choice *schemaChoice, part string) (encoder, error) {
	var err error
	subject := cmp.Or(choice.Subject, c.topic+"-"+part)
	switch {
	case c.schemas == nil:
		err = errNoRegistry
	case choice.ID != 0:
	case choice.Text != "":
		err = c.register(choice)
	default:
		var found schema.Schema
		found, err = c.schemas.client.Version(c.ctx, choice.Subject, cmp.Or(choice.Version, schema.Latest))
		choice.ID, choice.Version = found.ID, found.Version
	}
	if err != nil {
		return nil, err
	}
	var e *schema.Encoder
	parsed, err := c.parsedSchema(schema.Frame{ID: choice.ID}, subject)
	if err == nil {
		e, err = schema.NewEncoder(parsed, choice.ID, "")
	}
	if err != nil {
		return nil, c.withCodeUnlessTransient(err, codeInvalidSchema)
	}
	for f, t := range schemaTypes {
		if t == e.Type() && (choice.Type == "" || choice.Type == f) {
			if choice.Type = f; part == "key" {
				return e.EncodeKey, nil
			}
			return e.Encode, nil
		}
	}
	return nil, errorf(codeInvalidSchema, "Schema %d has the type %s, but the request uses %s.", choice.ID, e.Type(),
		choice.Type)
}

// withCodeUnlessTransient assigns an error code to a schema error, unless the error was caused by the registry, a limit
// or a timeout.
func (c *call) withCodeUnlessTransient(err error, code int) error {
	_, hasCode := errors.AsType[*apiError](err)
	if _, fromRegistry := errors.AsType[*schema.Error](err); hasCode || fromRegistry || c.ctx.Err() != nil {
		return err
	}
	return errorf(code, "%v", err)
}

func (c *call) register(choice *schemaChoice) error {
	key := sha256.Sum256(fmt.Appendf(nil, "%s %q %s", choice.Type, choice.Subject, choice.Text))
	known := c.session.registered
	if time.Since(known[key].at) > registrationTTL {
		s, err := c.schemas.client.Register(c.ctx, choice.Subject,
			schema.Schema{Type: schemaTypes[choice.Type], Text: choice.Text}, false)
		if err != nil {
			return err
		}
		if len(known) >= maxRegistrations {
			clear(known)
		}
		known[key] = registration{s.ID, s.Version, time.Now()}
	}
	choice.ID, choice.Version = known[key].id, known[key].version
	return nil
}
