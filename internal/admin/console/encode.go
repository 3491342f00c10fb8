package console

import (
	"cmp"
	"net/http"
	"strings"

	"odradek/internal/admin/schemas"
)

// schemaKind is the format of a key or value that the produce form encodes with a schema.
const schemaKind = "schema"

// schemaChoice selects the schema of a key or value in the produce form.
type schemaChoice struct{ Label, Field, Schema, Message string }

func schemaChoices(r *http.Request) (choices []schemaChoice) {
	for _, label := range []string{"Key", "Value"} {
		field := strings.ToLower(label)
		choices = append(choices, schemaChoice{label, field,
			strings.TrimSpace(r.FormValue(field + "-schema")), strings.TrimSpace(r.FormValue(field + "-message"))})
	}
	return choices
}

// encode returns the bytes of the form's key or value.
func (s *session) encode(r *http.Request, topic string, choice schemaChoice) ([]byte, error) {
	if r.FormValue(choice.Field+"-kind") != schemaKind {
		return bytesOf(r, choice.Field)
	}
	_, serde, err := s.registry(r.Context())
	if err != nil {
		return nil, err
	}
	encoder, err := schemas.Encoder(r.Context(), serde, cmp.Or(choice.Schema, "latest"), topic+"-"+choice.Field,
		choice.Message)
	if err != nil {
		return nil, badRequest("cannot use the %s schema: %v", choice.Field, err)
	}
	encode := encoder.Encode
	if choice.Field == "key" {
		encode = encoder.EncodeKey
	}
	data, err := encode([]byte(r.FormValue(choice.Field)))
	if err != nil {
		return nil, badRequest("the %s does not match its schema: %v", choice.Field, err)
	}
	return data, nil
}

// rejectRecord shows the produce form again, with the user's input and the error.
func (c *Console) rejectRecord(w http.ResponseWriter, r *http.Request, s *session, err error) error {
	c.render(w, r, s, http.StatusBadRequest, "produce", "Produce", &produceForm{
		Topic: r.FormValue("topic"), Partition: r.FormValue("partition"), Headers: r.FormValue("headers"),
		Key: r.FormValue("key"), KeyKind: r.FormValue("key-kind"),
		Value: r.FormValue("value"), ValueKind: r.FormValue("value-kind"),
		Schemas: schemaChoices(r), Error: err.Error(),
	})
	return nil
}
