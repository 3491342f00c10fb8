package registry

import (
	"encoding/json"
	"io"
	"iter"
	"slices"

	"odradek/internal/services/registry/state"
)

// rawText is a response that is written without JSON encoding.
type rawText string

// writeResult writes what a route rendered. A sequence is streamed as an array, because it may hold every schema.
func writeResult(w io.Writer, result any) *state.Error {
	encoder := json.NewEncoder(w)
	encoder.SetEscapeHTML(false)
	switch result := result.(type) {
	case *state.Error:
		return result
	case rawText:
		_, _ = io.WriteString(w, string(result))
	case int32: // some clients parse a bare number without trimming white space
		text, _ := json.Marshal(result)
		_, _ = w.Write(text)
	case iter.Seq2[int, schemaBody]:
		_, _ = io.WriteString(w, "[")
		for i, item := range result {
			if i > 0 {
				_, _ = io.WriteString(w, ",")
			}
			if encoder.Encode(item) != nil {
				return nil // the client has disconnected
			}
		}
		_, _ = io.WriteString(w, "]\n")
	default:
		_ = encoder.Encode(result)
	}
	return nil
}

type schemaBody struct {
	Subject    string            `json:"subject,omitempty"`
	ID         *int32            `json:"id,omitempty"`
	Version    int32             `json:"version,omitempty"`
	GUID       string            `json:"guid"`
	Type       string            `json:"schemaType"`
	References []state.Reference `json:"references,omitempty"`
	Metadata   json.RawMessage   `json:"metadata,omitempty"`
	RuleSet    json.RawMessage   `json:"ruleSet,omitempty"`
	Schema     string            `json:"schema"`
	Deleted    bool              `json:"deleted,omitempty"`
	Aliases    []string          `json:"aliases,omitempty"`
	MaxID      int32             `json:"maxId,omitempty"`
}

// describe returns a version in the requested format. If the conversion fails, the body has the stored text.
func (c *call) describe(v *state.Version) (schemaBody, *state.Error) {
	body := schemaBody{Subject: v.Subject, ID: &v.ID, Version: v.Number, GUID: v.GUID.String(), Type: v.Type,
		References: v.References, Metadata: []byte(v.Metadata), RuleSet: []byte(v.RuleSet), Schema: v.Text,
		Deleted: v.Deleted, Aliases: c.response.Aliases[v.Subject]}
	if c.query.Get("referenceFormat") == "qualified" {
		body.References = slices.Clone(v.References)
		for i, r := range v.References {
			body.References[i].Subject = state.Qualify(v.Subject, r.Subject)
		}
	}
	var err *state.Error
	body.Schema, err = c.formatText(v)
	return body, err
}

// renderOne renders the response's version, after shape has selected the parts to return.
func (c *call) renderOne(shape func(schemaBody) any) any {
	body, err := c.describe(c.response.Version)
	if err != nil {
		return err
	}
	return shape(body)
}

func renderVersion(c *call) any { return c.renderOne(func(b schemaBody) any { return b }) }
func renderText(c *call) any    { return c.renderOne(func(b schemaBody) any { return rawText(b.Schema) }) }

func renderRegistered(c *call) any {
	return c.renderOne(func(b schemaBody) any { b.Subject = ""; return b })
}

// renderSchema renders a schema that was requested by ID or GUID. It includes a subject only if the request names one
// and the caller may describe it.
func renderSchema(c *call) any {
	return c.renderOne(func(b schemaBody) any {
		b.Subject, b.ID, b.Version, b.Deleted, b.MaxID = "", nil, 0, false, c.response.MaxID
		if use := c.response.Use; use != nil {
			b.Subject, b.Version = use.Subject, use.Number
		}
		return b
	})
}

func renderVersions(c *call) any {
	return iter.Seq2[int, schemaBody](func(yield func(int, schemaBody) bool) {
		for i, version := range page(c, c.response.Versions) {
			if body, _ := c.describe(version); !yield(i, body) { // one invalid schema must not hide the others
				return
			}
		}
	})
}

// page applies offset and limit. The result is never nil, so it is encoded as an array.
func page[T any](c *call, list []T) []T {
	if c.offset >= len(list) {
		return []T{}
	}
	if list = list[c.offset:]; c.limit >= 0 && c.limit < len(list) {
		return list[:c.limit]
	}
	return list
}

func constant(value any) func(*call) any { return func(*call) any { return value } }

func renderNames(c *call) any   { return page(c, c.response.Names) }
func renderNumbers(c *call) any { return page(c, c.response.Numbers) }
func renderNumber(c *call) any  { return c.response.Version.Number }
func renderConfig(c *call) any  { return c.response.Config }
func renderMode(c *call) any    { return modeBody{c.response.Mode} }

func renderConfigUpdate(c *call) any {
	update := configUpdate{c.response.Config.Level, c.response.Config}
	update.Level = ""
	return update
}

func renderUsingSubjects(c *call) any {
	var names []string
	for _, version := range c.response.Versions {
		names = append(names, version.Subject)
	}
	return page(c, slices.Compact(names))
}

func renderUsingVersions(c *call) any {
	uses := []any{}
	for _, version := range page(c, c.response.Versions) {
		uses = append(uses, map[string]any{"subject": version.Subject, "version": version.Number})
	}
	return uses
}

func renderContextIDs(c *call) any {
	ids := []any{}
	for _, version := range c.response.Versions {
		context, _ := state.SplitSubject(version.Subject)
		ids = append(ids, map[string]any{"context": context, "id": version.ID})
	}
	return ids
}

func renderCompatibility(c *call) any {
	body := map[string]any{"is_compatible": len(c.response.Differences) == 0}
	if c.flag("verbose") {
		body["messages"] = append([]string{}, c.response.Differences...)
	}
	return body
}

func renderClusterID(c *call) any {
	clusters := map[string]string{"kafka-cluster": c.store.node.Env().ClusterID,
		"schema-registry-cluster": "schema-registry"}
	return map[string]any{"id": "", "scope": map[string]any{"path": []string{}, "clusters": clusters}}
}
