package registry

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"net/http"
	"strings"

	"odradek/internal/services/registry/state"
)

// maxReferenceBytes limits the JSON size of a reference list before it is decoded, because even an empty reference
// ("{}") takes 40 bytes in memory.
const maxReferenceBytes = 256 << 10

// decodeBody ignores unknown fields, because clients add new ones. wrongType is the code for a field of the wrong type.
func decodeBody(body []byte, into any, wrongType int) *state.Error {
	err := json.Unmarshal(bytes.TrimPrefix(body, []byte("\ufeff")), into)
	mismatch, ok := errors.AsType[*json.UnmarshalTypeError](err)
	switch {
	case err == nil:
		return nil
	case !ok:
		return state.Errorf(http.StatusBadRequest, "The request body is not valid JSON: %v.", err)
	case mismatch.Field == "schema":
		return state.Errorf(wrongType, `Invalid schema: the field "schema" must be a string; encode the schema's `+
			"text as a JSON string.")
	case mismatch.Field == "":
		return state.Errorf(wrongType, "The request body has an unexpected JSON %.40s.", mismatch.Value)
	}
	return state.Errorf(wrongType, "The field %q has a JSON %.40s; expected %s.", mismatch.Field, mismatch.Value,
		mismatch.Type.Kind())
}

func parseSchemaBody(body []byte, r *state.Request) *state.Error {
	var fields struct {
		Schema     string          `json:"schema"`
		Type       string          `json:"schemaType"`
		References json.RawMessage `json:"references"`
		Metadata   json.RawMessage `json:"metadata"`
		RuleSet    json.RawMessage `json:"ruleSet"`
		ID         int32           `json:"id"`
		Version    int32           `json:"version"`
	}
	if err := decodeBody(body, &fields, state.InvalidSchema); err != nil {
		return err
	}
	text := func(raw json.RawMessage) string { return strings.TrimPrefix(string(raw), "null") }
	r.Schema = state.Schema{Type: strings.ToUpper(fields.Type), Text: fields.Schema, Metadata: text(fields.Metadata),
		RuleSet: text(fields.RuleSet)}
	if r.Kind == state.Register {
		r.ID, r.Version = fields.ID, fields.Version
	}
	switch size := len(fields.References); {
	case size > maxReferenceBytes:
		return state.Errorf(state.InvalidSchema, "Invalid schema: the references have %d bytes; the limit is %d.", size,
			maxReferenceBytes)
	case size > 0:
		return decodeBody(fields.References, &r.Schema.References, state.InvalidSchema)
	}
	return nil
}

// configUpdate is the body of PUT /config, which names the level differently than GET does.
type configUpdate struct {
	Compatibility string `json:"compatibility,omitempty"`
	state.Config
}

// unsupportedConfigs are rejected rather than ignored, because a user would rely on their effect.
var unsupportedConfigs = []string{"aliasForDeks", "compatibilityGroup", "defaultMetadata", "overrideMetadata",
	"defaultRuleSet", "overrideRuleSet", "validateFields", "validateRules", "validateNewSchemas"}

func parseConfigBody(body []byte, r *state.Request) *state.Error {
	var update configUpdate
	var all map[string]json.RawMessage
	err := cmp.Or(decodeBody(body, &update, state.InvalidLevel), decodeBody(body, &all, state.InvalidLevel))
	if err != nil {
		return err
	}
	for _, name := range unsupportedConfigs {
		switch string(all[name]) {
		case "", "null", "false", `""`, "{}":
		default:
			return state.Errorf(state.NotPermitted, "The config field %q is not supported; you can set compatibility, "+
				"compatibilityPolicy, normalize and alias.", name)
		}
	}
	r.Config = update.Config
	r.Config.Level = cmp.Or(update.Compatibility, update.Level)
	return nil
}

type modeBody struct {
	Mode string `json:"mode"`
}

func parseModeBody(body []byte, r *state.Request) *state.Error {
	var fields modeBody
	err := decodeBody(body, &fields, state.InvalidMode)
	r.Mode = fields.Mode
	return err
}
